#include "graph.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>

/* ---- one graph ---- */

struct gql_graph *gql_graph_new(struct cell_bytes id)
{
	struct gql_graph *graph = calloc(1, sizeof *graph);

	if (!graph)
		return NULL;
	graph->n_refs = 1;
	graph->id.at = arena_copy(&graph->arena, id.at, id.len);
	graph->id.len = id.len;
	graph->api = gql_api_new(&graph->arena);
	if (graph->id.at && graph->api)
		return graph;
	gql_graph_unref(graph);
	return NULL;
}

void gql_graph_unref(struct gql_graph *graph)
{
	if (--graph->n_refs)
		return;
	gql_cache_free(graph->cache);
	for (size_t i = 0; i < graph->n_schemas; i++)
		schema_release(graph->schemas[i]);
	cell_arena_deinit(&graph->arena);
	free(graph);
}

static int field_add(struct gql_graph *graph, const char *cell, const struct schema *schema,
		     const struct graphql_field *field, struct cell_error *err)
{
	struct cell_arena *arena = &graph->arena;
	struct gql_resolver *resolver = cell_arena_alloc(arena, sizeof *resolver);
	const char *of = cell_arena_strdup(arena, field->of);

	if (!resolver || !of || !array_push(arena, graph->resolvers, graph->n_resolvers))
		return no_memory(err, "a resolver");
	graph->resolvers[graph->n_resolvers - 1] = resolver;
	*resolver = (struct gql_resolver){ .cell = cell,
					   .method = schema_method(schema, field->method),
					   .name = cell_arena_strdup(arena, field->name),
					   .of = *of ? of : NULL,
					   .kind = (enum gql_operation_kind)field->kind,
					   .number = (uint32_t)graph->n_resolvers - 1 };
	if (!resolver->name)
		return no_memory(err, "a resolver");
	if (!resolver->method || (unsigned)field->kind >= GQL_OPERATION_KINDS)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%s has no resolver %s", cell,
				 field->method);
	return gql_api_add(graph->api, resolver, err);
}

int gql_graph_add(struct gql_graph *graph, const struct graphql_graph_part *part,
		  struct cell_error *err)
{
	const char *cell = cell_arena_strdup(&graph->arena, part->cell);
	struct schema **schema = array_push(&graph->arena, graph->schemas, graph->n_schemas);
	int r;

	if (!cell || !schema)
		return no_memory(err, "a schema");
	r = schema_parse(schema, part->descriptors, part->n_descriptors, part->services,
			 part->n_services, err);
	if (r == -ENOMEM)
		return r;
	if (r < 0)
		return cell_wrap(err, CELL_INVALID_ARGUMENT, "the schema of %s", cell);
	for (size_t i = 0; r == 0 && i < part->n_fields; i++)
		r = field_add(graph, cell, *schema, &part->fields[i], err);
	return r;
}

int gql_graph_finish(struct gql_graph *graph, struct cell_error *err)
{
	int r = gql_api_finish(graph->api, err);

	if (r < 0)
		return r;
	graph->cache = gql_cache_new(graph->api);
	return graph->cache ? 0 : no_memory(err, "a cache of documents");
}

const struct gql_resolver *gql_graph_orphan(const struct gql_graph *graph)
{
	for (size_t i = 0; i < graph->n_resolvers; i++)
		if (graph->resolvers[i]->is_orphan)
			return graph->resolvers[i];
	return NULL;
}

/* ---- the list, whose last graph was used last ---- */

struct gql_graph *gql_graphs_find(struct list *graphs, struct cell_bytes id)
{
	struct gql_graph *graph;

	list_walk_back(graph, graphs, struct gql_graph, by_use) {
		if (graph->id.len != id.len ||
		    (id.len && memcmp(graph->id.at, id.at, id.len) != 0))
			continue;
		list_move(graphs, &graph->by_use);
		return graph;
	}
	return NULL;
}

void gql_graphs_add(struct list *graphs, struct gql_graph *graph)
{
	if (gql_graphs_find(graphs, graph->id))
		return;
	graph->n_refs++;
	list_append(graphs, &graph->by_use);
}

void gql_graphs_shrink(struct list *graphs, size_t n)
{
	struct gql_graph *graph;
	size_t n_all = 0;

	list_walk(graph, graphs, struct gql_graph, by_use)
		n_all++;
	list_walk(graph, graphs, struct gql_graph, by_use) {
		if (n_all-- <= n)
			return;
		list_unlink(&graph->by_use);
		gql_graph_unref(graph);
	}
}
