/* A BSON value in another type. Pure. */
#pragma once

#include <bson/bson.h>
#include <cell/arena.h>

/* VALUE in the type of MODEL, if that can hold it; else VALUE. It may point into ARENA. */
bson_value_t convert_value(const bson_value_t *value, const bson_value_t *model,
			   struct cell_arena *arena);
