/*
 * A query must see each table as its program declares it: with the names and columns of that
 * version, decrypted, and without expired rows. So a WITH clause shadows each table. SQLite
 * flattens that, and still uses the indexes. Pure.
 */
#pragma once

#include <cell/internal/driver/view.h>

/* (view, column, value, the row's key…), by index: the plain value. */
#define SHADOW_UNSEAL "_cell_unseal"
/* A parameter: microseconds since 1970. */
#define SHADOW_NOW ":_cell_now"

/* TEXT with such a clause for N VIEWS, in ARENA. NULL without memory. */
const char *shadow_tables(const char *text, struct driver_view *const *views, size_t n,
			  struct cell_arena *arena);
