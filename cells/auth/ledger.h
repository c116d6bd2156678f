/*
 * The tickets that this instance has signed, until they expire. A revocation names a user,
 * and the holders of tickets need serials: the ledger knows both. Pure. Times are monotonic.
 */
#pragma once

#include <cell/codec.h>
#include <cell/error.h>
#include <cell/internal/hash.h>
#include <cell/internal/list.h>
#include <stdbool.h>

/* About 400,000 tickets. One user may have a twentieth of it. */
#define LEDGER_MAX_BYTES      (64 << 20)
#define LEDGER_USER_MAX_BYTES (LEDGER_MAX_BYTES / 20)
#define LEDGER_SLOTS          1024

struct ledger {
	uint64_t seed;
	struct hash by_serial, by_user;
	struct list all;     /* the oldest first */
	struct list revoked; /* in the order of revocation */
	uint64_t n_revoked;  /* ever */
	size_t bytes;
	/* Users share slots. Each has the time of its last revocation. */
	uint64_t revoked_ms[LEDGER_SLOTS];
};

struct ledger_ticket {
	uint64_t serial;
	const char *user, *session;
	uint64_t checked_ms; /* when the check of its credential began */
	uint64_t expires_ms;
	uint64_t renews;         /* the serial that it follows, or 0 */
	struct cell_bytes bytes; /* kept only if it follows another */
};

/* SEED is random, because users choose their names. */
void ledger_init(struct ledger *ledger, uint64_t seed);
void ledger_deinit(struct ledger *ledger);

/* Forget what has expired. */
void ledger_sweep(struct ledger *ledger, uint64_t now_ms);

/*
 * Copy TICKET. It follows only a ticket of the same user and session. Returns 0, -ENOMEM,
 * CELL_RESOURCE_EXHAUSTED, or CELL_ABORTED if a revocation may have come since the check
 * began: check again.
 */
int ledger_add(struct ledger *ledger, const struct ledger_ticket *ticket,
	       struct cell_error *err);

/*
 * The newest successor of SERIAL, good until the ledger changes. Returns 0, CELL_NOT_FOUND if
 * there is none, or CELL_UNAUTHENTICATED if SERIAL has ended.
 */
int ledger_successor(const struct ledger *ledger, uint64_t serial, uint64_t now_ms,
		     struct cell_bytes *ret_bytes);

/*
 * Revoke the tickets of USER ("" is everybody) and SESSION ("" is any) that were checked
 * until AT_MS. Returns how many.
 */
size_t ledger_revoke(struct ledger *ledger, const char *user, const char *session,
		     uint64_t at_ms);

/*
 * Count the serials that were revoked after n_revoked was SINCE, and that still matter.
 * SERIALS gets them, unless it is NULL.
 */
size_t ledger_news(const struct ledger *ledger, uint64_t since, uint64_t *serials);
