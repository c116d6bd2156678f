/* The shared state of the cell `graphql`. */
#pragma once

#include "graph.h"

struct gql_server {
	struct list graphs;
	size_t held_bytes; /* by all operations */
};

/* operation.c: serve one stream of Graphql.Execute. Waits. Returns the status of that call.
 */
int gql_operation_serve(struct gql_server *server, struct cell_call *call,
			struct graphql_input_source *in, struct graphql_output_sink *out);

/* rpc.c */
extern const struct graphql_handlers gql_handlers;
