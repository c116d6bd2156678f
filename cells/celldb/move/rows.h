/* The rows of one table, from one location to another. */
#pragma once

#include "location.h"

/* Give each item of the table's rows in FROM to SINK, part by part. */
int rows_scan(const struct location *from, const struct table_table *declaration,
	      struct sink *sink);

/* Write all rows into TO, where only the move may use the table, and check their number. */
int rows_copy(const struct location *from, const struct location *to,
	      const struct plan_table *table);

/* What rows_add() has found. */
struct rows_tally {
	uint64_t added;
	uint64_t left;              /* that differ, or that a rule refuses */
	struct cell_error why_left; /* the first one */
};

/* Add the rows with new keys to a table that programs use. THEIRS declares that table. */
int rows_add(const struct location *from, const struct location *to,
	     const struct table_table *ours, const struct table_table *theirs,
	     struct rows_tally *ret);

/*
 * Before rows of the table OURS go into THEIRS: give each of their homes its shards in TO.
 * CELL_FAILED_PRECONDITION: a region has no member, or the rows would leave their regions.
 */
int rows_make_homes(const struct location *from, struct location *to,
		    const struct table_table *ours, const struct table_table *theirs);
