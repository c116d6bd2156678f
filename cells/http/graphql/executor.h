/*
 * The door's connections to the cell `graphql`, and the schemas that it loads there. That
 * cell starts when it is needed, and keeps nothing. So any call may find it without the
 * schema.
 */
#pragma once

#include "graph.h"

#include <cell/internal/manifest.h>

struct door;

#define EXECUTOR_LOAD    (&graphql_methods[0])
#define EXECUTOR_EXECUTE (&graphql_methods[1])

/* Together they carry a stream for each task that the door can have. */
#define EXECUTOR_LANES 8

/* One connection, and so one instance. */
struct executor_lane {
	struct cell_ref ref;
	unsigned n_users;
};

struct executor {
	struct executor_lane lanes[2][EXECUTOR_LANES]; /* to its first and second name */
	unsigned name;                                 /* the one that has answered last */
	char places[2][2 * (CELL_NAME_MAX + 1)];       /* those names, with our node */
	struct cell_error outage; /* why its last use failed, if it did */
	struct cell_error fault;  /* the last wrong answer, of it or of a resolver */
	uint64_t fault_until_ms;  /* health shows that until then */
	size_t held_bytes;        /* by all operations: see calls_charge() */
	struct cell_event wake;   /* the table has changed, or an outage has begun */
};

/* Start the task that gets a verdict for each graph, and finds the end of an outage. */
int executor_start(struct door *door, struct cell_call *call);

/* Returns 0, or what is wrong with the door's GraphQL. Never waits. */
int executor_check(const struct door *door, struct cell_error *err);

/* Log TEXT as EVENT, and let health show it for a minute, with ADVICE behind it. */
void executor_report(struct executor *executor, const char *event, const char *text,
		     const char *advice);

/*
 * Run FN with a lane, and return its result. That is 0, CELL_RESOURCE_EXHAUSTED or -ENOMEM
 * for a lack of memory, or else the cause of an outage.
 *
 * After CELL_FAILED_PRECONDITION or CELL_UNIMPLEMENTED, FN runs again with the cell's other
 * name. A user's cell may have the first one, or a process of an older release.
 */
typedef int executor_user(struct cell_call *call, struct executor_lane *lane, void *userdata);
int executor_use(struct executor *executor, struct cell_call *call, executor_user *fn,
		 void *userdata);

/* As cell_stream_open(). The cell gets no trace, so spans are only those of the resolvers. */
struct cell_stream *executor_open(struct cell_call *call, struct executor_lane *lane,
				  const struct cell_method *method);

/*
 * The next three load GRAPH, and wait. The caller holds its table. They return 0 if GRAPH has
 * its verdict now, which may be a fault; or else a status.
 */

/* On LANE. Many may miss the graph at once, so it does nothing if N_LOADS is out of date. */
int executor_reload(struct door *door, struct cell_call *call, struct executor_lane *lane,
		    struct graph *graph, uint64_t n_loads);

/* Does nothing if GRAPH has a verdict, or a fault of its own. */
int executor_judge(struct door *door, struct cell_call *call, struct graph *graph);

/* *RET_SDL lives in CALL. */
int executor_describe(struct door *door, struct cell_call *call, struct graph *graph,
		      const char **ret_sdl);
