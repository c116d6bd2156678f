/*
 * What the files of the engine share.
 */
#pragma once

#include "engine.h"

/* What defaults are made of now. */
struct draft_moment engine_moment(const struct engine *engine);

/* Write DRAFT as the next version. After an error the whole transaction has to go. */
int engine_write(struct engine *engine, struct draft *draft, struct cell_error *err);

/* Keep OUT, the answer to the commit with ID that was just written. SEALS: see reply.h. */
int engine_answer(struct engine *engine, const uint8_t id[static LAYOUT_ID], bool seals,
		  const struct table_committed *out, struct cell_arena *arena,
		  struct cell_error *err);

/* What a part of a split commit promises beside its rows; see struct record_prepared. */
struct promise {
	const uint8_t *id;
	uint64_t lease;
	uint32_t timeout_ms;
	size_t n_holds;
	const struct layout_key *holds; /* nobody may change them until the decision */
};

/* engine_prepare() with such a PROMISE. */
int engine_promise(struct engine *engine, const struct catalog_peer *peer,
		   const struct table_prepare_request *in, const struct promise *promise,
		   struct table_prepared *out, struct cell_arena *arena,
		   struct cell_error *err);
