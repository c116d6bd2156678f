/*
 * The key-value store as a state machine: entries of the log go in, in their order, and the
 * same entries give the same store and the same answers on every member. No clock, no chance:
 * what depends on time or luck is decided by the leader and stands in the entry.
 *
 * Nothing here waits for the disk: the log is the journal. What was applied comes to the disk
 * soon, whole entries at a time, and kv_durable() says how far it is: after a crash the log
 * is applied again from there.
 *
 * Requests and answers are the structs of proto/kv.proto.
 */
#pragma once

#include "consensus.cell.h"
#include "kv.cell.h"

#include <cell/arena.h>
#include <cell/error.h>

struct kv;

struct kv_options {
	uint64_t max_bytes;    /* of the store; 0 = as libcellstore has it */
	uint64_t keep_changes; /* so many changes stay for watches; 0 = 10,000 */
};

/* Open the store in DIR, or make it. As cell_store_open(). */
int kv_open(struct kv **ret_kv, const char *dir, const struct kv_options *options,
	    struct cell_error *err);
void kv_close(struct kv *kv);

/* --- before an entry: on the leader --------------------------------------------------------
 */

enum kv_command_kind { KV_COMMIT, KV_GRANT, KV_REVOKE, KV_EXPIRE, KV_COMPACT, KV_REPLACE };

/* What an entry says. One of the pointers is set, as KIND says. */
struct kv_command {
	enum kv_command_kind kind;
	uint64_t wall_ms; /* when the leader took it; never goes back in a log */
	const struct kv_transaction *commit;
	const struct kv_grant_request *grant;  /* with its lease chosen */
	const struct kv_lease_request *revoke; /* EXPIRE, too: only if nobody kept it since */
	const struct kv_compact_request *compact;
	const struct kv_piece *replace; /* of a backup: one whole piece, see kv_piece_size() */
};

/*
 * Check COMMAND and write it as an entry's data into ARENA. CELL_INVALID_ARGUMENT names what
 * is wrong, and where; CELL_RESOURCE_EXHAUSTED: the store is full, and this needs room
 * (deletes are let through). So an entry that is in the log can always be applied.
 */
int kv_encode(struct kv *kv, const struct kv_command *command, struct cell_arena *arena,
	      struct cell_bytes *ret_data, struct cell_error *err);

/* --- entries ------------------------------------------------------------------------------
 */

/* What became of a command. CODE 0, or why it was not done (CELL_NOT_FOUND: a lease), in ERR.
 */
struct kv_answer {
	int code;
	struct cell_error err;
	struct kv_outcome outcome;
	struct kv_lease lease;
	struct kv_compacted compacted;
	struct kv_restored restored; /* of the last piece; before, its revision is 0 */
};

/*
 * Apply the entry INDEX, the one after kv_applied(); LEN 0 for entries that are not ours. Its
 * answer, in ARENA, for whoever asked for it here; both may be NULL. CELL_DATA_LOSS: the data
 * is none that kv_encode() wrote; anything else, too, means that this member must stop.
 */
int kv_apply(struct kv *kv, uint64_t index, uint64_t term, const void *data, size_t len,
	     struct cell_arena *arena, struct kv_answer *ret_answer, struct cell_error *err);

uint64_t kv_applied(const struct kv *kv);
/*
 * What a crash would leave: the last entry on the disk, and its term. To be asked now and
 * then: that is also when what is in memory for long is sent there.
 */
uint64_t kv_durable(struct kv *kv, uint64_t *ret_term);
/* Bring everything to the disk. Waits for it: for a thread, or before a snapshot. */
int kv_settle(struct kv *kv, struct cell_error *err);

/* A hash of all that members must agree on, kept up to date with each entry; cheap to ask. */
uint64_t kv_hash(const struct kv *kv);

/* --- reading -------------------------------------------------------------------------------
 */

int kv_range(struct kv *kv, const struct kv_range_request *in, struct cell_arena *arena,
	     struct kv_range_reply *ret_reply, struct cell_error *err);

/*
 * The changes after AFTER of the keys that IN names, about 256 KiB of them at most, in ARENA;
 * none is left out, and those of one revision stay together. CELL_FAILED_PRECONDITION: it was
 * compacted.
 */
int kv_changes(struct kv *kv, const struct kv_watch_request *in, uint64_t after,
	       struct cell_arena *arena, struct kv_changes *ret_changes,
	       struct cell_error *err);

uint64_t kv_revision(const struct kv *kv);

struct kv_stat {
	uint64_t keys;
	uint64_t store_bytes;
	bool is_full; /* only what makes room is taken */
};
void kv_get_stat(struct kv *kv, struct kv_stat *ret_stat);

/* --- leases: the leader counts their time
 * ---------------------------------------------------- */

/* This member leads: every lease has all of its time, from kv_lease_expired() on. */
int kv_leases_begin(struct kv *kv, struct cell_error *err);
/* It does no more. */
void kv_leases_end(struct kv *kv);
/*
 * The holder asked at NOW, and this member did lead then. CELL_NOT_FOUND: it has ended.
 * CELL_ABORTED: it may have, and the log will tell.
 */
int kv_lease_keep(struct kv *kv, uint64_t lease, uint64_t now_ns, struct kv_lease *ret_lease,
		  struct cell_error *err);
/* The next one whose time is over at NOW, for a KV_EXPIRE; 0 = none. */
uint64_t kv_lease_expired(struct kv *kv, uint64_t now_ns);
/* When to ask again; a grant may bring that forward. UINT64_MAX = there is none. */
uint64_t kv_lease_next_ns(const struct kv *kv);
int kv_lease_list(struct kv *kv, uint64_t now_ns, struct cell_arena *arena,
		  struct kv_lease_list *ret_list, struct cell_error *err);

/* --- snapshots
 * -------------------------------------------------------------------------------- */

struct kv_snapshot;

/* All of the store as of one entry, from a read transaction: writers go on. */
int kv_snapshot_begin(struct kv *kv, struct kv_snapshot **ret_snapshot, uint64_t *ret_index,
		      uint64_t *ret_term, struct cell_error *err);
/* About MAX bytes more, good until the next call; *ret_len 0 = that was all. Never waits. */
int kv_snapshot_read(struct kv_snapshot *snapshot, size_t max, const void **ret_data,
		     size_t *ret_len, struct cell_error *err);
void kv_snapshot_end(struct kv_snapshot *snapshot);

/* The same for a backup: keys, leases and the revision. */
int kv_backup_begin(struct kv *kv, struct kv_snapshot **ret_snapshot, struct cell_error *err);
/*
 * It is whole pieces, one behind the other, and each goes into a KV_REPLACE. How long the one
 * at DATA is; *ret_size 0 = it needs more than LEN bytes. CELL_DATA_LOSS: it is none.
 */
int kv_piece_size(const void *data, size_t len, size_t *ret_size, struct cell_error *err);

/*
 * The other end: build a store beside the one that is in use, in pieces; finish() puts it in
 * its place, durably, or changes nothing. A crash in between leaves the old one.
 */
struct kv_install;
int kv_install_begin(struct kv *kv, struct kv_install **ret_install, struct cell_error *err);
int kv_install_write(struct kv_install *install, const void *data, size_t len,
		     struct cell_error *err);
/* Waits for the disk. INSTALL ends in any case. */
int kv_install_finish(struct kv_install *install, struct cell_error *err);
void kv_install_abort(struct kv_install *install);
