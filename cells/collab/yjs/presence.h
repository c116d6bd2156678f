/* The awareness states of one document's clients. Pure. */
#pragma once

#include <cell/arena.h>
#include <cell/error.h>
#include <cell/internal/list.h>
#include <cell/codec.h>

#define PRESENCE_STATE_MAX   (64u << 10)
#define PRESENCE_BYTES_MAX   (2u << 20) /* of a document */
#define PRESENCE_ENTRIES_MAX 2048       /* of a document */
#define PRESENCE_CLIENTS_MAX 16    /* of a connection: a browser speaks for its other tabs */
#define PRESENCE_TIMEOUT_MS  30000 /* clients renew their state in half of this time */

/* A connection. */
struct presence_sender {
	const char *user;
	size_t n_clients;
};

struct presence_entry {
	struct list node;
	uint64_t client, clock, heard_ms;
	struct presence_sender *sender; /* NULL once that has closed */
	const char *user;               /* nobody else may replace it, even then */
	bool is_present; /* if not, it stays for a while, to outdate late echoes */
	bool is_changed;
	size_t len;
	char state[]; /* JSON */
};

struct presence {
	struct list entries;
	size_t n_entries, size_bytes;
	bool is_changed;
	uint64_t version; /* counts the changes, but not mere renewals */
};

void presence_init(struct presence *presence);
void presence_deinit(struct presence *presence);

/* Take the BODY of an awareness message. Returns 0, CELL_INVALID_ARGUMENT or -ENOMEM. */
int presence_apply(struct presence *presence, struct presence_sender *sender,
		   struct cell_bytes body, uint64_t now_ms, struct cell_error *err);
void presence_leave(struct presence *presence, struct presence_sender *sender,
		    uint64_t now_ms);
void presence_expire(struct presence *presence, uint64_t now_ms);

enum presence_part { PRESENCE_ALL, PRESENCE_CHANGES /* since they were last encoded */ };

/* The body of a message, in ARENA. `at` is NULL without memory. */
struct cell_bytes presence_encode(struct presence *presence, enum presence_part part,
				  struct cell_arena *arena);
