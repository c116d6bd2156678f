/*
 * Runs one operation, or one event, on a stream to the cell `graphql`. The stream belongs to
 * one request and ends before it. So a call that the cell asks for can only be that
 * request's.
 */
#pragma once

#include "calls.h"

/* The client gets this text in an outage. The log and health have the cause. */
#define RUN_OUTAGE_TEXT "GraphQL is not available now"

/* As Result of graphql.proto. All of it lives in the call. */
struct run_result {
	enum graphql_ending ending;
	struct cell_bytes json; /* with a NUL behind it */
	enum graphql_kind kind;
	struct resolver_call subscription;
};

/*
 * Run REQUEST on the graph of CALLS. EVENT is NULL unless REQUEST has one. Waits.
 *
 * Returns 0, -ENOMEM, CELL_CANCELLED, or CELL_UNAVAILABLE if the cell has failed.
 * Resolvers may have run in all cases.
 */
int run_request(struct calls *calls, struct cell_call *call,
		const struct graphql_request *request, const struct cell_bytes *event,
		struct run_result *ret_result);
