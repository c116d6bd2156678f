#include "change.h"

#include "executor.h"

#include <cell/cell.h>

static bool has_version(const struct graph *graph, const struct route_cell *version)
{
	for (size_t i = 0; i < graph->n_resolvers; i++) {
		const struct route_cell *it = graph->resolvers[i]->route.cell;

		if (strcmp(it->ref.cell, version->ref.cell) == 0 &&
		    it->report->fingerprint == version->report->fingerprint)
			return true;
	}
	return false;
}

/* BEFORE may be NULL. */
static bool has_new_version(const struct graph *graph, const struct graph *before)
{
	for (size_t i = 0; i < graph->n_resolvers; i++)
		if (!before || !has_version(before, graph->resolvers[i]->route.cell))
			return true;
	return false;
}

static int graph_admit(struct door *door, struct cell_call *call, struct graph *graph,
		       struct graph *before)
{
	const struct cell_error *fault;
	int r = executor_judge(door, call, graph);

	/* A cell must be able to leave, and a rollout to end, while the cell graphql is down.
	 */
	if (r < 0 && !has_new_version(graph, before) && !cell_call_is_cancelled(call))
		return 0;
	if (r < 0)
		return r;
	fault = graph_fault(graph);
	if (!fault)
		return 0;
	if (before && executor_judge(door, call, before) == 0 && graph_fault(before))
		return 0;
	return cell_refuse(call, fault->code, "%s", fault->text);
}

int graphs_admit_change(struct door *door, struct cell_call *call, struct route_table *table,
			struct route_table *old)
{
	graphs_inherit(table, old);
	for (struct graph *graph = table->graphs; graph; graph = graph->next) {
		struct graph *before = graph_find(old, graph->host);
		int r;

		if (before && graph_is_same(graph, before))
			continue;
		r = graph_admit(door, call, graph, before);
		if (r < 0)
			return r;
	}
	return 0;
}
