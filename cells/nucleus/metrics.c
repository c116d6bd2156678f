#include "metrics.h"

#include "nucleus.cell.h"
#include "nucleus.h"

#include <cell/internal/samples.h>

static void nodes_add(struct samples *samples, const struct nucleus_node_list *list)
{
	for (size_t i = 0; i < list->n_nodes; i++)
		if (list->nodes[i].state != NUCLEUS_NODE_STATE_LEFT)
			SAMPLE(samples, GAUGE, "peer_up",
			       "1 if this node sees the peer alive.",
			       list->nodes[i].state == NUCLEUS_NODE_STATE_ALIVE, "peer",
			       list->nodes[i].name);
}

static int collect(struct cell_call *call, void *self, struct ops_sample_list *out)
{
	struct nucleus_node_list list = { 0 };
	struct samples samples;
	int err = samples_begin(&samples, call, out);

	if (err)
		return err;
	err = nucleus_handlers.nodes(call, self, &list);
	if (err)
		return err;
	nodes_add(&samples, &list);
	return samples.err;
}

const struct ops_metrics_handlers metrics_handlers = { .collect = collect };
