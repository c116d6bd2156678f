/*
 * The former name of a renamed table. It is the last entry of `dropped`, as "table NAME". A
 * field of its own would change the size of struct table_table, which released programs know.
 */
#pragma once

#include "table.cell.h"

#include <cell/arena.h>
#include <string.h>

#define FORMER_PREFIX "table "

/*
 * A replicated table has this entry behind all others. A database that knows no modes takes it
 * for a former name, which is not valid. So it refuses the table, and does not keep it locally.
 */
#define FORMER_GUARD FORMER_PREFIX "(replicated tables need a newer celldb)"

/* The entries of `dropped` before the guard. */
static inline size_t former_n_unguarded(const struct table_table *table)
{
	size_t n = table->n_dropped;

	return n - (n && strcmp(table->dropped[n - 1], FORMER_GUARD) == 0);
}

/* "" if TABLE was not renamed. */
static inline const char *former_name(const struct table_table *table)
{
	size_t n = former_n_unguarded(table);
	const char *last = n ? table->dropped[n - 1] : "";

	return strncmp(last, FORMER_PREFIX, strlen(FORMER_PREFIX)) == 0
		       ? last + strlen(FORMER_PREFIX)
		       : "";
}

/* TABLE gets a new list, in ARENA. False: no memory. */
static inline bool former_name_set(struct table_table *table, const char *name,
				   struct cell_arena *arena)
{
	size_t n = former_n_unguarded(table) - (*former_name(table) != '\0');
	bool is_guarded = former_n_unguarded(table) < table->n_dropped;
	const char **list = cell_arena_calloc(arena, n + 2, sizeof *list);

	if (!list || !(list[n] = cell_arena_printf(arena, FORMER_PREFIX "%s", name)))
		return false;
	for (size_t i = 0; i < n; i++)
		list[i] = table->dropped[i];
	list[n + 1] = FORMER_GUARD;
	table->dropped = list;
	table->n_dropped = n + 1 + is_guarded;
	return true;
}
