/* The headers of a request, and what the reply means by OTLP's rules for HTTP. Pure. */
#pragma once

#include "egress.cell.h"

#define HEADERS_MAX 16
/* No request is retried for longer. */
#define RETRY_FOR_MS (5 * 60 * 1000)

/*
 * Read "name=value,name=value" with percent escapes, as in OTEL_EXPORTER_OTLP_HEADERS. A line
 * break is like a comma. The headers point into TEXT, which changes. Returns how many, or -1.
 */
int headers_parse(char *text, struct egress_header ret[HEADERS_MAX]);

struct verdict {
	bool may_retry;
	uint64_t after_ms; /* what Retry-After asks for, at most RETRY_FOR_MS */
	uint64_t rejected;
	char trouble[CELL_ERROR_TEXT_MAX]; /* "" = none */
};

/* Judge the REPLY to a request for PATH that had COUNT things. NOW_S is wall time. */
struct verdict reply_judge(const struct egress_reply *reply, const char *path, uint64_t count,
			   int64_t now_s, struct cell_arena *arena);
