/* Which tables move together, and how they are declared in their new mode. Pure. */
#pragma once

#include <cell/internal/table/mode.h>
#include <cell/error.h>
#include <move.cell.h>

struct plan_table {
	const struct table_table *declaration; /* in the source */
	uint64_t rows;
	const struct move_order *desired; /* its key, regions and merges; NULL = none */
	bool is_loose;                    /* DESIRED may name columns that the table lacks */
	struct table_table after;         /* from plan_declare(), as are the notes */
	const char **notes;
	size_t n_notes;
};

/*
 * Move the table at INDEX, and all that references tie to it, to the front of the N TABLES.
 * Parents come before their children. Returns how many they are.
 */
size_t plan_group(struct plan_table *tables, size_t n, size_t index);

/*
 * Declare the N tables of GROUP in MODE, without the rules that it cannot keep. All is in
 * ARENA. Returns 0, -ENOMEM, or CELL_INVALID_ARGUMENT if a desired key or merge is invalid.
 */
int plan_declare(struct plan_table *group, size_t n, enum table_mode mode,
		 struct cell_arena *arena, struct cell_error *err);

/* The order that moves a table to the mode of DECLARATION, in ARENA. NULL without memory. */
struct move_order *plan_order_for(const struct table_table *declaration,
				  struct cell_arena *arena);

/* The name of the home column, or "". */
const char *plan_home_name(const struct table_table *declaration);
