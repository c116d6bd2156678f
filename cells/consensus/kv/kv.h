/*
 * The key-value store as a state machine. The same entries of the log give the same store and
 * the same answers on every member. The leader decides all that depends on time or chance,
 * and writes it into the entry.
 *
 * Applied entries stay in memory until a thread has written them. After a crash the log is
 * applied again from kv_durable() on. A function waits for a write only if it says so;
 * reading a page that the kernel has not cached waits for that page.
 *
 * One thread calls all functions. Requests and answers are the structs of proto/kv.proto.
 */
#pragma once

#include "consensus.cell.h"
#include "kv.cell.h"

#include <cell/arena.h>
#include <cell/error.h>

struct kv;

/* Members may have different options. */
struct kv_options {
	uint64_t max_bytes;    /* the limit of kv_stat.store_bytes; 0 = only the disk's */
	uint64_t keep_changes; /* so many changes stay for watches; 0 = 10,000 */
};

/*
 * Open or create the store in DIR. Waits for the disk. Errors as cell_store_open(), and
 * CELL_FAILED_PRECONDITION if it has a later format.
 */
int kv_open(struct kv **ret_kv, const char *dir, const struct kv_options *options,
	    struct cell_error *err);
/* Writes what was applied, and waits for the disk. Accepts NULL. */
void kv_close(struct kv *kv);

/* ---- Making entries, on the leader ---- */

/* These numbers are stored in the log. */
enum kv_command_kind { KV_COMMIT, KV_GRANT, KV_REVOKE, KV_EXPIRE, KV_COMPACT, KV_REPLACE };

/* KIND says which of the pointers is set. */
struct kv_command {
	enum kv_command_kind kind;
	uint64_t clock_ms; /* the leader's monotonic clock; it ages the answers to requests */
	const struct kv_transaction *commit;
	const struct kv_grant_request *grant;  /* its lease is not 0 */
	const struct kv_lease_request *revoke; /* also for EXPIRE: see kv_lease_expired() */
	const struct kv_compact_request *compact;
	const struct kv_piece *replace; /* one whole piece of a backup: see kv_piece_size() */
};

/*
 * Check COMMAND, and write it into ARENA as the data of an entry. All limits are checked
 * here, so every member can apply an entry that is in the log.
 *
 * CELL_INVALID_ARGUMENT says what is wrong and where. CELL_RESOURCE_EXHAUSTED: the command
 * needs room, and the store or its disk is full; deletes always pass. CELL_DATA_LOSS: the
 * piece of a backup is damaged.
 */
int kv_encode(struct kv *kv, const struct kv_command *command, struct cell_arena *arena,
	      struct cell_bytes *ret_data, struct cell_error *err);

/* ---- Applying entries ---- */

struct kv_answer {
	int code; /* 0, or why the command was not done; ERR has the text */
	struct cell_error err;
	struct kv_outcome outcome;
	struct kv_lease lease;
	struct kv_compacted compacted;
	struct kv_restored restored; /* its revision is 0 until the last piece */
};

/*
 * Apply the entry INDEX, which follows kv_applied(). LEN is 0 for Raft's own entries.
 * *ret_answer points into ARENA; both may be NULL. After an error the member must stop. A
 * full disk is no error. CELL_DATA_LOSS: the data or the store is damaged.
 */
int kv_apply(struct kv *kv, uint64_t index, uint64_t term, const void *data, size_t len,
	     struct cell_arena *arena, struct kv_answer *ret_answer, struct cell_error *err);

uint64_t kv_applied(const struct kv *kv);
/*
 * The last entry that is on the disk, and its term. Call it several times a second: it also
 * starts the write of entries that have waited for long.
 */
uint64_t kv_durable(struct kv *kv, uint64_t *ret_term);
/* Write all that was applied. Waits for the disk. CELL_RESOURCE_EXHAUSTED: it is full. */
int kv_settle(struct kv *kv, struct cell_error *err);

/*
 * A hash of all that members must agree on at kv_applied(). Cheap. A thread checks it against
 * the file; once that finds damage, the hash differs from the other members'.
 */
uint64_t kv_hash(const struct kv *kv);

/* ---- Reading ---- */

int kv_range(struct kv *kv, const struct kv_range_request *in, struct cell_arena *arena,
	     struct kv_range_reply *ret_reply, struct cell_error *err);

/*
 * The changes of IN's keys after the revision AFTER, in ARENA: about 256 KiB at most, and
 * only whole revisions. CELL_FAILED_PRECONDITION: they were compacted; if IN resumes, only if
 * they are gone.
 */
int kv_changes(struct kv *kv, const struct kv_watch_request *in, uint64_t after,
	       struct cell_arena *arena, struct kv_changes *ret_changes,
	       struct cell_error *err);

uint64_t kv_revision(const struct kv *kv);
/* A new watch may start after this revision, or later. */
uint64_t kv_compacted(const struct kv *kv);

struct kv_stat {
	uint64_t keys;
	uint64_t store_bytes; /* of the records of keys and leases */
	bool is_full;         /* the store or its disk: puts and grants are refused */
	bool is_disk_full;
	const char *trouble; /* damage or a write error, until the next call; NULL = none */
};
void kv_get_stat(struct kv *kv, struct kv_stat *ret_stat);

/* ---- Leases: the leader counts their time ---- */

/* This member leads. Every lease gets its full time, from the next kv_lease_expired() on. */
int kv_leases_begin(struct kv *kv, struct cell_error *err);
/* This member no longer leads. */
void kv_leases_end(struct kv *kv);
/*
 * Renew LEASE. The caller has made sure that this member leads. CELL_NOT_FOUND: it has ended.
 * CELL_ABORTED: this member cannot tell now; ask again.
 */
int kv_lease_keep(struct kv *kv, uint64_t lease, uint64_t now_ns, struct kv_lease *ret_lease,
		  struct cell_error *err);
/* A lease whose time is over, or 0. Propose a KV_EXPIRE for it at once. */
uint64_t kv_lease_expired(struct kv *kv, uint64_t now_ns);
/* When kv_lease_expired() is due; an entry may bring that forward. UINT64_MAX = never. */
uint64_t kv_lease_next_ns(const struct kv *kv);
int kv_lease_list(struct kv *kv, uint64_t now_ns, struct cell_arena *arena,
		  struct kv_lease_list *ret_list, struct cell_error *err);

/* ---- Snapshots and backups ---- */

struct kv_snapshot;

/*
 * The whole store as of kv_applied(); later entries do not change it.
 * CELL_RESOURCE_EXHAUSTED: too many snapshots, or the disk is far behind.
 */
int kv_snapshot_begin(struct kv *kv, struct kv_snapshot **ret_snapshot, uint64_t *ret_index,
		      uint64_t *ret_term, struct cell_error *err);
/* The same for a backup: only keys, leases and the revision. */
int kv_backup_begin(struct kv *kv, struct kv_snapshot **ret_snapshot, struct cell_error *err);
/*
 * The next piece, of about MAX bytes, valid until the next call. *ret_len is 0 at the end.
 * CELL_ABORTED: the store was closed or replaced.
 */
int kv_snapshot_read(struct kv_snapshot *snapshot, size_t max, const void **ret_data,
		     size_t *ret_len, struct cell_error *err);
/* Accepts NULL. */
void kv_snapshot_end(struct kv_snapshot *snapshot);

/* The size of the piece at DATA, or 0 if it is longer than LEN. CELL_DATA_LOSS: no piece. */
int kv_piece_size(const void *data, size_t len, size_t *ret_size, struct cell_error *err);

/*
 * Build a store from another member's snapshot, beside the one in use. These functions wait
 * for the disk; write() only if the disk is slower than the data comes.
 */
struct kv_install;
/* CELL_ABORTED: another one is under way. */
int kv_install_begin(struct kv *kv, struct kv_install **ret_install, struct cell_error *err);
/* The next bytes, cut anywhere. After an error, abort. */
int kv_install_write(struct kv_install *install, const void *data, size_t len,
		     struct cell_error *err);
/* Replace the store, durably; a crash leaves the old or the new one. Frees INSTALL. */
int kv_install_finish(struct kv_install *install, struct cell_error *err);
/* Accepts NULL. */
void kv_install_abort(struct kv_install *install);
