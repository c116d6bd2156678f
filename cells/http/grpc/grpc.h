/* gRPC, gRPC-Web and Connect. Both functions may wait, and leave the exchange answered. */
#pragma once

#include <cell/call.h>

struct exchange;
struct route_table;
struct visitor;

/* Serve a request whose route is a ROUTE_RPC, whatever its verb. */
void grpc_serve(struct cell_call *call, struct visitor *visitor);

/*
 * Serve a request that has no route, if it asks for health or reflection, or comes from a
 * gRPC client. False: it is none of these, and has no answer yet. TABLE is where the newest
 * table is.
 */
bool grpc_serve_other(struct cell_call *call, struct exchange *exchange,
		      struct route_table *const *table);
