/* From a request to its route, and from a route to its cell. */
#pragma once

#include "host.h"

#include <cell/stream.h>

struct exchange;

/*
 * The server's handler; DOOR is a struct door. The table lives until it returns. The call that
 * it passes on has the request's `traceparent` and `Idempotency-Key`.
 */
void dispatch(struct cell_call *call, struct exchange *exchange, void *door);

/* The server's http_preflight_filter: a program on a port has its own rules of CORS. */
bool dispatch_wants_preflight(const struct exchange *exchange, const char *method, void *door);

/* What the request can reach of TABLE. */
struct reach reach_of(const struct route_table *table, const struct exchange *exchange);

/* Call ROUTE's method, as cell_invoke_bytes() does. */
int route_invoke(struct cell_call *call, const struct route *route, const uint8_t *in,
		 size_t in_len, const uint8_t **ret_bytes, size_t *ret_len);

/* The same as cell_stream_open_bytes(). IN is not used if the client streams. */
struct cell_stream *route_stream(struct cell_call *call, const struct route *route,
				 const uint8_t *in, size_t in_len);

/* Open a stream of a ROUTE_PORT on the connection LANE, which may be any number. */
struct cell_stream *route_stream_on(struct cell_call *call, const struct route *route,
				    unsigned lane);

/* For a renamed handler. The next call may reach another instance, so two are too few. */
#define ROUTE_ATTEMPTS 16

/*
 * Whether CALL has failed with R only because the instance has the other name of ROUTE's
 * handler. Then no handler has run.
 */
bool route_missed_handler(struct cell_call *call, const struct route *route, int r);

/* CALL with a client's idempotency KEY. A key that is too long gives way to its hash. */
struct cell_call *route_with_key(struct cell_call *call, const char *key);

/* Count a request in ROUTE's metrics, as figures_count_route() does. */
void route_count(struct cell_call *call, const struct route *route, uint64_t began_ns,
		 unsigned http_status);
