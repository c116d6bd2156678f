/*
 * The log of all groups of this member: preallocated files, to which a thread appends. All
 * changes of one turn of the loop share one synced write. They become durable in order.
 *
 * A write that a crash has torn is dropped at the next start. Damage before the last write is
 * CELL_DATA_LOSS, with the file and the offset.
 *
 * The newest entries are read from memory. Reading older ones waits for the disk.
 */
#pragma once

#include "../raft/raft.h"

/* The limit of one entry's data; half a file is the other. */
#define WAL_ENTRY_MAX ((size_t)8 * 1024 * 1024)

struct wal;
struct wal_group;

struct wal_options {
	size_t file_bytes;  /* of each file; 0 = 16 MiB. An existing log keeps its own */
	size_t cache_bytes; /* of the newest entries in memory, of all groups; 0 = 4 MiB */
};

/*
 * Open or create the log in the folder DIR. Waits for the disk. 0, -errno, or:
 * CELL_ALREADY_EXISTS (another process has it open), CELL_DATA_LOSS, CELL_RESOURCE_EXHAUSTED
 * (no room for a new log), CELL_FAILED_PRECONDITION (it is of a later version).
 */
int wal_open(struct wal **ret_wal, const char *dir, const struct wal_options *options,
	     struct cell_error *err);
/* Writes all changes first, unless the disk is full. Accepts NULL. */
void wal_close(struct wal *wal);

/* The lowest number of a group above AFTER; 0 = there is none. */
uint64_t wal_next_group(const struct wal *wal, uint64_t after);

/* The group NUMBER, which is created if it is missing. It lives as long as WAL. */
int wal_get_group(struct wal *wal, uint64_t number, struct wal_group **ret_group,
		  struct cell_error *err);
/* Forget the group. Get it again before any further use. */
void wal_drop_group(struct wal_group *group);

/*
 * The group's entries. What read() gave stays until any group is changed after the next
 * wal_write(). append() may return -ENOMEM, CELL_RESOURCE_EXHAUSTED (64 MiB wait for the
 * disk) or CELL_INVALID_ARGUMENT (an entry is too large, malformed or out of order).
 */
struct raft_log wal_group_log(struct wal_group *group);
struct raft_hard wal_group_hard(const struct wal_group *group);
void wal_set_hard(struct wal_group *group, const struct raft_hard *hard);

/* What a member has seen of a group's history. An older release forgets it. */
struct wal_seen {
	uint64_t committed;    /* up to here, at least */
	uint64_t contradicted; /* not 0: a leader had another history, in any group */
};
struct wal_seen wal_group_seen(const struct wal_group *group);
void wal_set_seen(struct wal_group *group, struct wal_seen seen);

/* Drop the entries before KEEP_FROM: the owner has their effect durably. Returns 0. */
int wal_compact(struct wal_group *group, uint64_t keep_from);
/*
 * Drop all entries. A snapshot replaces them, which ends with INDEX of TERM and has MEMBERS.
 * A new group starts with 0 and 0. Returns 0, or -ENOMEM with nothing changed.
 */
int wal_reset(struct wal_group *group, uint64_t index, uint64_t term,
	      const struct consensus_members *members);

/*
 * Start to write all changes since the last call. Returns the number of this write, from 1
 * on, or that of the last one if nothing has changed. It does not wait for the write. Now and
 * then it reads and copies old entries of quiet groups, to free their file.
 */
uint64_t wal_write(struct wal *wal);
/* Readable when a write has ended. */
int wal_fd(const struct wal *wal);
/*
 * The number of the last durable write; resets the descriptor. *ret_failed is 0, or why
 * nothing more is written, with the text in ERR: later writes may or may not be on the disk.
 * A full disk is no failure: the write is tried again every 100 ms, and *ret_waits is true
 * meanwhile.
 */
uint64_t wal_written(struct wal *wal, int *ret_failed, bool *ret_waits,
		     struct cell_error *err);

struct wal_stat {
	uint64_t file_bytes; /* of all files */
	uint64_t entries;
	uint64_t syncs;
	uint64_t sync_ns; /* of all syncs together */
};
void wal_get_stat(const struct wal *wal, struct wal_stat *ret_stat);
