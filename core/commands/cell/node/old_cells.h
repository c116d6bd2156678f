/* The shipped cells that run in a release which does harm; see `needs` in cell-facts(5). */
#pragma once

#include <cell/internal/command.h>

/* Print that CELL on NODE is old, or with --json add it to the array WARNINGS. */
void old_cell_warn(struct command *command, const char *node, const char *cell,
		   const char *reason, json_t *warnings);

struct ops_comparison;
/* The same for the warnings in FOUND about the engine or the store CELL. "" means all. */
void table_warnings_show(struct command *command, const struct ops_comparison *found,
			 const char *node, const char *cell, json_t *warnings);

/* The same for each such cell of NODE; NULL is this one. CELL is one name, or "". */
void old_cells_warn(struct command *command, const char *node, const char *cell,
		    json_t *unchecked, json_t *warnings);
