/* The steps of steps.h that add a home, or forget one. Pure, but for the store. */
#pragma once

#include "../engine/engine.h"

#include <shard.cell.h>

static inline bool change_adds_home(const struct shard_change *change)
{
	return change->add_home && *change->add_home;
}

static inline bool change_is_of_homes(const struct shard_change *change)
{
	return change_adds_home(change) || (change->forget_home && *change->forget_home);
}

/* Replace the shard's tables with those of STEP. CELL_FAILED_PRECONDITION: it has rows. */
int home_steps_seed(struct engine *engine, const struct shard_step *step,
		    struct cell_arena *arena, struct cell_error *err);

/* Give STATE the homes that it has after CHANGE. They live in ARENA. */
int home_steps_apply(struct engine *engine, const struct shard_change *change,
		     struct shard_state *state, struct cell_arena *arena,
		     struct cell_error *err);

/* CELL_FAILED_PRECONDITION if a table of the shard has rows. */
int home_steps_check_empty(struct engine *engine, struct cell_error *err);

/* The entry of REGION in STATE, or NULL. */
const struct shard_home_backup *home_steps_backup(const struct shard_state *state,
						  const char *region);
/* Take the step SAVED or RESTORED. The new entries of STATE live in ARENA. */
int home_steps_note(const struct shard_step *step, struct shard_state *state,
		    struct cell_arena *arena, struct cell_error *err);
