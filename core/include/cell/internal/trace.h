/* Spans that need no attribute: see cell-tracing(7). libcell makes one for each handler. */
#pragma once

#include <cell/call.h>

/* The channel of proto/intake.proto. Only the cell that serves it gives it this meaning. */
#define INTAKE_CHANNEL 0xfe

/* The last byte of cell_call_trace(). */
enum trace_flag {
	TRACE_SAMPLED = 0x01, /* as in W3C Trace Context */
	/* A node's rate chose this trace, so every cell of the mesh records its span. */
	TRACE_AUTOMATIC = 0x80,
};

struct trace_span;

/*
 * Begin the span of work that is no handler's. CALL continues its trace, or gets a new one
 * if the node has a rate. The span lives in CALL's arena. NULL: nothing is recorded.
 */
struct trace_span *trace_begin(struct cell_call *call);

/* Record SPAN. STATUS is 0 or negative; HTTP_STATUS may be 0. Never waits. */
void trace_end(struct cell_call *call, const struct trace_span *span, const char *name,
	       int status, unsigned http_status);
