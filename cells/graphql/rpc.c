/* The methods of proto/graphql.proto. */
#include "language/sdl.h"
#include "server.h"

#include <cell/cell.h>
#include <cell/internal/facts.h>
#include <cell/internal/memory.h>

/* Beside those that the door serves: subscriptions keep the schema that they began with. */
#define OLD_GRAPHS_MAX 16

/* Any other caller could load a wrong schema under the id of a real one. */
static int door_check(struct cell_call *call)
{
	if (facts_have_role(facts_of_caller(call), ROLE_FRONT_DOOR))
		return 0;
	return cell_refuse(call, CELL_PERMISSION_DENIED, "only the front door may do that");
}

/* Add PART and all behind it to GRAPH, and finish that. */
static int parts_read(struct cell_call *call, struct gql_graph *graph,
		      const struct graphql_graph_part *part,
		      struct graphql_graph_part_source *in)
{
	const size_t n_parts = part->heading->parts;
	size_t n = 0;
	int r = 0;

	for (; part; part = graphql_graph_part_recv(in)) {
		if (r == 0)
			r = gql_graph_add(graph, part, cell_error_slot(call));
		n++;
	}
	if (n != n_parts)
		return cell_refuse(call, CELL_CANCELLED, "%zu of %zu parts have come", n,
				   n_parts);
	return r ?: gql_graph_finish(graph, cell_error_slot(call));
}

static int verdict_fill(struct cell_call *call, const struct gql_graph *graph, bool wants_sdl,
			struct graphql_verdict *out)
{
	const struct gql_resolver *orphan = gql_graph_orphan(graph);

	if (orphan) {
		out->has_orphan = true;
		out->orphan = orphan->number;
	}
	if (!wants_sdl)
		return 0;
	out->sdl = gql_sdl_print(cell_arena(call), gql_api_schema(graph->api));
	return out->sdl ? 0 : no_memory(cell_error_slot(call), "a schema");
}

static int load(struct cell_call *call, void *self, struct graphql_graph_part_source *in,
		struct graphql_verdict *out)
{
	const struct graphql_graph_part *first;
	struct gql_server *server = self;
	struct graphql_heading heading;
	struct gql_graph *graph;
	int r = door_check(call);

	if (r < 0)
		return r;
	first = graphql_graph_part_recv(in);
	if (!first || !first->heading)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "the first part needs a heading");
	heading = *first->heading;
	graph = gql_graph_new(
		(struct cell_bytes){ .at = heading.graph, .len = heading.n_graph });
	if (!graph)
		return no_memory(cell_error_slot(call), "a schema");
	r = parts_read(call, graph, first, in);
	if (r == 0) {
		gql_graphs_add(&server->graphs, graph);
		gql_graphs_shrink(&server->graphs, (size_t)heading.in_use + OLD_GRAPHS_MAX);
		r = verdict_fill(call, graph, heading.wants_sdl, out);
	} else if (r == CELL_ALREADY_EXISTS || r == CELL_INVALID_ARGUMENT) {
		out->fault = (const uint8_t *)cell_error(call)->text;
		out->n_fault = strlen(cell_error(call)->text);
		out->is_conflict = r == CELL_ALREADY_EXISTS;
		r = 0;
	}
	gql_graph_unref(graph);
	return r;
}

static int execute(struct cell_call *call, void *self, struct graphql_input_source *in,
		   struct graphql_output_sink *out)
{
	return door_check(call) ?: gql_operation_serve(self, call, in, out);
}

const struct graphql_handlers gql_handlers = { .load = load, .execute = execute };
