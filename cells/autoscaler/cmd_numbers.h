/* The numbers of fields and columns in a deploy. See cell-lock(5). */
#pragma once

#include "cmd_changes.h"
#include "cmd_check.h"
#include "numbers.h"

/* ---- cmd_numbers.c: reading them ---- */

/* Add those of the messages and tables of VERSION to ALL. Blocks. */
int numbers_read(struct command *command, const struct version *version,
		 struct numberings *all);

/*
 * Add the columns that the tables of VERSION have now, as NODE sees them; "" is this node.
 * A database that does not answer adds nothing: check_tables() warns of it. Blocks.
 */
void numbers_read_live(struct command *command, const struct version *version,
		       const char *node, struct numberings *all);

/* ---- cmd_check_numbers.c ---- */

/*
 * Add the numbers of the N CELLS to the record of CHANGES. Refuse a version that gives a
 * number to another member than before, unless O accepts that.
 */
int check_numbers(struct changes *changes, const struct options *o,
		  const struct changed_cell *cells, size_t n);
