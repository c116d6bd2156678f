/*
 * Which calls the cell `graphql` may ask for on one stream. That cell parses what anybody
 * sends, so the door does not rely on its checks. Pure.
 */
#pragma once

#include "graph.h"

struct permit {
	const struct graph *graph;
	const struct graphql_request *request; /* as the door has sent it */
	size_t n_calls, request_bytes;         /* so far */
};

/*
 * Count CALL, which is a result's subscription if IS_STREAM. Returns 0 with its resolver, or
 * -EPROTO with the reason why it is not allowed.
 */
int permit_check(struct permit *permit, const struct graphql_call *call, bool is_stream,
		 struct resolver **ret_resolver, struct cell_error *err);
