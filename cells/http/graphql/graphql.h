/* Serves /graphql: see graphql-macros(7). */
#pragma once

#include <cell/internal/http/exchange.h>

/* The subprotocol of the library graphql-ws. */
#define GRAPHQL_PROTOCOL "graphql-transport-ws"

struct door;
struct graph;

/* Answer a request whose route is a ROUTE_GRAPHQL. Waits. */
void graphql_serve(struct cell_call *call, struct exchange *exchange, struct door *door,
		   struct graph *graph);
