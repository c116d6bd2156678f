/*
 * The GraphQL part of a table of routes. Each host has one graph, with the resolvers of its
 * cells. The cells without a host share another. The door knows only their marks and routes.
 * The cell `graphql` makes the schema, and gives a verdict on it. Pure.
 */
#pragma once

#include "../route/pin.h"
#include "../route/route.h"
#include "graphql.cell.h"

#define GRAPHQL_PATH "/graphql"

/* One mark of one version of a cell, in one graph. */
struct resolver {
	struct graphql_field field;
	struct route route;
	bool is_partial;      /* another version of its cell lacks it */
	struct route_pin pin; /* for the calls that need this version */
};

#define GRAPH_ID_BYTES 16

struct graph_verdict {
	bool is_known;
	struct cell_error fault;
	bool has_orphan;
	size_t orphan; /* the number of a resolver that no query can reach */
};

struct graph {
	struct graph *next;
	const char *host; /* or "" */
	struct resolver **resolvers;
	size_t n_resolvers;
	struct cell_error fault; /* of a mark or a path; with one, it has no parts */
	struct graphql_graph_part *parts;
	size_t n_parts;
	uint8_t id[GRAPH_ID_BYTES];
	struct route_cell door; /* the cell of the next two */
	struct route get, post;

	/* Only these change. */
	struct graph_verdict verdict;
	struct task_lock loading;
	uint64_t n_loads;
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

/* NULL if HOST has no graph. */
struct graph *graph_find(const struct route_table *table, const char *host);

/* Whether both have one schema, and no fault of their own. */
bool graph_is_same(const struct graph *a, const struct graph *b);

/* Give the graphs of TABLE the verdicts that OLD has on their schemas. */
void graphs_inherit(struct route_table *table, const struct route_table *old);

void graph_take_verdict(struct graph *graph, const struct graphql_verdict *verdict);

/* Its own fault, or that of its verdict. With one, GRAPH answers no request. Or NULL. */
const struct cell_error *graph_fault(const struct graph *graph);

/* Returns 0, or CELL_FAILED_PRECONDITION if GRAPH has a fault. */
int graph_check(const struct graph *graph, struct cell_error *err);

/* The same for all graphs, and also if no query can reach some resolver. */
int graphs_check(const struct route_table *table, struct cell_error *err);

/* The graph that Http.DescribeGraph means by HOST. Returns 0 or CELL_NOT_FOUND. */
int graph_choose(struct graph **ret_graph, const struct route_table *table, const char *host,
		 struct cell_error *err);
