/* Maps of a persistent state that have a row for each entry: db::entries in db-macros(7). */
#pragma once

#include <cell/linked.h>
#include <cell/table.h>

#ifdef __cplusplus
extern "C" {
#endif

/* --- what generated code calls --- */

/* One more of enum cell_linked_kind. */
enum { CELL_LINKED_ENTRIES = 13 };

struct cell_entries_steps;
extern const struct cell_entries_steps cell_entries_steps;

struct cell_linked_entries {
	struct cell_linked linked;
	const char *service;
	const struct cell_table *table; /* a row is the struct of an entry */
	/*
	 * An index into the columns of the state's table. That column is a bool: whether
	 * there are entries. Its offsets are those of the map's pointer and count.
	 */
	unsigned column;
	/* So a libcell that would skip this record does not load with the program. */
	const struct cell_entries_steps *steps;
};

#ifdef __cplusplus
}
#endif
