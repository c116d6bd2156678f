/*
 * References between rows: nothing refers to what is not there.
 */
#pragma once

#include "draft.h"

/*
 * Delete or clear the rows that refer to rows which DRAFT takes away. Both functions return 0,
 * CELL_FAILED_PRECONDITION, or CELL_ABORTED for what is not decided.
 */
int reference_cascade(struct draft *draft, const struct draft_moment *moment,
		      struct cell_error *err);
/* After that: each reference must have its target. The error names both rows. */
int reference_check(struct draft *draft, const struct draft_moment *moment, struct cell_error *err);
