/*
 * A Raft log in memory with a disk behind it: a change is visible at once, durable when the
 * test says so, and gone after a crash if it was not. Out of memory ends the test.
 */
#pragma once

#include "consensus/raft/raft.h"

struct raft_memory;

struct raft_memory *raft_memory_new(void);
void raft_memory_free(struct raft_memory *memory);

/* As raft.h wants it. */
struct raft_log raft_memory_log(struct raft_memory *memory);

/* As wal.h has them. */
void raft_memory_set_hard(struct raft_memory *memory, const struct raft_hard *hard);
struct raft_hard raft_memory_hard(const struct raft_memory *memory);
/* Entries up to INDEX go. */
void raft_memory_compact(struct raft_memory *memory, uint64_t index);
/* A snapshot took its place; also how a new group begins, with INDEX and TERM 0. */
void raft_memory_reset(struct raft_memory *memory, uint64_t index, uint64_t term,
		       const struct consensus_members *members);

/*
 * Ask for all changes up to now to be written. Returns the number of this write, from 1 on;
 * the same as the last if there was nothing to do.
 */
uint64_t raft_memory_write(struct raft_memory *memory);
/* The write NUMBER is durable, and all before it. */
void raft_memory_written(struct raft_memory *memory, uint64_t number);

/* What a power loss would leave now. */
struct raft_durable {
	struct raft_hard hard;
	uint64_t last;
	uint64_t last_term;
	struct consensus_members members;
};
struct raft_durable raft_memory_durable(const struct raft_memory *memory);

/* Changes that were to be written and are not durable. */
size_t raft_memory_n_torn(const struct raft_memory *memory);
/*
 * The power goes: the log is what was durable, and the first N_KEPT changes of those that
 * were being written.
 */
void raft_memory_crash(struct raft_memory *memory, size_t n_kept);

/* What append() answers from now on instead of taking anything; 0 = it takes again. */
void raft_memory_refuse(struct raft_memory *memory, int code);
