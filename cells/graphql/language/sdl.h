/* A schema as text, in GraphQL's schema definition language. Pure. */
#pragma once

#include "schema.h"

/* The text of a finished SCHEMA, without the built-in parts. NULL without memory. */
const char *gql_sdl_print(struct cell_arena *arena, const struct gql_schema *schema);
