/* What a workflow has done before, and how far its replay has come. Pure. */
#pragma once

#include "rows.h"

#include <endian.h>
#include <string.h>

struct history {
	struct cell_arena *arena;
	const struct step *steps; /* by kind, name and count */
	size_t n_steps;
	bool *is_visited;
	struct counter *counters;
};

/* STEPS and ARENA must outlive HISTORY. False without memory. */
bool cell_jobs_history_init(struct history *history, struct cell_arena *arena,
			    const struct step *steps, size_t n);

/* The stored step, or NULL. */
const struct step *cell_jobs_history_find(const struct history *history, enum step_kind kind,
					  const char *name, uint32_t count);

/*
 * The workflow comes to a step of this KIND and NAME. *RET_NEXT gets them and the count, with
 * the name copied. *RET_STORED gets what is stored for it, or NULL. False without memory.
 */
bool cell_jobs_history_visit(struct history *history, enum step_kind kind, const char *name,
			     struct step *ret_next, const struct step **ret_stored);

/* The row of STEP_BEGUN, if its call has no result; or NULL. */
const struct step *cell_jobs_history_unfinished(const struct history *history);

/* The hash of the input of the call that has BEGUN. */
static inline uint64_t begun_input_hash(const struct step *begun)
{
	uint64_t hash = 0;

	if (begun->n_output == sizeof hash)
		memcpy(&hash, begun->output, sizeof hash);
	return le64toh(hash);
}

/* The oldest signal NAME that was not taken, if it came by UNTIL. This takes it. */
const struct step *cell_jobs_history_take(struct history *history, const char *name,
					  int64_t until);

/* A call that still needs its undo, but that the replay has not come to; or NULL. */
const struct step *cell_jobs_history_unvisited(const struct history *history);

/*
 * A begun sleep or a passed await, by KIND, that this attempt has not come to; or NULL. It
 * does not count if the run's owner has let a later wait begin without it.
 */
const struct step *cell_jobs_history_missed(const struct history *history,
					    enum step_kind kind);

/* Whether the same call may succeed later. A step stores every other error as its result. */
bool cell_jobs_is_transient(int code);
