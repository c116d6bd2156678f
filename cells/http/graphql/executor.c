#include "executor.h"

#include "../door.h"

#include <assert.h>
#include <cell/cell.h>
#include <cell/defaults.h>
#include <cell/extend.h>
#include <cell/internal/clock.h>
#include <cell/internal/facts.h>
#include <cell/log.h>
#include <stdio.h>

static const char *const names[] = { "graphql", "graphql" SECOND_NAME_SUFFIX };

/* Half of what a connection allows, since the other side hears of an end a little later. */
#define LANE_USERS_MAX (CELL_CALLS_MAX / 2)
static_assert(EXECUTOR_LANES * LANE_USERS_MAX >= CELL_WAITING_HANDLERS_MAX, "too few lanes");

#define LOAD_MS        10000
#define RETRY_MS       2000
#define FAULT_SHOWN_MS 60000
#define TRACE_BYTES    25

/* ---- health ---- */

static void cause_log(const char *event, const char *text)
{
	char quoted[2 * CELL_ERROR_TEXT_MAX];

	cell_log(CELL_LOG_WARN, "graphql", event, "reason=\"%s\"",
		 cell_log_quote(quoted, sizeof quoted, text));
}

void executor_report(struct executor *executor, const char *event, const char *text,
		     const char *advice)
{
	cause_log(event, text);
	(void)cell_fail(&executor->fault, CELL_INTERNAL, "%s; %s", text, advice);
	executor->fault_until_ms = clock_ms(CLOCK_MONOTONIC) + FAULT_SHOWN_MS;
}

int executor_check(const struct door *door, struct cell_error *err)
{
	const struct executor *executor = &door->executor;
	int r = graphs_check(door->table, err);

	if (r < 0)
		return r;
	if (executor->outage.code && door->table->graphs)
		return cell_fail(err, CELL_UNAVAILABLE, GRAPHQL_PATH " is not served: %s",
				 executor->outage.text);
	if (clock_ms(CLOCK_MONOTONIC) < executor->fault_until_ms)
		return cell_fail(err, CELL_INTERNAL, "%s", executor->fault.text);
	return 0;
}

/* A use has ended with R. */
static void outage_note(struct executor *executor, struct cell_call *call, int r)
{
	if (r == 0) {
		executor->outage.code = 0;
		return;
	}
	if (r == CELL_RESOURCE_EXHAUSTED || r == -ENOMEM || cell_call_is_cancelled(call))
		return;
	if (!executor->outage.code)
		cause_log("executor_failed", cell_error(call)->text);
	(void)cell_fail(&executor->outage, r, "%s", cell_error(call)->text);
	cell_event_set(&executor->wake);
}

/* ---- lanes ---- */

/* The first lane takes all it can, so that one wake-up serves many operations. */
static int lane_use(struct executor *executor, unsigned name, struct cell_call *call,
		    executor_user *fn, void *userdata)
{
	struct executor_lane *lanes = executor->lanes[name], *lane;
	unsigned i = 0;
	int r;

	while (i + 1 < EXECUTOR_LANES && lanes[i].n_users >= LANE_USERS_MAX)
		i++;
	lane = &lanes[i];
	if (!lane->ref.cell) {
		lane->ref.cell = executor->places[name];
		ref_set_shipped_lane(call, &lane->ref, i);
	}
	lane->n_users++;
	r = fn(call, lane, userdata);
	lane->n_users--;
	return r;
}

static bool is_other_program(int r)
{
	return r == CELL_FAILED_PRECONDITION || r == CELL_UNIMPLEMENTED;
}

/* Another program has the cell's NAME, as the call's error says. */
static int other_name_use(struct executor *executor, unsigned name, struct cell_call *call,
			  executor_user *fn, void *userdata)
{
	const struct cell_error first = *cell_error(call);
	int r = lane_use(executor, !name, call, fn, userdata);

	if (r == 0)
		executor->name = !name;
	/* An older cellcore knows no second name. */
	if (r != CELL_NOT_FOUND)
		return r;
	if (first.code == CELL_UNIMPLEMENTED)
		return cell_refuse(
			call, first.code,
			"the cell graphql is of an older release; run `cell retire graphql`");
	return cell_refuse(call, first.code, "%s; or run `cell upgrade`", first.text);
}

int executor_use(struct executor *executor, struct cell_call *call, executor_user *fn,
		 void *userdata)
{
	const unsigned name = executor->name;
	int r = lane_use(executor, name, call, fn, userdata);

	if (is_other_program(r))
		r = other_name_use(executor, name, call, fn, userdata);
	outage_note(executor, call, r);
	return r;
}

struct cell_stream *executor_open(struct cell_call *call, struct executor_lane *lane,
				  const struct cell_method *method)
{
	struct cell_stream *stream;
	uint8_t trace[TRACE_BYTES];

	if (!cell_call_trace(call))
		return cell_stream_open(call, &lane->ref, method, NULL);
	memcpy(trace, cell_call_trace(call), sizeof trace);
	cell_call_set_trace(call, NULL);
	stream = cell_stream_open(call, &lane->ref, method, NULL);
	cell_call_set_trace(call, trace);
	return stream;
}

/* ---- loading ---- */

struct loading {
	const struct door *door;
	struct graph *graph;
	const char **ret_sdl; /* or NULL */
};

static int graph_load(struct cell_call *call, struct executor_lane *lane, void *userdata)
{
	const struct loading *loading = userdata;
	struct graph *graph = loading->graph;
	struct graphql_heading heading = { .graph = graph->id,
					   .n_graph = sizeof graph->id,
					   .parts = (uint32_t)graph->n_parts,
					   .wants_sdl = loading->ret_sdl };
	struct cell_stream *stream =
		executor_open(cell_within_ms(call, LOAD_MS), lane, EXECUTOR_LOAD);
	struct graphql_verdict verdict;
	int r = 0;

	for (const struct graph *it = loading->door->table->graphs; it; it = it->next)
		heading.in_use++;
	for (size_t i = 0; r == 0 && i < graph->n_parts; i++) {
		struct graphql_graph_part part = graph->parts[i];

		if (i == 0)
			part.heading = &heading;
		r = cell_stream_send(stream, &part);
	}
	r = cell_stream_end(stream, &verdict) ?: r;
	if (r < 0)
		return r;
	graph_take_verdict(graph, &verdict);
	graph->n_loads++;
	if (loading->ret_sdl)
		*loading->ret_sdl = verdict.sdl;
	return 0;
}

/* Take GRAPH's lock. */
static int loading_begin(struct graph *graph, struct cell_call *call)
{
	if (task_lock_take(&graph->loading, cell_within_ms(call, LOAD_MS)) == 0)
		return 0;
	return cell_refuse(call, CELL_UNAVAILABLE,
			   "the cell graphql does not load the schema");
}

int executor_reload(struct door *door, struct cell_call *call, struct executor_lane *lane,
		    struct graph *graph, uint64_t n_loads)
{
	int r = loading_begin(graph, call);

	if (r < 0)
		return r;
	if (graph->n_loads == n_loads)
		r = graph_load(call, lane, &(struct loading){ .door = door, .graph = graph });
	task_lock_release(&graph->loading);
	return r;
}

/* The status of the cell must not pass for a verdict on the caller's routes. */
static int load(struct door *door, struct cell_call *call, struct graph *graph,
		const char **ret_sdl)
{
	struct loading loading = { .door = door, .graph = graph, .ret_sdl = ret_sdl };

	if (executor_use(&door->executor, call, graph_load, &loading) == 0)
		return 0;
	return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE, "checking the resolvers");
}

int executor_judge(struct door *door, struct cell_call *call, struct graph *graph)
{
	int r;

	if (graph->verdict.is_known || graph->fault.code)
		return 0;
	/* All requests that reach a new door want the verdict at once. */
	r = loading_begin(graph, call);
	if (r < 0)
		return r;
	if (!graph->verdict.is_known)
		r = load(door, call, graph, NULL);
	task_lock_release(&graph->loading);
	return r;
}

int executor_describe(struct door *door, struct cell_call *call, struct graph *graph,
		      const char **ret_sdl)
{
	return graph->fault.code ? 0 : load(door, call, graph, ret_sdl);
}

/* ---- the task ---- */

static int table_judge(struct door *door, struct cell_call *call)
{
	struct route_table *table = door->table;
	int r = 0;

	table->n_refs++;
	for (struct graph *graph = table->graphs; r == 0 && graph; graph = graph->next) {
		if (door->executor.outage.code && !graph->fault.code)
			r = load(door, call, graph, NULL);
		else
			r = executor_judge(door, call, graph);
	}
	route_table_unref(table);
	return r;
}

static void judge_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct door *door = userdata;
	int r = 0;

	cell_idle_begin(call);
	while (r == 0) {
		if (table_judge(door, call) < 0)
			r = cell_sleep_ms(call, RETRY_MS);
		else
			r = cell_event_wait(call, &door->executor.wake);
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
}

int executor_start(struct door *door, struct cell_call *call)
{
	/* Without the node, a call for a disabled cell would go to another node. */
	for (unsigned i = 0; i < 2; i++)
		(void)snprintf(door->executor.places[i], sizeof door->executor.places[i],
			       "%s@%s", names[i], door->node);
	return cell_spawn_task(call, judge_task, door);
}
