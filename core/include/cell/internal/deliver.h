/* Delivered methods, for libcell, cellc and the cells that deliver. */
#pragma once

#include <cell/internal/descriptor.h>
#include <cell/internal/facts.h>
#include <stdbool.h>
#include <string.h>

#define STREAM_CELL "stream"
#define JOBS_CELL   "jobs"

/* The first of the `[deliver] marks` of these two. */
enum { MARK_STREAM_FIRST = 211050, MARK_JOBS_FIRST = 211055 };

/*
 * The cell that calls a method with these MARKS: see proto/deliver.proto. NULL if it is an
 * ordinary method.
 */
const char *deliverer_of(struct descriptor_marks marks);

struct cell_call;
struct cell_future;

/* Whether cellcore gave the caller of the handler CALL this CHANNEL of our cell. */
bool cell_caller_has_channel(const struct cell_call *call, uint8_t channel);

/* Whether FUTURE has ended because its connection did, and not by an answer. */
bool cell_future_was_lost(const struct cell_future *future);
/* The same, and the server, on another node, had said that its drain was over. */
bool cell_future_was_cut(const struct cell_future *future);
/* The instance that FUTURE waits for. 0 if that is on another node, or FUTURE has ended. */
uint64_t cell_future_instance(const struct cell_future *future);

/* Whether the attribute NS::NAME puts such a mark. It implies cell::handler. */
static inline bool macro_is_delivered(const char *ns, const char *name)
{
	return facts_have(facts_shipped(ns), "macros", "delivered", name);
}
