/*
 * A table that a release moves to another cell. Pure.
 *
 * The table gets its new store at once. Until the move ends, it has the entry below and its
 * former path. The former cell uses it meanwhile, by the declarations that it had there.
 */
#pragma once

#include <cell/internal/table/former.h>
#include <cell/internal/table/rename.h>

/* An entry of `dropped`. */
#define MOVING_ENTRY "still moving"

/* The refusal of a start, if lineage_was_moved(). */
#define MOVED_TEXT                                                                           \
	"table %s/%s has moved to %s/%s; only a deploy moves it back; `cell build -- program` builds without a start"

static inline bool table_is_moving(const struct table_table *table)
{
	return strings_have(table->dropped, table->n_dropped, MOVING_ENTRY);
}

static inline bool table_is_moving_from(const struct table_table *table, const char *store)
{
	const char *rest = text_after(former_path(table), store);

	return rest && *rest == '/' && table_is_moving(table);
}

/* Whether a release has ever moved the table. A deploy can then move it back. */
static inline bool lineage_was_moved(const struct lineage *lineage)
{
	for (size_t i = 0; i < lineage->n; i++)
		if (table_is_moving(&lineage->versions[i]))
			return true;
	return false;
}
