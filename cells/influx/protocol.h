/* The texts of InfluxDB's HTTP API, version 1. Points and queries must be checked. Pure. */
#pragma once

#include "client/point.h"

#include <cell/codec.h>
#include <cell/internal/strbuf.h>

/* Append a line for each point. */
void protocol_put_lines(struct strbuf *out, const struct influx_batch *batch);

/* Append QUERY as InfluxQL. With `every_us` it asks for windows, and its shape has only
 * numbers. */
void protocol_put_query(struct strbuf *out, const struct influx_query *query);

/* The result of a query. It has points or windows. */
struct result {
	struct influx_point *points;
	struct influx_window *windows;
	size_t n;
};

/*
 * Read the answer to QUERY into a zeroed RESULT, in ARENA. Returns 0, -ENOMEM, or
 * CELL_FAILED_PRECONDITION if BODY has an error, a value of another kind, or no answer.
 */
int protocol_read_result(struct cell_bytes body, const struct influx_query *query,
			 struct cell_arena *arena, struct result *result,
			 struct cell_error *err);

/* The text of the error in BODY, in ARENA. NULL if BODY is no error of InfluxDB. */
const char *protocol_read_error(struct cell_bytes body, struct cell_arena *arena);
