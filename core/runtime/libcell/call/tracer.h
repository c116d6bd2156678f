/*
 * Decides which calls are traced, and sends their spans in batches.
 */
#pragma once

#include "server.h"

#include <cell/internal/trace.h>

/* Whether the handler of SERVED needs tracer_enter(). With sampling off, this is its cost. */
static inline bool tracer_is_needed(const struct served *served)
{
	return CELL_UNLIKELY(served->root.has_trace | served->root.rt->starts_traces);
}

/* Before the handler of SERVED. */
void tracer_enter(struct served *served);
/* After it, if served->root.is_traced. STATUS is what the caller gets. */
void tracer_leave(struct served *served, int status);

/* The handler of Instance.Tracing. SELF is the runtime. */
struct core_tracing_note;
int tracer_note(struct cell_call *call, void *self, const struct core_tracing_note *in);

void tracer_free(struct runtime *rt);
