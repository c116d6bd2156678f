/* Finds crash loops. Health misses them: a cell is ready again before a round looks. Pure. */
#pragma once

#include "observation.h"

#include <cell/internal/alert.h>

/* A crash belongs to the loop of the last one, unless so many rounds had none. */
#define ROUNDS_TO_CALM (5 * ALERT_PAUSES)
/* A loop has crashes in so many rounds. One cause may end many instances at once. */
#define CRASHES_TO_LOOP 3

/* How often a node has restarted one of its cells. */
struct restarts {
	const char *cell, *node;
	uint32_t count;
	bool is_deployed;
};

/*
 * Compare the N RESTARTS of this round with LEDGER, and add each crash loop to SEEN.
 * LEDGER then points into RESTARTS and ARENA. Returns 0 or -ENOMEM.
 */
int crashes_step(struct alert_ledger *ledger, const struct restarts *restarts, size_t n,
		 struct observation *seen, struct cell_arena *arena);
