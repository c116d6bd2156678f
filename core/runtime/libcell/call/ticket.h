/*
 * The tickets that a runtime believes, and the keys that signed them. cell-tickets(7) has the
 * rules, and <cell/internal/ticket.h> the functions for other programs.
 */
#pragma once

#include "callstate.h"

#include <cell/internal/hash.h>
#include <cell/internal/ticket.h>
#include <string.h>

#define TICKET_KEY_BYTES 32
/* A ticket remembers so many guards that it has passed. Others compare names in each call. */
#define TICKET_GUARDS_KEPT 512
/*
 * A withheld grant is among a ticket's grants, with this before its name. So the key of a
 * cached result has it too.
 */
#define TICKET_WITHHELD '!'

/* One key of one instance of `auth`. A task listens to its news while somebody uses it. */
struct signer {
	struct list in_runtime; /* until it ends */
	struct runtime *rt;
	char node[64];
	uint32_t key;
	uint8_t public_key[TICKET_KEY_BYTES];
	unsigned n_users; /* tickets, and calls that verify one */
	bool has_task;
	bool is_test;           /* it has no node and no key, and vouches for every ticket */
	struct cell_call *task; /* NULL: it has not begun */
	struct cell_stream *news; /* of a signer on this node, from its first item on */
	uint64_t doubted_ns;      /* NEWS broke; calls wait for the next until then */
	struct cell_error end;    /* code 0: it has not ended */
	struct condition changed; /* the first news came, or it ended */
	uint64_t trusted_ns;      /* until then; 0 = no news yet */
	struct wheel_timer silence;
	int64_t ahead_ns; /* of our clock before the signer's */
	uint64_t heard_ns;
	struct hash tickets; /* by serial */
	struct hash revoked;
	struct list revocations; /* the oldest first */
};

struct cell_ticket {
	struct hash_link by_signature;
	struct cell_bytes bytes;
	struct signer *signer; /* NULL: it has ended */
	uint64_t expires_ns;
	unsigned refs;    /* one is the runtime's, until it ends */
	const char *user; /* the name and the address follow it: see user_name() */
	uint64_t passed[TICKET_GUARDS_KEPT / 64];
	const char *const *grants;
	struct hash_link by_serial;
	struct list by_age;
	struct wheel_timer expiry;
	struct list listeners;
	int end_status; /* for its streams, once it has ended */
	const char *end_text;
	bool is_revoked;
	bool has_renewer; /* a task of ticket_hold.c */
};

struct tickets {
	struct hash by_signature;
	struct list by_age;
	struct list signers;
	unsigned n_signers;
};

/*
 * The texts behind the USER of a ticket or a call; "" if unknown. So they last as long as it
 * does, also when a renewal replaces the call's ticket.
 */
static inline const char *user_name(const char *user)
{
	return user + strlen(user) + 1;
}

static inline const char *user_email(const char *user)
{
	const char *name = user_name(user);

	return name + strlen(name) + 1;
}

/* A signature looks random, and only good ones get into the table. */
static inline uint64_t ticket_hash(struct cell_bytes bytes)
{
	uint64_t hash;

	memcpy(&hash, bytes.at, sizeof hash);
	return hash;
}

/* Timers can be late, as after a SIGSTOP. So each call looks at the clock. */
static inline bool ticket_holds(const struct cell_ticket *ticket, uint64_t now_ns)
{
	return ticket->signer && now_ns < ticket->expires_ns &&
	       now_ns < ticket->signer->trusted_ns;
}

/* The ticket with these BYTES, if it was verified and has not ended. No reference is taken.
 */
static inline struct cell_ticket *ticket_find(const struct runtime *rt,
					      struct cell_bytes bytes)
{
	if (!rt->tickets || bytes.len <= TICKET_SIGNATURE_BYTES)
		return NULL;
	for (struct hash_link *link =
		     hash_first(&rt->tickets->by_signature, ticket_hash(bytes));
	     link; link = hash_next(link)) {
		struct cell_ticket *ticket =
			list_entry(link, struct cell_ticket, by_signature);

		if (ticket->bytes.len == bytes.len &&
		    memcmp(ticket->bytes.at, bytes.at, bytes.len) == 0)
			return ticket;
	}
	return NULL;
}

/* TICKET holds no more. TEXT is static. This tells its listeners, and may free it. */
void ticket_end(struct cell_ticket *ticket, int status, const char *text);
/* After the runtime's tasks have ended. */
void tickets_free(struct runtime *rt);

/* --- ticket_signer.c ----------------------------------------------------------------- */

/* Wait until that key is trusted. Returns 0, CELL_UNAUTHENTICATED or CELL_UNAVAILABLE. */
int signer_get(struct cell_call *call, const char *node, uint32_t key,
	       struct signer **ret_signer);
/* Once for each signer_get(). */
void signer_put(struct signer *signer);
/* End it and its tickets. */
void signer_end(struct signer *signer, int status, const char *text);
/* CALL, for the cell `auth` on SIGNER's node. */
struct cell_call *signer_call(const struct signer *signer, struct cell_call *call);
