/* The methods of proto/vivaldi.proto, in its order. */
#include "vivaldi.h"

#include "vivaldi.cell.h"

#include <cell/internal/memory.h>
#include <cell/internal/node.h>
#include <math.h>

#define ROUTE_MAX 1024

static uint32_t to_us(double ms)
{
	/* Whatever is known is more than nothing. */
	return ms > 0 ? (uint32_t)fmax(1, lround(ms * 1000)) : 0;
}

static struct vivaldi_estimate estimate_of(const char *node, const struct place_way *way)
{
	return (struct vivaldi_estimate){ .node = node,
					  .rtt_us = to_us(way->rtt_ms),
					  .error = (float)way->error,
					  .measured = way->is_measured };
}

/* ---- watching
 * ------------------------------------------------------------------------------ */

/* Of all nodes that changed after SEEN, the one that did first. */
static const struct node *next_changed(const struct nodes *nodes, uint64_t seen)
{
	const struct node *next = NULL;

	for (size_t i = 0; i < nodes->n; i++)
		if (nodes->items[i]->changed > seen &&
		    (!next || nodes->items[i]->changed < next->changed))
			next = nodes->items[i];
	return next;
}

/* Sending may wait, and nodes come and go meanwhile: each time they are looked at anew. */
static int send_changed(struct cell_call *call, const struct vivaldi *vivaldi, uint64_t *seen,
			struct vivaldi_estimate_sink *out)
{
	const struct node *node;
	int err = 0;

	while (!err && (node = next_changed(&vivaldi->nodes, *seen))) {
		struct cell_arena_mark mark = cell_mark(call);
		const char *name = cell_arena_strdup(cell_arena(call), node->name);
		struct vivaldi_estimate item = estimate_of(name, &node->way);

		*seen = node->changed;
		err = name ? vivaldi_estimate_send(out, &item)
			   : no_memory(cell_error_slot(call), "an estimate");
		cell_rewind(call, mark);
	}
	return err;
}

static int watch(struct cell_call *call, void *self, struct vivaldi_estimate_sink *out)
{
	struct vivaldi *vivaldi = self;
	struct watcher watcher = { 0 };
	uint64_t seen = 0;
	int err = 0;

	if (vivaldi->watchers.n == VIVALDI_WATCHERS_MAX)
		return cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
				   "%u watch already, limit %d", vivaldi->watchers.n,
				   VIVALDI_WATCHERS_MAX);
	watchers_add(&vivaldi->watchers, &watcher);
	cell_idle_begin(call);
	while (!err) {
		err = send_changed(call, vivaldi, &seen, out);
		if (!err)
			err = cell_event_wait(call, &watcher.event);
	}
	cell_idle_end(call);
	watchers_remove(&vivaldi->watchers, &watcher);
	return err;
}

/* ---- asking
 * --------------------------------------------------------------------------------- */

static int route(struct cell_call *call, void *self, const struct vivaldi_route_request *in,
		 struct vivaldi_route_reply *out)
{
	const struct vivaldi *vivaldi = self;
	struct cell_arena *arena = cell_arena(call);
	struct vivaldi_estimate *estimates;
	struct choice *choices;

	if (in->n_nodes > ROUTE_MAX)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "%zu nodes, limit %d",
				   in->n_nodes, ROUTE_MAX);
	estimates = cell_arena_calloc(arena, in->n_nodes, sizeof *estimates);
	choices = cell_arena_calloc(arena, in->n_nodes, sizeof *choices);
	if (!estimates || !choices)
		return no_memory(cell_error_slot(call), "%zu nodes", in->n_nodes);
	for (size_t i = 0; i < in->n_nodes; i++)
		choices[i].name = in->nodes[i];
	nodes_order(&vivaldi->nodes, vivaldi->node, choices, in->n_nodes);
	for (size_t i = 0; i < in->n_nodes; i++)
		estimates[i] = estimate_of(choices[i].name, &choices[i].way);
	*out = (struct vivaldi_route_reply){ .n_nodes = in->n_nodes, .nodes = estimates };
	return 0;
}

static int list_nodes(struct cell_call *call, const struct vivaldi *vivaldi,
		      struct vivaldi_vivaldi_status *out)
{
	const struct nodes *nodes = &vivaldi->nodes;
	struct vivaldi_estimate *estimates =
		cell_arena_calloc(cell_arena(call), nodes->n, sizeof *estimates);

	if (!estimates)
		return no_memory(cell_error_slot(call), "%zu nodes", nodes->n);
	for (size_t i = 0; i < nodes->n; i++) {
		const struct node *node = nodes->items[i];
		const char *name = cell_arena_strdup(cell_arena(call), node->name);

		if (!name)
			return no_memory(cell_error_slot(call), "%zu nodes", nodes->n);
		if (!node->is_member)
			continue;
		estimates[out->n_nodes] = estimate_of(name, &node->way);
		estimates[out->n_nodes++].measured_us =
			to_us(trips_floor_ms(&node->trips, nodes->place.jitter));
	}
	out->nodes = estimates;
	return 0;
}

static int status(struct cell_call *call, void *self, struct vivaldi_vivaldi_status *out)
{
	const struct vivaldi *vivaldi = self;
	const struct place *place = &vivaldi->nodes.place;
	struct vivaldi_coordinate *coordinate =
		cell_arena_calloc(cell_arena(call), 1, sizeof *coordinate);
	float *position =
		cell_arena_calloc(cell_arena(call), COORDINATE_DIMENSIONS, sizeof *position);

	if (!coordinate || !position)
		return no_memory(cell_error_slot(call), "a coordinate");
	for (int i = 0; i < COORDINATE_DIMENSIONS; i++)
		position[i] = (float)place->steady.position[i];
	*coordinate = (struct vivaldi_coordinate){ .n_position = COORDINATE_DIMENSIONS,
						   .position = position,
						   .height = (float)place->steady.height,
						   .error = (float)place->steady.error };
	*out = (struct vivaldi_vivaldi_status){ .node = vivaldi->node,
						.coordinate = coordinate,
						.samples = place->samples,
						.rejected = place->rejected };
	return list_nodes(call, vivaldi, out);
}

const struct vivaldi_handlers vivaldi_handlers = {
	.watch = watch,
	.route = route,
	.status = status,
};
