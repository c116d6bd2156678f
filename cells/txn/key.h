/*
 * The key in consensus that decides a transaction with replicated tables. Pure.
 *
 *	txn/decision/LEASE/ID	"commit", then the participants; or "abort"
 *	txn/lease/LEASE		empty
 *
 * The coordinator creates the key to commit. The leader of a database that has waited too
 * long creates it to abort. The first one decides.
 *
 * Nobody can create it once LEASE has ended, so a key that is missing then means "abort", for
 * good. Therefore an abort ends with the lease. A commit has no lease while a participant may
 * ask. When all know it, it is released: put under the lease, or deleted if that has ended.
 *
 * A lease's upper half is the time of its grant, so the oldest keys come first.
 */
#pragma once

#include "decide.h"
#include "kv.cell.h"

#define KEY_DECISIONS  "txn/decision/"
#define KEY_SIZE       (sizeof KEY_DECISIONS + 16 + 1 + 2 * DECIDE_ID_BYTES)
#define KEY_VALUE_SIZE (sizeof "commit" + DECIDE_PARTS_MAX * DECIDE_NAME_BYTES)

/* A request to consensus, with all that it points to. It must not be moved. */
struct key_change {
	struct kv_transaction request;
	struct kv_comparison comparison;
	struct kv_operation then[2], otherwise;
	char key[KEY_SIZE], lease_key[KEY_SIZE], value[KEY_VALUE_SIZE];
};

/* Try to decide. NOT_FOUND from consensus means "abort"; else see key_says_commit(). */
void key_commit(struct key_change *ret, const struct decide_view *view);
void key_abort(struct key_change *ret, const uint8_t *id, uint64_t lease);
/* The decision, given the OUTCOME of CHANGE. */
bool key_says_commit(const struct key_change *change, const struct kv_outcome *outcome);

/* Release a commit. After NOT_FOUND from consensus, do it again with HAS_ENDED. */
void key_release(struct key_change *ret, const uint8_t *id, uint64_t lease, bool has_ended);

/* The lease of a grant at NOW_S, in seconds since 1970. Never 0. */
uint64_t key_lease(uint64_t now_s, uint32_t random);
/* Where the keys end whose leases were granted before BEFORE_S. Returns its length. */
size_t key_end(char out[static KEY_SIZE], uint64_t before_s);

/* A commit that its coordinator has not released. */
struct key_orphan {
	uint8_t id[DECIDE_ID_BYTES];
	uint64_t lease;
	size_t n_participants;
	const char *participants[DECIDE_PARTS_MAX];
	char names[KEY_VALUE_SIZE];
};

/*
 * Whether PAIR is a commit that any node can finish and release. That is not so if it has a
 * participant of its coordinator's node, which asks when that node returns.
 */
bool key_read_orphan(const struct kv_pair *pair, struct key_orphan *ret);
