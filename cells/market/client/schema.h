/* Describes the messages of the buyer, so that a seller can compare them with its own. */
#pragma once

#include <cell/cell.h>

/* A FileDescriptorSet with both messages of METHOD, in ARENA. False without memory. */
bool cell_market_schema(const struct cell_method *method, struct cell_arena *arena,
			struct cell_bytes *ret_set);
