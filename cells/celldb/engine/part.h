/*
 * This database's part of a commit that is fenced, or that spans several databases. See
 * proto/split.proto.
 */
#pragma once

#include "engine.h"

#include <split.cell.h>

/* What *out points to lives in ARENA. Refuses as engine_commit() does. */
int engine_part(struct engine *engine, const struct catalog_peer *peer,
		const struct split_part *in, struct split_promise *out,
		struct cell_arena *arena, struct cell_error *err);

/*
 * Keep each token that is newer than this database's. CELL_ABORTED if a prepared transaction
 * stands on an older one; the others are kept even then.
 */
int engine_fence(struct engine *engine, const struct split_tokens *in,
		 struct cell_error *err);
