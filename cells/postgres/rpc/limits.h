/*
 * The owner of a table may give a column fewer digits or a shorter length at any time. No
 * statement fails after that, and the server rounds what a view lets through. So a commit
 * asks for the types of such columns. Its statement also locks the table against the next
 * change.
 */
#pragma once

#include "../postgres.h"

/* Whether VIEW has a column whose type can have such a limit. */
bool limits_matter(const struct driver_view *view);
/* A statement without rows that describes those columns. NULL without memory. */
const char *limits_text(const struct driver_view *view, struct cell_arena *arena);
/* CELL_ABORTED unless its RESULT agrees with VIEW. */
int limits_check(struct cell_call *call, const struct driver_view *view,
		 const struct pg_result *result);
