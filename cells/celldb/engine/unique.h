/*
 * What rows that change may not share with others: places in unique indexes, and what prepared
 * transactions hold.
 */
#pragma once

#include "draft.h"

/*
 * Look through the changed rows of DRAFT, once all of them are known: rows may swap what is
 * unique. Returns 0, CELL_ALREADY_EXISTS naming row and columns, or CELL_ABORTED.
 */
int unique_check(struct draft *draft, struct cell_error *err);

/* Bring the rows that have ROW's unique values into DRAFT, which deletes the expired ones. */
int unique_meet_holders(struct draft *draft, const struct draft_row *row,
			struct cell_error *err);
