/*
 * A query must see each table as its program declares it: with the names and columns of that
 * version, decrypted, and without expired rows. So a WITH clause shadows each table. SQLite
 * flattens that, and still uses the indexes. Pure.
 */
#pragma once

#include <cell/internal/driver/view.h>
#include <cell/internal/table/token.h>

/* (view, column, value, the row's key…), by index: the plain value. */
#define SHADOW_UNSEAL "_cell_unseal"
/* A parameter: microseconds since 1970. */
#define SHADOW_NOW ":_cell_now"

/* TEXT with such a clause for N VIEWS, in ARENA. NULL without memory. */
const char *shadow_tables(const char *text, struct driver_view *const *views, size_t n,
			  struct cell_arena *arena);

/*
 * Whether a statement may do more with numbers than compare them. SQLite would take a NaN or
 * a large uint64 for 0 there. So such a statement calls SHADOW_REFUSE(column) when it meets
 * one.
 */
bool shadow_computes(const struct sql_token *tokens);
#define SHADOW_REFUSE  "_cell_refuse"
#define SHADOW_REFUSAL "'%s' is NaN or above 2^63 - 1, and SQL cannot compute with that"
