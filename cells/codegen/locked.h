/* Reads the schemas that a project has locked: see cell-lock(5). Needs a gen_run(). */
#pragma once

#include "ops.cell.h"

struct locked_cell {
	const char *name;
	const char *suffix; /* the name of its schema file in exp/cell ends so */
};

/*
 * The cells that the lock TEXT has for cell::remote: at least one. TEXT is changed. PATH is
 * for messages. Returns 0 or CELL_INVALID_ARGUMENT.
 */
int locked_cells_parse(char *text, const char *path, struct locked_cell **ret_cells,
		       size_t *ret_n, struct cell_error *err);

/* The schema file in PACK, the text of .cell/generated, whose name ends in SUFFIX; or NULL.
 */
char *locked_schema_find(const char *pack, const char *suffix);

/* Decode the TEXT of a schema file, partly into ARENA. False if it is damaged. */
bool locked_schema_parse(const char *text, struct cell_arena *arena,
			 struct ops_schema_report *ret_report);
