/*
 * The log on disk, of all groups of this member: preallocated files, to which a thread of its
 * own appends. All that is asked for in one turn of the loop shares one write and one sync.
 *
 * What was cut off at the end by a crash is repaired; damage in the middle is CELL_DATA_LOSS
 * with the file, the place, and what to do. Every record has a checksum over its bytes and
 * its place, and belongs to this file: what a file held before it was used again counts for
 * nothing.
 *
 * Not the disk but memory answers reads of the newest entries; older ones are read from the
 * files. Memory does not grow with the log.
 */
#pragma once

#include "../raft/raft.h"

/* Of one entry's data. */
#define WAL_ENTRY_MAX ((size_t)8 * 1024 * 1024)

struct wal;
struct wal_group;

struct wal_options {
	size_t file_bytes;  /* of each file; 0 = 16 MiB. An old log keeps its own */
	size_t cache_bytes; /* newest entries in memory, of all groups; 0 = 4 MiB */
};

/*
 * Open the log in the folder DIR, or make it. Waits for the disk. 0, -errno, or:
 * CELL_ALREADY_EXISTS (another process has it), CELL_DATA_LOSS, CELL_RESOURCE_EXHAUSTED (the
 * disk is full), CELL_FAILED_PRECONDITION (it is of a later version).
 */
int wal_open(struct wal **ret_wal, const char *dir, const struct wal_options *options,
	     struct cell_error *err);
/* Writes what it was given first. NULL is fine. */
void wal_close(struct wal *wal);

/* Each group that it has, in the order of their numbers; 0 = from the beginning, and the end.
 */
uint64_t wal_next_group(const struct wal *wal, uint64_t after);

/* The group NUMBER, made if it is not there. It lives as long as WAL. */
int wal_get_group(struct wal *wal, uint64_t number, struct wal_group **ret_group,
		  struct cell_error *err);
/* All of it is forgotten, with the next write. */
void wal_drop_group(struct wal_group *group);

/*
 * As raft.h wants it. What was read stays until a group of WAL is changed after the next
 * wal_write(). append() gives -ENOMEM, or CELL_INVALID_ARGUMENT for an entry that is too
 * large or makes no sense.
 */
struct raft_log wal_group_log(struct wal_group *group);
struct raft_hard wal_group_hard(const struct wal_group *group);
/* With the next write: */
void wal_set_hard(struct wal_group *group, const struct raft_hard *hard);
/*
 * The entries before KEEP_FROM go: the owner has what they did durably. A file that no group
 * needs any more is used again. 0 or -ENOMEM.
 */
int wal_compact(struct wal_group *group, uint64_t keep_from);
/*
 * All entries go: a snapshot from elsewhere is in their place, which ends with INDEX, of
 * TERM, and has these members. Or the group begins: 0, of 0. 0 or -ENOMEM, with nothing
 * changed.
 */
int wal_reset(struct wal_group *group, uint64_t index, uint64_t term,
	      const struct consensus_members *members);

/*
 * Have everything written that was asked for since the last time. Returns the number of this
 * write, from 1 on; the same as the last if there was nothing to do. Never waits.
 */
uint64_t wal_write(struct wal *wal);
/* Readable when a write has ended. */
int wal_fd(const struct wal *wal);
/*
 * The last write that is durable; resets the descriptor. *ret_failed: 0, or why nothing more
 * can be written (its text is in ERR): what is missing may be on the disk or not. A full disk
 * is not an end: such writes are tried again each 100 ms, and *ret_waits is true meanwhile.
 */
uint64_t wal_written(struct wal *wal, int *ret_failed, bool *ret_waits,
		     struct cell_error *err);

struct wal_stat {
	uint64_t file_bytes; /* of all files */
	uint64_t entries;
	uint64_t syncs;
	uint64_t sync_ns; /* all together */
};
void wal_get_stat(const struct wal *wal, struct wal_stat *ret_stat);
