/*
 * The owner may add triggers to any table at any time. So a commit asks for those that would
 * change its result, in the trip that has its first writes. TABLE is the index of a view.
 *
 * The functions that take an answer return 0, or an error that ends the attempt. They say in
 * C how the next one must differ.
 */
#pragma once

#include "attempt.h"

/* Whether the commit needs the answer to adopted_effects_sql, even if it keeps its order. */
bool effects_matter(const struct committing *c, size_t table);
int effects_take(struct committing *c, size_t table, const struct pg_result *result);

/*
 * The same for adopted_cascades_sql. The server cascades at once, but the program's later
 * reads have not seen that. So a later update could undo the work of a child's trigger.
 */
bool effects_of_cascades_matter(const struct committing *c, size_t table);
int effects_take_cascades(struct committing *c, const struct pg_result *result);
