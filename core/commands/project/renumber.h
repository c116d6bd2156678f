/* cell build --field, --column and --enumerator: mend the numbers of a lock. See
 * cell-lock(5). */
#pragma once

#include "app_build.h"

struct renumber_options {
	struct opts_list fields, columns, enumerators;
};

/* What one --field or --column says. */
struct renumbering {
	const char *word; /* "field" or "column" */
	const char *cell, *tag;
	const char *file;          /* that has the struct; NULL if only one does */
	const char *store, *table; /* of columns */
	struct renumbered {
		const char *name;
		uint32_t number;
		bool is_last; /* no later entry has this name */
	} *entries;
	size_t n_entries;
};

/* ---- renumber.c ---- */

/*
 * Apply the options O to the locks of APP. If that has no cells, they are those of the
 * current folder's project. Returns as step_run() or command_usage().
 */
int renumber(struct command *command, const struct app *app, const struct renumber_options *o,
	     int *ret_status);

/* ---- renumber_table.c ---- */

/*
 * Drop each column that contradicts WANTED from this node's table, which is in the engine of
 * the namespace NS. The next build adds it again. Waits. Returns 0, or an error in COMMAND.
 */
int renumber_table(struct command *command, const struct renumbering *wanted, const char *ns,
		   struct cell_arena *arena);
