/*
 * The state of a row of a custom table: a dotted version vector. Pure.
 *
 * A version is the stamps of one put. They share its dot: the writer and the time. Its head
 * is a stamp of column 0. Its `low` is the author. Its `high` is the time of the first
 * version that it descends from, or 0 for its own. The vector is one more stamp for each
 * writer, with the time of its last put or delete. A version that the vector covers, and that
 * the state lacks, was replaced or deleted. So such a row has no marks.
 */
#pragma once

#include "stamps.h"

#include <cell/internal/table/mode.h>

/* Stamp.merge of an entry of the vector. */
#define VERSIONS_VECTOR (MERGE_VERSIONS + 1)

static inline bool version_is_head(const struct spread_stamp *stamp)
{
	return stamp->column == 0 && stamp->merge == MERGE_VERSIONS;
}

/* Whether STAMP is a part of the version with the dot of HEAD. */
static inline bool version_has(const struct spread_stamp *head,
			       const struct spread_stamp *stamp)
{
	return stamp->merge == MERGE_VERSIONS && stamp->writer == head->writer &&
	       stamp->time == head->time;
}

/* Whether ROW, from another node, is such a state. Else CELL_INVALID_ARGUMENT. */
int versions_check(const struct spread_row *row, struct cell_error *err);

/* These return 0 or -ENOMEM. */

/* The heads of ROW, oldest first. */
int versions_list(const struct spread_row *row, struct cell_arena *arena,
		  struct spread_stamp **ret, size_t *ret_n);
/* Merge OTHER into ROW. */
int versions_merge(struct spread_row *row, const struct spread_row *other,
		   struct cell_arena *arena);
/* Remove the version HEAD from ROW. */
int versions_remove(struct spread_row *row, const struct spread_stamp *head,
		    struct cell_arena *arena);
/* Enter a write in the vector. DOT has its writer, time and place. */
int versions_advance(struct spread_row *row, const struct spread_stamp *dot,
		     struct cell_arena *arena);
/* The same, and add the stamps of COLUMNS as its version. DOT becomes its head. */
int versions_add(struct spread_row *row, const struct spread_stamp *dot,
		 const struct spread_row *columns, struct cell_arena *arena);
/* The stamps of the version HEAD, as a row of a plain gossip table has them. */
int versions_columns(const struct spread_row *row, const struct spread_stamp *head,
		     struct cell_arena *arena, struct spread_row *ret);
