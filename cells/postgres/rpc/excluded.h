/*
 * The SELECT of an exec has `excluded` as a subquery, whose columns lack the digits and the
 * lengths of the table's. A struct need not declare those, so the build cannot add them.
 * Pure.
 */
#pragma once

struct cell_arena;
struct driver_commit;

/*
 * TEXT, where each use of such a column has the value that the table would store. COMMIT has
 * the table. Any other query stays as it is. In ARENA; NULL without memory.
 */
const char *excluded_cast(const char *text, const struct driver_commit *commit,
			  struct cell_arena *arena);
