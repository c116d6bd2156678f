/*
 * The groups of a log, and how what the files say makes them.
 */
#pragma once

#include "wal.h"
#include "index.h"
#include "members.h"
#include "tail.h"

struct wal_group {
	struct wal *wal;
	uint64_t number;
	struct wal_index index;
	struct raft_hard hard;
	struct wal_changes changes;
	bool is_dropped;
	bool is_changed; /* the log does not say yet what it is */
};

struct wal {
	struct wal_files files;
	struct wal_tail tail;
	struct wal_group **groups; /* in the order of their numbers */
	size_t n_groups;
	uint8_t *old; /* entries that were read from a file; aligned */
	size_t old_bytes;
};

/* The group NUMBER, made if it is not there; NULL: no memory. */
struct wal_group *wal_group_find(struct wal *wal, uint64_t number, bool make);

/* Where the log ends: the tail goes on there. */
struct wal_end {
	uint64_t file;
	size_t at;
	uint64_t number;          /* of the last write */
	uint8_t block[WAL_BLOCK]; /* what is before it */
};

/*
 * Make the groups of WAL as its files have them. 0, -errno or CELL_DATA_LOSS. What the last
 * write did not bring to its end counts for nothing.
 */
int wal_replay(struct wal *wal, struct wal_end *ret_end, struct cell_error *err);
