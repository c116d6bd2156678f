/*
 * The names of `until`, while a program compiles. "TABLE:{key}" is a row, and "TABLE:*" a
 * table. A plain word is the table of that name if the linked program has one. All else is a
 * tag. Only rows are checked here; cellc checks tables and plain words.
 *
 * The functions return 0, -ENOMEM, or CELL_INVALID_ARGUMENT after a refusal.
 */
#pragma once

#include <cell/kit.h>

/* Check the form of UNTIL, and take the spaces out of its format. */
int until_check(struct cell_macro_work *work, const struct macro_attribute *mine,
		struct cell_pattern *until);
/* The same for the one name of cache::invalidate. */
int until_check_tag(struct cell_macro_work *work, const struct macro_attribute *mine,
		    const struct cell_pattern *tag);

/* Plan the questions to the databases. */
int until_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
	       const struct cell_pattern *until);
/* Ask them, and check each row's key. */
int until_resolve(struct cell_macro_work *work, const struct macro_attribute *mine,
		  const struct cell_pattern *until);
