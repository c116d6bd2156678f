/* The schemas that the front door has loaded, each with its cache of documents. Pure. */
#pragma once

#include "execution/execute.h"
#include "graphql.cell.h"

#include <cell/internal/list.h>

struct gql_graph {
	struct list by_use;
	unsigned n_refs;
	struct cell_arena arena;
	struct cell_bytes id;
	struct schema **schemas;
	size_t n_schemas;
	struct gql_resolver **resolvers; /* by their numbers */
	size_t n_resolvers;
	struct gql_api *api;
	struct gql_cache *cache; /* NULL until it is finished */
};

/* It has one reference. NULL without memory. */
struct gql_graph *gql_graph_new(struct cell_bytes id);
/* The last reference frees GRAPH. */
void gql_graph_unref(struct gql_graph *graph);

/* Add each PART, which is copied, and then finish. Both return as gql_api_add() does. */
int gql_graph_add(struct gql_graph *graph, const struct graphql_graph_part *part,
		  struct cell_error *err);
int gql_graph_finish(struct gql_graph *graph, struct cell_error *err);

/* The first resolver whose parent no other returns; or NULL. */
const struct gql_resolver *gql_graph_orphan(const struct gql_graph *graph);

/* The graph with ID in the list GRAPHS, which then counts as used last; or NULL. */
struct gql_graph *gql_graphs_find(struct list *graphs, struct cell_bytes id);

/* GRAPHS takes a reference to GRAPH, unless it has one with that id. */
void gql_graphs_add(struct list *graphs, struct gql_graph *graph);

/* Keep only the N that were used last. */
void gql_graphs_shrink(struct list *graphs, size_t n);
