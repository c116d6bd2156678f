/* The key-value store as the owner of a Raft group. */
#pragma once

#include "group/group.h"
#include "kv/kv.h"

#include <ev.h>

/* The store's hash is known after each of so many last entries. */
#define STORE_HASHES 8192

struct store_config {
	struct cell_call *call; /* the root call */
	struct trouble *trouble;
	const char *dir;
	uint64_t max_bytes;
	struct wal *wal;
	struct groups *groups;
	const struct consensus_members *members; /* if the group is new */
};

struct store {
	struct kv *kv;
	struct group *group;
	struct trouble *trouble;
	struct ev_loop *ev;
	ev_timer expiry;
	uint64_t expiry_ns;  /* when that timer is due */
	uint64_t lease_term; /* in which this member counts the time of leases; 0 = none */
	struct kv_install *install; /* of the newest snapshot, or NULL */
	uint64_t n_installs;
	size_t n_watches;
	struct store_hash {
		uint64_t index, hash;
	} hashes[STORE_HASHES];
};

/* STORE is zeroed before. The errors of kv_open() and group_open(). */
int store_open(struct store *store, const struct store_config *config,
	       struct cell_error *err);
/* After the root call is closed. A zeroed one is fine. */
void store_close(struct store *store);

/*
 * On the leader: carry out COMMAND. The answer lives in CALL. Returns 0, the statuses of
 * kv_encode() and group_propose(), or the answer's own.
 */
int store_change(struct store *store, struct cell_call *call, struct kv_command command,
		 struct kv_answer *ret_answer);

/* The store's hash after entry INDEX; false = not known any more, or not yet. */
bool store_get_hash(const struct store *store, uint64_t index, uint64_t *ret_hash);
