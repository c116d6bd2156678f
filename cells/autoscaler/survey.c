#include "survey.h"

#include "store.h"

#include <cell/internal/app_release.h>
#include <cell/internal/memory.h>
#include <stdlib.h>
#include <string.h>

/* A node needs half a second for an instance that hangs, and some time for its disk. */
#define SYNC_MS 2000
/* Each takes a connection. */
#define NODES_AT_ONCE 128
/* A nucleus that has said goodbye may be starting again. */
#define LEFT_MS 3000
/* More than this in one request waits for the next turn. */
#define REQUEST_BYTES_MAX ((size_t)1 << 20)
/* No clock gives such a generation, and there would be none above it. */
#define GENERATION_MAX (UINT64_C(1) << 62)

bool survey_is_behind(const struct node *node, const struct deployment *deployment)
{
	const struct deploy_cell_report *report = node_cell(node, deployment->wanted.cell);

	if (report)
		return report->generation < deployment->wanted.generation;
	if (node_would_start_empty(node, &deployment->wanted))
		return false;
	/* Commands find the former cells of an application in their node's copies. */
	return !deployment->wanted.ended ||
	       application_in(deployment->wanted.history[0].revision);
}

bool survey_is_ahead(const struct store *store, const struct deploy_cell_report *report)
{
	const struct deployment *deployment = store_find(store, report->cell);

	return report->generation < GENERATION_MAX &&
	       report->generation > (deployment ? deployment->wanted.generation : 0);
}

static struct cell_call *to_node(struct cell_call *call, const char *node)
{
	const char *name = cell_arena_printf(cell_arena(call), "nucleus@%s", node);

	return name ? cell_within_ms(cell_to(call, name, 0), SYNC_MS) : NULL;
}

int survey_tell(struct cell_call *call, const char *node,
		const struct deploy_sync_request *request, struct deploy_report *ret_report)
{
	struct cell_call *there = to_node(call, node);

	return there ? deploy_agent_sync(there, request, ret_report)
		     : no_memory(cell_error_slot(call), "a call");
}

/* ---- requests ---- */

/* Requests have copies of all: an order may change the store while they are on their way. */
struct round {
	struct cell_call *call;
	const struct store *store;
	const struct mesh *last;
	struct deploy_measure *measures;
	size_t n_measures;
};

static int measures_make(struct round *round)
{
	struct cell_arena *arena = cell_arena(round->call);

	round->measures =
		cell_arena_calloc(arena, round->store->n + 1, sizeof *round->measures);
	for (size_t i = 0; round->measures && i < round->store->n; i++) {
		const struct deploy_deployment *wanted = &round->store->all[i]->wanted;
		struct deploy_measure *measure = &round->measures[round->n_measures];

		if (!decide_measure_ms(wanted))
			continue;
		measure->cell = cell_arena_strdup(arena, wanted->cell);
		measure->metric =
			cell_arena_strdup(arena,
					  wanted->scaling ? wanted->scaling->metric : "");
		measure->warm_ms = wanted->scaling ? scale_period_ms(wanted->scaling) / 3 : 0;
		round->n_measures += measure->cell && measure->metric;
	}
	return round->measures ? 0 : no_memory(cell_error_slot(round->call), "a request");
}

/* What NODE had at the last survey decides. Without memory, the rest waits for a turn. */
static void request_fill(struct round *round, const struct node *node,
			 struct deploy_sync_request *request)
{
	struct cell_arena *arena = cell_arena(round->call);
	const struct deploy_report *report = node->report;
	struct cell_bytes *records =
		cell_arena_calloc(arena, round->store->n + 1, sizeof *records);
	const char **wanted = cell_arena_calloc(arena, report->n_cells + 1, sizeof *wanted);
	size_t size = 0;

	request->deployments = records;
	request->wanted = wanted;
	for (size_t i = 0; records && i < round->store->n && size < REQUEST_BYTES_MAX; i++) {
		struct cell_bytes bytes = round->store->all[i]->bytes;

		if (!survey_is_behind(node, round->store->all[i]))
			continue;
		bytes.at = (const uint8_t *)cell_arena_strndup(arena, (const char *)bytes.at,
							       bytes.len);
		records[request->n_deployments] = bytes;
		request->n_deployments += bytes.at != NULL;
		size += bytes.len;
	}
	for (size_t i = 0; wanted && i < report->n_cells; i++)
		if (survey_is_ahead(round->store, &report->cells[i]))
			wanted[request->n_wanted++] = report->cells[i].cell;
}

static struct deploy_agent_sync_future ask(struct round *round, const char *name)
{
	struct deploy_sync_request *request =
		cell_arena_calloc(cell_arena(round->call), 1, sizeof *request);
	const struct node *last = mesh_find(round->last, name);
	struct cell_call *there = to_node(round->call, name);

	if (!request || !there)
		return (struct deploy_agent_sync_future){ .future.err = -ENOMEM };
	request->measures = round->measures;
	request->n_measures = round->n_measures;
	if (last && last->report)
		request_fill(round, last, request);
	return deploy_agent_sync_start(there, request);
}

/* ---- answers ---- */

static void take_answer(struct round *round, struct deploy_agent_sync_future *future,
			struct node *node, struct cell_arena *arena)
{
	struct deploy_report report, *kept = cell_arena_alloc(arena, sizeof *kept);
	int err = future->future.err ? future->future.err
				     : deploy_agent_sync_wait(future, &report);

	if (!err && kept &&
	    !message_copy(arena, &deploy_report_type, &report, kept,
			  cell_error_slot(round->call))) {
		node->state = NODE_ANSWERS;
		node->report = kept;
	} else if (err == CELL_UNIMPLEMENTED || err == CELL_PERMISSION_DENIED) {
		node->state = NODE_GONE; /* it runs an older release */
	}
}

static int by_name(const void *a, const void *b)
{
	return strcmp(((const struct nucleus_node *)a)->name,
		      ((const struct nucleus_node *)b)->name);
}

static void ask_some(struct round *round, const struct nucleus_node *listed,
		     struct node *nodes, size_t n, struct cell_arena *arena)
{
	struct cell_arena_mark mark = cell_mark(round->call);
	struct deploy_agent_sync_future futures[NODES_AT_ONCE];

	for (size_t i = 0; i < n; i++) {
		bool is_gone = listed[i].state == NUCLEUS_NODE_STATE_DEAD ||
			       (listed[i].state == NUCLEUS_NODE_STATE_LEFT &&
				listed[i].since_ms >= LEFT_MS);

		nodes[i] = (struct node){ .name = listed[i].name,
					  .state = is_gone ? NODE_GONE : NODE_SILENT,
					  .labels = listed[i].labels,
					  .n_labels = listed[i].n_labels };
		if (listed[i].state == NUCLEUS_NODE_STATE_ALIVE)
			futures[i] = ask(round, listed[i].name);
	}
	for (size_t i = 0; i < n; i++)
		if (listed[i].state == NUCLEUS_NODE_STATE_ALIVE)
			take_answer(round, &futures[i], &nodes[i], arena);
	cell_rewind(round->call, mark);
}

int survey_take(const struct autoscaler *autoscaler, struct cell_call *call,
		struct survey *ret_survey)
{
	struct round round = { call, &autoscaler->store, .last = &autoscaler->survey.mesh };
	struct cell_arena *arena = &ret_survey->arena;
	struct nucleus_node_list reply, list = { 0 };
	struct mesh *mesh = &ret_survey->mesh;
	int err = nucleus_nodes(cell_within_ms(call, 2 * SYNC_MS), &reply);

	err = err ? err
		  : message_copy(arena, &nucleus_node_list_type, &reply, &list,
				 cell_error_slot(call));
	err = err ? err : measures_make(&round);
	if (err)
		return err;
	mesh->nodes = cell_arena_calloc(arena, list.n_nodes + 1, sizeof *mesh->nodes);
	if (!mesh->nodes)
		return no_memory(cell_error_slot(call), "%zu nodes", list.n_nodes);
	mesh->n = list.n_nodes;
	if (mesh->n > 1)
		qsort((void *)(uintptr_t)list.nodes, mesh->n, sizeof *list.nodes, by_name);
	for (size_t i = 0; i < mesh->n; i += NODES_AT_ONCE)
		ask_some(&round, &list.nodes[i], &mesh->nodes[i],
			 mesh->n - i < NODES_AT_ONCE ? mesh->n - i : NODES_AT_ONCE, arena);
	return 0;
}
