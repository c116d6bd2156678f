/* SQL over the tables: proto/query.proto says what it promises, and ../README.md how. */
#pragma once

#include "../context.h"

#include <cell/call.h>
#include <query.cell.h>

/* SELF is a struct celldb. */
extern const struct query_queries_handlers query_handlers;

/* Queries.Describe. It waits for a worker. OUT lives in CALL. */
int query_describe(struct context *context, struct cell_call *call,
		   const struct query_describe_request *in, struct query_description *out);

/* End the workers, and forget the statements. No query may be running. */
void query_close(struct context *context);
