#include "cmd_join.h"

#include "core.cell.h"
#include "nucleus.cell.h"
#include "span.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/place.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* For another node, which may have to start its telemetry first. */
#define ANSWER_MS 3000

/* ---- asking all nodes --------------------------------------------------------------------
 */

int join_init(struct join *join, struct cell_call *call, const char *only_node)
{
	struct core_node_status status;
	struct nucleus_node_list mesh = { .n_nodes = 0 };
	int err = core_status(call, &status);

	*join = (struct join){ .call = call };
	if (err)
		return err;
	if (!only_node && *status.resolver && *status.gateway &&
	    nucleus_nodes(cell_within_ms(call, ANSWER_MS), &mesh) < 0) {
		join->mesh_error = *cell_error(call);
		mesh.n_nodes = 0;
	}
	join->nodes =
		cell_arena_calloc(cell_arena(call), mesh.n_nodes + 1, sizeof *join->nodes);
	if (!join->nodes)
		return no_memory(cell_error_slot(call), "%zu nodes", mesh.n_nodes);
	join->n_nodes = mesh.n_nodes ?: 1;
	for (size_t i = 0; i < join->n_nodes; i++) {
		struct join_node *node = &join->nodes[i];

		node->name = mesh.n_nodes ? mesh.nodes[i].name : only_node ?: status.node;
		if (strcmp(node->name, status.node) != 0)
			node->cell = place_name(call, &(struct place){ .node = node->name },
						telemetry_ref.cell);
		if (mesh.n_nodes && mesh.nodes[i].state == NUCLEUS_NODE_STATE_DEAD)
			(void)cell_fail(&node->error, CELL_UNAVAILABLE, "the node is dead");
		if (mesh.n_nodes && mesh.nodes[i].state == NUCLEUS_NODE_STATE_LEFT)
			(void)cell_fail(&node->error, CELL_UNAVAILABLE,
					"the node has stopped");
	}
	return 0;
}

void join_deinit(struct join *join)
{
	free(join->list);
	free(join->tree);
	traces_free(join->spans);
}

static void ask_next(struct cell_call *call, void *userdata)
{
	struct join *join = userdata;
	const uint32_t i = join->round.next++;
	struct join_node *node = &join->nodes[i];

	if (node->cell)
		call = cell_to(cell_within_ms(call, ANSWER_MS), node->cell, 0);
	if (!node->error.code && join->round.ask(call, join, i, join->round.query) < 0)
		node->error = *cell_error(call);
	if (--join->round.n_running == 0)
		cell_event_set(&join->round.done);
}

static int ask_all(struct join *join, join_ask_fn *ask, const void *query)
{
	const struct cell_error *first = &join->nodes[0].error;
	int err = 0;

	join->round = (typeof(join->round)){ .ask = ask, .query = query };
	while (!err && join->round.n_running < join->n_nodes) {
		err = cell_spawn_task(join->call, ask_next, join);
		join->round.n_running += !err;
	}
	if (!err)
		err = cell_event_wait(join->call, &join->round.done);
	for (size_t i = 0; !err && i < join->n_nodes; i++)
		if (!join->nodes[i].error.code)
			return 0;
	return err ?: cell_refuse(join->call, first->code, "%s", first->text);
}

/* ---- the list ----------------------------------------------------------------------------
 */

/* Clocks differ between nodes, so a span without a parent counts more than an early one. */
static void joined_add(struct joined *trace, const struct telemetry_trace_summary *part,
		       uint32_t node)
{
	const bool is_earlier = !trace->n_spans || part->start_ns < trace->start_ns;

	if (!trace->n_spans ||
	    (part->has_root == trace->has_root ? is_earlier : part->has_root)) {
		(void)snprintf(trace->name, sizeof trace->name, "%s", part->name);
		(void)snprintf(trace->cell, sizeof trace->cell, "%s", part->cell);
		trace->node = node;
		trace->has_root = part->has_root;
	}
	if (is_earlier)
		trace->start_ns = part->start_ns;
	if (part->start_ns + part->duration_ns > trace->end_ns)
		trace->end_ns = part->start_ns + part->duration_ns;
	trace->n_spans += part->spans;
	trace->n_failed += part->failed;
}

static int ask_list(struct cell_call *call, struct join *join, uint32_t node, const void *in)
{
	const struct telemetry_traces_query *query = in;
	struct telemetry_traces_report report;
	int err = telemetry_traces(call, query, &report);

	for (size_t i = 0; !err && i < report.n_traces; i++) {
		const struct telemetry_trace_summary *part = &report.traces[i];
		size_t at = 0;

		if (part->n_trace_id != TRACE_ID_SIZE)
			return cell_refuse(call, CELL_DATA_LOSS, "a trace has no valid id");
		while (at < join->n_list &&
		       memcmp(join->list[at].id, part->trace_id, TRACE_ID_SIZE) != 0)
			at++;
		if (at == join->n_list) {
			if (query->n_ids)
				continue; /* an older node does not know `ids` */
			if (!array_reserve(join->list, join->list_size, at + 1))
				return no_memory(cell_error_slot(call), "%zu traces", at);
			join->list[join->n_list++] = (struct joined){ .n_spans = 0 };
			memcpy(join->list[at].id, part->trace_id, TRACE_ID_SIZE);
		}
		joined_add(&join->list[at], part, node);
	}
	return err;
}

static int by_end(const void *left, const void *right)
{
	const struct joined *a = left, *b = right;

	return (a->end_ns < b->end_ns) - (a->end_ns > b->end_ns);
}

static void list_sort(struct join *join, size_t max)
{
	if (join->n_list)
		qsort(join->list, join->n_list, sizeof *join->list, by_end);
	if (join->n_list > max)
		join->n_list = max;
}

/* A node may have spans of a listed trace and not have named it. So count them anew. */
static int list_complete(struct join *join)
{
	struct telemetry_traces_query query = { .n_ids = join->n_list * TRACE_ID_SIZE };
	uint8_t *ids = cell_arena_alloc(cell_arena(join->call), query.n_ids);

	if (!ids)
		return no_memory(cell_error_slot(join->call), "%zu ids", join->n_list);
	for (size_t i = 0; i < join->n_list; i++) {
		memcpy(ids + i * TRACE_ID_SIZE, join->list[i].id, TRACE_ID_SIZE);
		join->list[i].n_spans = join->list[i].n_failed = 0;
	}
	query.ids = ids;
	return ask_all(join, ask_list, &query);
}

int join_list(struct join *join, const struct telemetry_traces_query *query)
{
	int err = ask_all(join, ask_list, query);

	list_sort(join, query->limit);
	if (err || join->n_nodes == 1 || join->n_list == 0)
		return err;
	err = list_complete(join);
	list_sort(join, query->limit);
	return err;
}

/* ---- one trace ---------------------------------------------------------------------------
 */

struct wanted {
	struct telemetry_trace_query query;
	struct cell_error *refusal; /* a node says that the digits name no single trace */
};

static int ask_tree(struct cell_call *call, struct join *join, uint32_t node, const void *in)
{
	const struct wanted *wanted = in;
	struct telemetry_trace_report report;
	int err = telemetry_trace(call, &wanted->query, &report);

	if (err == CELL_INVALID_ARGUMENT)
		*wanted->refusal = *cell_error(call);
	/* NOT_FOUND also comes for a node or a cell that does not exist. */
	if (err == CELL_INVALID_ARGUMENT ||
	    (err == CELL_NOT_FOUND && strstr(cell_error(call)->text, "no trace ")))
		return 0;
	for (size_t i = 0; !err && i < report.n_spans; i++) {
		const struct telemetry_span *s = report.spans[i].span;
		struct span span;

		if (!s || !span_read(&span, s))
			return cell_refuse(call, CELL_DATA_LOSS, "span %zu is not valid", i);
		span.node = node;
		traces_take(join->spans, &span);
	}
	return err;
}

int join_tree(struct join *join, const char *digits)
{
	char newest[2 * TRACE_ID_SIZE + 1];
	struct cell_error refusal = { .code = 0 };
	struct wanted wanted = { .query.id = digits, .refusal = &refusal };
	int err = 0;

	join->spans = traces_new(TRACE_SPANS_MAX);
	join->tree = calloc(TRACE_SPANS_MAX, sizeof *join->tree);
	if (!join->spans || !join->tree)
		return no_memory(cell_error_slot(join->call), "a trace");
	if (!*digits)
		err = ask_all(join, ask_list, &(struct telemetry_traces_query){ .limit = 1 });
	list_sort(join, 1);
	if (join->n_list)
		wanted.query.id =
			sodium_bin2hex(newest, sizeof newest, join->list->id, TRACE_ID_SIZE);
	if (!err && *wanted.query.id)
		err = ask_all(join, ask_tree, &wanted);
	if (err || refusal.code)
		return err ?: cell_refuse(join->call, refusal.code, "%s", refusal.text);
	err = traces_resolve(join->spans, wanted.query.id, join->id,
			     cell_error_slot(join->call));
	if (!err)
		join->n_tree = traces_tree(join->spans, join->id, join->tree);
	return err;
}
