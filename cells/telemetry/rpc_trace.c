#include "rpc_trace.h"

#include <cell/cell.h>
#include <stdio.h>
#include <string.h>

#define TRACES_DEFAULT 20
#define TRACES_LIMIT   1000
#define DIGITS_MIN     4

static bool span_from(struct span *span, const struct telemetry_span *in,
		      const struct cell_peer *peer)
{
	if (in->n_trace_id != TRACE_ID_SIZE || in->n_span_id != SPAN_ID_SIZE ||
	    (in->n_parent_id && in->n_parent_id != SPAN_ID_SIZE) || !*in->name ||
	    strlen(in->name) > SPAN_NAME_MAX || strlen(peer->cell) > SPAN_CELL_MAX)
		return false;
	/* No sum of the two may overflow, whatever a program says its clock shows. */
	if (in->start_ns > INT64_MAX || in->duration_ns > INT64_MAX)
		return false;
	memcpy(span->trace_id, in->trace_id, TRACE_ID_SIZE);
	memcpy(span->span_id, in->span_id, SPAN_ID_SIZE);
	span->has_parent = in->n_parent_id != 0;
	if (span->has_parent)
		memcpy(span->parent_id, in->parent_id, SPAN_ID_SIZE);
	span->status = in->status;
	span->instance = peer->instance;
	span->start_ns = in->start_ns;
	span->duration_ns = in->duration_ns;
	(void)snprintf(span->name, sizeof span->name, "%s", in->name);
	(void)snprintf(span->cell, sizeof span->cell, "%s", peer->cell);
	return true;
}

void rpc_spans_take(struct telemetry *telemetry, const struct telemetry_batch *in,
		    const struct cell_peer *peer)
{
	for (size_t i = 0; i < in->n_spans; i++) {
		struct span span = { .status = 0 };

		if (!span_from(&span, &in->spans[i], peer)) {
			telemetry->refused++;
			continue;
		}
		telemetry->spans++;
		traces_take(telemetry->traces, &span);
	}
}

int rpc_traces(struct cell_call *call, void *self, const struct telemetry_traces_query *in,
	       struct telemetry_traces_report *out)
{
	struct telemetry *telemetry = self;
	size_t max = in->limit ? in->limit : TRACES_DEFAULT;
	struct trace_summary *found;
	struct telemetry_trace_summary *items;

	if (max > TRACES_LIMIT)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "%zu traces, at most %d", max,
				   TRACES_LIMIT);
	found = cell_arena_calloc(cell_arena(call), max, sizeof *found);
	items = cell_arena_calloc(cell_arena(call), max, sizeof *items);
	if (!found || !items)
		return cell_refuse(call, -ENOMEM, "%zu traces", max);
	out->n_traces = traces_list(telemetry->traces, in->cell, in->failed, found, max);
	out->traces = items;
	for (size_t i = 0; i < out->n_traces; i++)
		items[i] = (struct telemetry_trace_summary){
			.n_trace_id = TRACE_ID_SIZE,
			.trace_id = found[i].trace_id,
			.name = cell_arena_strdup(cell_arena(call), found[i].first->name),
			.cell = cell_arena_strdup(cell_arena(call), found[i].first->cell),
			.start_ns = found[i].start_ns,
			.duration_ns = found[i].duration_ns,
			.spans = found[i].n_spans,
			.failed = found[i].n_failed,
		};
	return 0;
}

int rpc_trace(struct cell_call *call, void *self, const struct telemetry_trace_query *in,
	      struct telemetry_trace_report *out)
{
	struct telemetry *telemetry = self;
	struct cell_arena *arena = cell_arena(call);
	size_t n, digits = strlen(in->id);
	uint8_t *id = cell_arena_alloc(arena, TRACE_ID_SIZE);
	struct placed_span *placed =
		cell_arena_alloc(arena, TRACE_SPANS_MAX * sizeof *placed);
	struct telemetry_placed_span *items;
	struct telemetry_span *spans;
	struct span *copies;

	if (!id || !placed)
		return cell_refuse(call, -ENOMEM, "a trace");
	if (digits && digits < DIGITS_MIN)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "'%s' is too short for an id: give at least %d digits",
				   in->id, DIGITS_MIN);
	switch (traces_find(telemetry->traces, in->id, id)) {
	case TRACE_FOUND: break;
	case TRACE_ABSENT:
		return cell_refuse(call, CELL_NOT_FOUND, "no trace %s%s is kept",
				   digits ? "that begins with " : "at all", in->id);
	case TRACE_AMBIGUOUS:
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "several traces begin with %s: give more digits", in->id);
	}
	n = traces_tree(telemetry->traces, id, placed);
	items = cell_arena_calloc(arena, n, sizeof *items);
	spans = cell_arena_calloc(arena, n, sizeof *spans);
	copies = cell_arena_calloc(arena, n, sizeof *copies);
	if (!items || !spans || !copies)
		return cell_refuse(call, -ENOMEM, "a trace of %zu spans", n);
	for (size_t i = 0; i < n; i++) {
		/* New spans take the places of old ones while the reply waits for room. */
		struct span *span = &copies[i];

		*span = *placed[i].span;
		spans[i] = (struct telemetry_span){
			.n_trace_id = TRACE_ID_SIZE,
			.trace_id = span->trace_id,
			.n_span_id = SPAN_ID_SIZE,
			.span_id = span->span_id,
			.n_parent_id = span->has_parent ? SPAN_ID_SIZE : 0,
			.parent_id = span->parent_id,
			.name = span->name,
			.start_ns = span->start_ns,
			.duration_ns = span->duration_ns,
			.status = span->status,
			.cell = span->cell,
			.instance = span->instance,
		};
		items[i] = (struct telemetry_placed_span){ .span = &spans[i],
							   .depth = placed[i].depth };
	}
	*out = (struct telemetry_trace_report){
		.n_trace_id = TRACE_ID_SIZE, .trace_id = id, .n_spans = n, .spans = items
	};
	return 0;
}
