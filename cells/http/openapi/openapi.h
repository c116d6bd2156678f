/* The OpenAPI 3.1 document of routes. It follows their plans, as serving does. Pure. */
#pragma once

#include "../route/route.h"

/*
 * Describe TABLE's routes, or only those of CELL if that is not "". Static files and gRPC are
 * left out. *RET_TEXT is JSON in ARENA. Returns 0; CELL_NOT_FOUND if there is no such route;
 * -ENOMEM.
 */
int openapi_write(const char **ret_text, const struct route_table *table, const char *cell,
		  struct cell_arena *arena, struct cell_error *err);
