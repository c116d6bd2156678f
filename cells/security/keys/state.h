/* The state of the keys, and what the files of this folder offer each other. */
#pragma once

#include "keys.h"
#include "store.h"

#include "security_keys.cell.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/condition.h>
#include <cell/internal/membership.h>

/* Keys may be used so long after a majority was asked for its tombstones. */
#define LEASE_MS     1000
#define LEASE_CLOCK  CLOCK_BOOTTIME
#define PAGE_RECORDS 1024

/* Another node with a copy. */
struct peer {
	struct member member;
	struct keys *keys;
	bool votes;
	bool has_left;     /* the voters, and we have not read a majority since */
	bool has_joined;   /* as it said last */
	bool has_no_vote;  /* the same; it may not know yet that it is a server */
	bool is_caught_up; /* we have read its file to the end */
	bool has_accepted; /* our introduction */
	struct personal_cursor cursor, notice_cursor;
	uint32_t n_told; /* it knows that we have so many slots */
	unsigned n_calls;
	struct cell_error error; /* of the last call */
};

struct keys {
	struct cell_call *root;
	const char *folder;
	struct store store;

	uint64_t n_synced_writes;
	bool is_syncing, has_marks;
	struct condition synced;
	struct cell_error write_error; /* of the last record that was new */
	void (*on_news)(void *, enum keys_news);
	void *userdata;

	struct membership membership;
	size_t n_voters; /* 0: not known yet */
	bool votes, has_joined;
	bool is_new;       /* it has started without keys, and does not know who has voted */
	unsigned n_resets; /* of the cursors */
	size_t n_damaged;  /* slots, at the last reset */
	struct task_lock saving;

	unsigned n_rounds;
	struct condition round_ended;
	struct cell_error quorum_error; /* of the last round */
	struct task_lock renewing, choosing;
	uint64_t lease_began_ms;

	struct hash_right *rights; /* cells that have got the hash key of another store */
	size_t n_rights, rights_room;

	struct record unknown; /* the last key that was asked for in vain */
	uint64_t n_fetched, n_unknown;
};

#define peers_walk(peer, keys)                                                               \
	list_walk(peer, &(keys)->membership.members, struct peer, member.node)

static inline struct peer *peer_of(struct member *member)
{
	return (struct peer *)member;
}

/* Whether the last answer of PEER counts for a majority. */
static inline bool peer_counts(const struct peer *peer)
{
	return peer->has_joined && !peer->has_no_vote;
}

/* Functions that take a call may wait, unless they say otherwise. */

/* --- keys.c --- */

/* A record of now. A key or a ballot gets a random id and secret. */
struct record keys_record_new(enum record_kind kind, const char *name, uint32_t generation);
/* As store_find(); a wait ends the result, too. Never waits. */
const struct history *keys_find(struct cell_call *call, struct keys *keys, const char *name);
/* The same, after it has asked a majority. */
const struct history *keys_read_subject(struct cell_call *call, struct keys *keys,
					const char *subject);
/* Read the next RECORD of a message, and find its name. */
const struct history *keys_find_next(struct cell_call *call, struct keys *keys,
				     struct cell_reader *reader, struct record *record);
/* Add RECORDS here. They are synced and copied in the background. Never waits. */
int keys_merge(struct cell_call *call, struct keys *keys, struct cell_bytes records);
int keys_add(struct cell_call *call, struct keys *keys, const struct record *record);
/* Wait until all writes so far are durable. */
int keys_sync(struct cell_call *call, struct keys *keys);

/* --- peers.c --- */

int peers_start(struct cell_call *call, struct keys *keys);
bool peers_is_only_voter(const struct keys *keys);
/* A former voter that this node has yet to read, or NULL. */
struct peer *peers_find_unread(const struct keys *keys);
void peers_clear_departures(struct keys *keys);
/* The peer that calls. NULL: it is refused. */
struct peer *peers_admit(struct cell_call *call, struct keys *keys);
/* CALL for one request to PEER. */
struct cell_call *peer_call(struct cell_call *call, const struct peer *peer);
/* Note the result ERR of that request, and merge its PAGE. Never waits. */
int peer_take(struct cell_call *call, struct peer *peer, int err,
	      const struct keys_page *page);

/* --- quorum.c: these fail with CELL_UNAVAILABLE without a majority --- */

/* Read each peer that peers_find_unread() finds. */
int quorum_read_former(struct cell_call *call, struct keys *keys);
/* Store RECORDS here and on a majority, and merge all that it has of the N NAMES. */
int quorum_exchange(struct cell_call *call, struct keys *keys, struct cell_bytes records,
		    const char *const *names, size_t n);
/* The same for one record and its name; and for one name. */
int quorum_write(struct cell_call *call, struct keys *keys, const struct record *record);
int quorum_read(struct cell_call *call, struct keys *keys, const char *name);
/* Merge all records of a majority. */
int quorum_pull(struct cell_call *call, struct keys *keys);
/* Merge the notices of a majority, unless half of the lease is left. */
int quorum_renew(struct cell_call *call, struct keys *keys);

/* --- copies.c --- */

extern const struct keys_peer_handlers copies_handlers;

/* Read PEER's file from our cursor to its end. */
int copies_pull(struct cell_call *call, struct peer *peer, bool only_notices);
/* The same for all records, and store the cursor. */
int copies_catch_up(struct cell_call *call, struct member *member);
/* Compare our copy with those of all peers, in the background. */
void copies_update(struct keys *keys);
/* Whether this node counts for a majority. New damage starts its repair here. */
bool copies_has_joined(struct keys *keys);

/* --- introduce.c --- */

/* Call it before PEER gets any record. CELL_FAILED_PRECONDITION: it refuses this node. */
int introduction_send(struct cell_call *call, struct peer *peer);
int introduction_take(struct cell_call *call, void *self, const struct keys_introduction *in);

/* --- cursors.c --- */

/* Returns whether there was a file that fits the keys. */
bool cursors_load(struct cell_call *call, struct keys *keys);
int cursors_save(struct cell_call *call, struct keys *keys);

/* --- hash_key.c --- */

/* Make sure that the store NAME has exactly one hash key. */
int hash_key_settle(struct cell_call *call, struct keys *keys, const char *name);

/* --- hashed_rows.c --- */

/* Whether the first or last rows of a table have a hash under the key of STORE. */
int hashed_rows_find(struct cell_call *call, const char *store, bool *ret_is_found);

/* --- rights.c: these fail with CELL_PERMISSION_DENIED --- */

/* Never waits. */
int rights_check_caller(struct cell_call *call);
int rights_check_hash(struct cell_call *call, struct keys *keys, const char *store);

/* --- fetch.c, admin.c --- */

extern const struct personal_keys_handlers fetch_handlers;
extern const struct keys_admin_handlers admin_handlers;

/* --- health.c --- */

/* 0, or CELL_FAILED_PRECONDITION with the remedy. These never wait. */
int health_check_name(struct cell_call *call, struct keys *keys, const char *name);
int health_check_damage(struct cell_call *call, const struct keys *keys);
/* Both, for all names. */
int health_check_store(struct cell_call *call, struct keys *keys);
int health_serve(struct cell_call *call, struct keys *keys);
