/*
 * A table that a release moves to another cell. Pure.
 *
 * The table gets its new store at once. Until the move ends, it has the entry below and its
 * former path. The former cell uses it meanwhile, by the declarations that it had there.
 */
#pragma once

#include <cell/internal/table/former.h>

/* An entry of `dropped`. */
#define MOVING_ENTRY "still moving"

static inline bool table_is_moving(const struct table_table *table)
{
	return strings_have(table->dropped, table->n_dropped, MOVING_ENTRY);
}

static inline bool table_is_moving_from(const struct table_table *table, const char *store)
{
	const char *rest = text_after(former_path(table), store);

	return rest && *rest == '/' && table_is_moving(table);
}
