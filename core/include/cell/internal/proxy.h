/* For a cell that makes calls for many clients, whose own requests are no calls. */
#pragma once

#include <cell/call.h>

/* References to one cell share a connection only if they have the same LANE. It is 0 at
 * first. */
void ref_set_lane(struct cell_call *call, struct cell_ref *ref, unsigned lane);
/* The same for methods with CELL_METHOD_SHIPPED, which must not reach a user's cell. */
void ref_set_shipped_lane(struct cell_call *call, struct cell_ref *ref, unsigned lane);

/* The figures of METHOD, which is served, to count other work in. `cell top` shows them. */
struct method_stats;
struct method_stats *figures_of(struct cell_call *call, const struct cell_method *method);

/* Returns the time, for figures_end(). */
uint64_t figures_begin(struct method_stats *stats);
/* STATUS is 0 or negative. */
void figures_end(struct method_stats *stats, uint64_t began_ns, int status);

/* A route of the front door, and where its requests are counted. */
struct route_tally {
	const char *cell, *verb, *path;
	struct route_figures *figures; /* NULL at first; then the runtime's */
};

/* The time, as figures_begin() returns it. */
uint64_t figures_now(void);

/* Count a request that began at BEGAN_NS of figures_begin(), and got HTTP_STATUS. */
void figures_count_route(struct cell_call *call, struct route_tally *route, uint64_t began_ns,
			 unsigned http_status);
