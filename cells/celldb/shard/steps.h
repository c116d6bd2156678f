/*
 * What one shard does in a migration of all of them; migrate.c says in which order. Pure, but
 * for the store.
 */
#pragma once

#include "../engine/engine.h"
#include "place.h"

#include <shard.cell.h>

/* *ret lives in ARENA. A shard that has stored none has the zeroed one. */
int steps_state(const struct view *view, struct shard_state *ret, struct cell_arena *arena,
		struct cell_error *err);

/* The shards that STATE, of shard 0, names. Fails if this release cannot use so many. */
int steps_map(const struct shard_state *state, struct shard_map *ret, struct cell_error *err);

/*
 * Take STEP in a transaction of its own, which must be undone after an error. *out, the state
 * afterwards, lives in ARENA.
 */
int steps_take(struct engine *engine, const struct shard_step *step, struct shard_state *out,
	       struct cell_arena *arena, struct cell_error *err);

/*
 * What CHANGE would mean for the shards, by the tables of one. *out lives in ARENA.
 * CELL_FAILED_PRECONDITION: tables would then name different regions.
 */
int steps_plan(const struct view *view, const struct shard_change *change,
	       struct shard_plan *out, struct cell_arena *arena, struct cell_error *err);
