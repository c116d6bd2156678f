#include "rpc_trace.h"

#include "otlp/export.h"
#include "shared.h"
#include "span.h"

#include <cell/cell.h>

#define TRACES_DEFAULT 20
#define TRACES_LIMIT   1000

void spans_keep(struct telemetry *telemetry, const struct span *span)
{
	telemetry->spans++;
	traces_take(telemetry->traces, span);
	otlp_take_span(telemetry->otlp, span);
}

/* The connection says who sent IN. */
static void trace_keep(struct telemetry *telemetry, struct telemetry_span in,
		       const struct cell_peer *peer)
{
	struct span span;

	in.cell = peer->cell;
	in.instance = peer->instance;
	if (span_read(&span, &in))
		spans_keep(telemetry, &span);
	else
		telemetry->refused++;
}

void rpc_spans_take(struct telemetry *telemetry, const struct telemetry_batch *in,
		    const struct cell_peer *peer)
{
	if (in->n_spans)
		shared_read_spans(telemetry->shared);
	for (size_t i = 0; i < in->n_spans; i++)
		trace_keep(telemetry, in->spans[i], peer);
}

int rpc_intake_keep(struct cell_call *call, void *self, const struct intake_spans *in)
{
	struct telemetry *telemetry = self;

	shared_read_spans(telemetry->shared);
	telemetry->dropped_by_programs += in->dropped;
	for (size_t i = 0; i < in->n_spans; i++) {
		const struct intake_span *s = &in->spans[i];
		const struct telemetry_span span = {
			.n_trace_id = s->n_trace_id,
			.trace_id = s->trace_id,
			.n_span_id = s->n_span_id,
			.span_id = s->span_id,
			.n_parent_id = s->n_parent_id,
			.parent_id = s->parent_id,
			.name = s->name,
			.start_ns = s->start_ns,
			.duration_ns = s->duration_ns,
			.status = s->status,
			.served = true,
			.http_status = s->http_status,
		};

		trace_keep(telemetry, span, cell_call_peer(call));
	}
	return 0;
}

/* Those of the N traces in IDS that are kept. Returns how many. */
static size_t traces_pick(const struct traces *traces, const uint8_t *ids, size_t n,
			  struct trace_summary *ret)
{
	size_t n_found = 0;

	for (size_t i = 0; i < n; i++) {
		ret[n_found] = traces_summarize(traces, ids + i * TRACE_ID_SIZE);
		n_found += ret[n_found].n_spans > 0;
	}
	return n_found;
}

int rpc_traces(struct cell_call *call, void *self, const struct telemetry_traces_query *in,
	       struct telemetry_traces_report *out)
{
	struct telemetry *telemetry = self;
	size_t n_ids = in->n_ids / TRACE_ID_SIZE, max = n_ids ?: in->limit ?: TRACES_DEFAULT;
	struct trace_summary *found;
	struct telemetry_trace_summary *items;

	if (max > TRACES_LIMIT)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "%zu traces, at most %d", max,
				   TRACES_LIMIT);
	found = cell_arena_calloc(cell_arena(call), max, sizeof *found);
	items = cell_arena_calloc(cell_arena(call), max, sizeof *items);
	if (!found || !items)
		return cell_refuse(call, -ENOMEM, "%zu traces", max);
	shared_read_spans(telemetry->shared);
	out->n_traces =
		n_ids ? traces_pick(telemetry->traces, in->ids, n_ids, found)
		      : traces_list(telemetry->traces, in->cell, in->failed, found, max);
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
			.has_root = !found[i].first->has_parent,
		};
	return 0;
}

int rpc_trace(struct cell_call *call, void *self, const struct telemetry_trace_query *in,
	      struct telemetry_trace_report *out)
{
	struct telemetry *telemetry = self;
	struct cell_arena *arena = cell_arena(call);
	size_t n;
	uint8_t *id = cell_arena_alloc(arena, TRACE_ID_SIZE);
	struct placed_span *placed =
		cell_arena_alloc(arena, TRACE_SPANS_MAX * sizeof *placed);
	struct telemetry_placed_span *items;
	struct telemetry_span *spans;
	struct span *copies;

	if (!id || !placed)
		return cell_refuse(call, -ENOMEM, "a trace");
	shared_read_spans(telemetry->shared);
	if (traces_resolve(telemetry->traces, in->id, id, cell_error_slot(call)) < 0)
		return cell_error(call)->code;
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
			.served = span->is_served,
			.http_status = span->http_status,
		};
		items[i] = (struct telemetry_placed_span){ .span = &spans[i],
							   .depth = placed[i].depth };
	}
	*out = (struct telemetry_trace_report){
		.n_trace_id = TRACE_ID_SIZE, .trace_id = id, .n_spans = n, .spans = items
	};
	return 0;
}
