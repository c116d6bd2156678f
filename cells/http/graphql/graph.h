/*
 * The GraphQL part of a table of routes. Each host has one graph, with the resolvers of its
 * cells. The cells without a host share another. Pure.
 */
#pragma once

#include "../route/pin.h"
#include "../../graphql/execution/execute.h"

#define GRAPHQL_PATH "/graphql"

/* One mark of one version of a cell, in one graph. */
struct resolver {
	struct gql_resolver bound; /* its userdata is this struct */
	struct route route;
	bool is_partial;      /* another version of its cell lacks it */
	struct route_pin pin; /* for the calls that need this version */
};

struct graph {
	struct graph *next;
	const char *host; /* or "" */
	struct resolver **resolvers;
	size_t n_resolvers;
	struct gql_api *api;
	struct gql_cache *cache;
	struct cell_error fault; /* with one, the graph answers no request */
	struct route_cell door;  /* the cell of the next two */
	struct route get, post;
};

bool graph_method_has_mark(const struct schema_method *method, uint32_t mark);

/*
 * Add ROUTE, a ROUTE_RESOLVER, to the graphs of its cell, and give it the name of its field
 * as a path. Returns 1; 0 if a newer version of the cell has that field, or if ROUTE is
 * wrong; -ENOMEM.
 */
int graphs_enter(struct route_table *table, struct route *route, struct cell_error *err);

/* After the last route: complete each graph, and enter its path. Returns 0 or -ENOMEM. */
int graphs_finish(struct route_table *table, struct cell_error *err);
void graphs_deinit(struct route_table *table);

/*
 * Returns 0, or the fault of a graph that had none in OLD. Only a release without GraphQL
 * stores a faulty graph, and that must not stop the other routes or their changes.
 */
int graphs_compare(const struct route_table *table, const struct route_table *old,
		   struct cell_error *err);

/* NULL if HOST has no graph. */
struct graph *graph_find(const struct route_table *table, const char *host);

/* Returns 0, or CELL_FAILED_PRECONDITION if no query can reach some resolver. */
int graphs_check(const struct route_table *table, struct cell_error *err);

/* The SDL for Http.DescribeGraph, in ARENA. Returns 0 or a status. */
int graph_describe(const char **ret_sdl, const struct route_table *table, const char *host,
		   struct cell_arena *arena, struct cell_error *err);
