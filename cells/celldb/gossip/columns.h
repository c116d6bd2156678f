/*
 * Between the state of a row and its values by one declaration. Pure. Computed columns have
 * no stamps: each node computes them.
 */
#pragma once

#include "../engine/draft.h"
#include "stamps.h"

/* A put, by the writer of this table. */
struct put {
	const struct value *before; /* the row that the call read; NULL: it is an insert */
	const struct value *after;
	uint64_t writer, place, time;
};

/* Stamp the columns that PUT changed. Returns 0 or -ENOMEM. */
int columns_stamp(const struct schema *schema, struct spread_row *row, const struct put *put,
		  struct cell_arena *arena);

/*
 * Give a column without a stamp its value in SHOWN, or if that is NULL its default. Such a
 * stamp loses to every write. Returns 0 or -ENOMEM.
 */
int columns_fill(const struct schema *schema, struct spread_row *row,
		 const struct value *shown, const struct draft_moment *moment,
		 struct cell_arena *arena);

/* From columns_show(): a value does not fit the declaration, or a check fails. */
#define COLUMNS_UNFIT 1

/*
 * The VALUES that programs see of ROW, which is not deleted. They point into it or ARENA.
 * A sum beyond its type shows the nearest number. Another value that does not fit shows the
 * column's default, or zero. Returns 0, COLUMNS_UNFIT or -ENOMEM.
 */
int columns_show(const struct schema *schema, const struct spread_row *row,
		 struct value *values, struct cell_arena *arena);

/* 1 if the value of STAMP fits the type of COLUMN. Else 0, or -ENOMEM. */
int columns_can_show(const struct schema_column *column, const struct spread_stamp *stamp,
		     struct cell_arena *arena);

/* Whether THEIRS numbers and merges its columns as SCHEMA does. Else
 * CELL_FAILED_PRECONDITION. */
int columns_agree(const struct schema *schema, const struct table_table *theirs,
		  struct cell_error *err);
