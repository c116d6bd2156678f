/* What the files of the log share. */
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
	struct wal_seen seen;
	struct wal_changes changes;
	bool is_dropped; /* or not used yet */
	bool is_changed; /* its state must be written before its next entry */
};

/* The part of a file that was read last. */
struct wal_window {
	uint8_t *bytes;
	size_t room;
	uint64_t from, to; /* places */
	uint64_t reads;
};

struct wal {
	struct wal_files files;
	struct wal_tail tail;
	struct wal_group **groups; /* by their numbers */
	size_t n_groups;
	struct wal_window window;
};

/* group.c: the group NUMBER; a new one counts as dropped. NULL: no memory. */
struct wal_group *wal_group_find(struct wal *wal, uint64_t number);
void wal_group_free(struct wal_group *group);
/* Forget its entries, term and vote, and mark it as dropped. */
void wal_group_clear(struct wal_group *group);

/* write.c: as raft_log's append(). */
int wal_append(void *self, const struct consensus_entry *entries, size_t n);
/* Start a new file with the state of all groups. Needs the tail's lock. 0 or -errno. */
int wal_next_file(struct wal *wal);

/* read.c: as raft_log's read(). An error stops the log. */
size_t wal_read(void *self, uint64_t from, size_t bytes, struct consensus_entry *entries,
		size_t max, struct cell_arena *arena);

/* replay.c: build the groups from the files. 0, -errno or CELL_DATA_LOSS. */
int wal_replay(struct wal *wal, struct wal_end *ret_end, struct cell_error *err);
