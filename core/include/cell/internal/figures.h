/* For a cell whose work does not come as calls: count it as the calls of a method. */
#pragma once

#include <cell/call.h>

struct method_stats;

/* Those of METHOD, which is served. Ops.Stats and `cell top` show them. */
struct method_stats *figures_of(struct cell_call *call, const struct cell_method *method);

/* Returns the time, for figures_end(). */
uint64_t figures_begin(struct method_stats *stats);
/* STATUS is 0 or negative. */
void figures_end(struct method_stats *stats, uint64_t began_ns, int status);
