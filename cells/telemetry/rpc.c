/* The methods of telemetry: proto/telemetry.proto says what each promises. */
#include "rpc_trace.h"
#include "scrape.h"
#include "shared.h"
#include "telemetry.cell.h"
#include "telemetry.h"

#include <cell/cell.h>
#include <stdlib.h>
#include <string.h>

/* ---- taking ----------------------------------------------------------------------------- */

static int record(struct cell_call *call, void *self, const struct telemetry_batch *in)
{
	struct telemetry *telemetry = self;
	const struct cell_peer *peer = cell_call_peer(call);

	telemetry->dropped_by_programs += in->dropped;
	rpc_spans_take(telemetry, in, peer);
	for (size_t i = 0; i < in->n_samples; i++)
		metrics_take(telemetry->metrics, peer->cell, in->samples[i].name,
			     in->samples[i].kind == TELEMETRY_KIND_HISTOGRAM ? METRIC_HISTOGRAM
									     : METRIC_COUNTER,
			     in->samples[i].value, in->samples[i].failed);
	return 0;
}

/* ---- metrics ------------------------------------------------------------------------------ */

static bool has_series(struct metrics *metrics, const struct metric *metric)
{
	const struct series *const *all;
	size_t n = metrics_series(metrics, &all);

	for (size_t i = 0; i < n; i++)
		if (all[i]->metric == metric)
			return true;
	return false;
}

static int add_waiting(struct cell_call *call, struct metrics *metrics, const char *prefix,
		       struct telemetry_metrics_report *out)
{
	const struct metric *known;
	size_t n = metrics_known(metrics, &known);
	struct telemetry_metric *items =
		cell_arena_calloc(cell_arena(call), n + 1, sizeof *items);

	if (!items)
		return cell_refuse(call, -ENOMEM, "%zu metrics", n);
	out->waiting = items;
	for (size_t i = 0; i < n; i++)
		if (strncmp(known[i].name, prefix, strlen(prefix)) == 0 &&
		    !has_series(metrics, &known[i]))
			items[out->n_waiting++] = (struct telemetry_metric){
				.name = known[i].name,
				.kind = known[i].kind == METRIC_HISTOGRAM
						? TELEMETRY_KIND_HISTOGRAM
						: TELEMETRY_KIND_COUNTER,
				.help = known[i].help,
			};
	return 0;
}

static int metrics(struct cell_call *call, void *self, const struct telemetry_metrics_query *in,
		   struct telemetry_metrics_report *out)
{
	struct telemetry *telemetry = self;
	const struct series *const *all;
	struct telemetry_series *items;
	size_t n;

	shared_read(telemetry->shared);
	n = metrics_series(telemetry->metrics, &all);
	items = cell_arena_calloc(cell_arena(call), n + 1, sizeof *items);
	if (!items)
		return cell_refuse(call, -ENOMEM, "%zu series", n);
	*out = (struct telemetry_metrics_report){ .series = items };
	for (size_t i = 0; i < n; i++) {
		const struct series *series = all[i];
		struct telemetry_series *item = &items[out->n_series];
		uint64_t *buckets;

		if (strncmp(series->metric->name, in->prefix, strlen(in->prefix)) != 0)
			continue;
		*item = (struct telemetry_series){
			.name = series->metric->name,
			.help = series->metric->help,
			.cell = series->cell,
			.failed = series->failed,
			.sum = series->sum,
			.count = series->count,
			.labels = series->labels,
		};
		out->n_series++;
		if (series->metric->kind == METRIC_COUNTER)
			continue;
		/* The table may move while the reply waits for room. */
		buckets = cell_arena_alloc(cell_arena(call), sizeof series->buckets);
		if (!buckets)
			return cell_refuse(call, -ENOMEM, "buckets of '%s'", series->metric->name);
		memcpy(buckets, series->buckets, sizeof series->buckets);
		item->kind = TELEMETRY_KIND_HISTOGRAM;
		item->n_bounds = METRIC_BOUNDS;
		item->bounds = metric_bounds;
		item->n_buckets = METRIC_BOUNDS + 1;
		item->buckets = buckets;
	}
	return add_waiting(call, telemetry->metrics, in->prefix, out);
}

static int snapshot(struct cell_call *call, void *self, struct telemetry_snapshot_report *out)
{
	return scrape_take(call, self, out);
}

static int exposition(struct cell_call *call, void *self,
		      struct telemetry_exposition_text *out)
{
	return scrape_text(call, self, &out->text);
}

static int counts(struct cell_call *, void *self, struct telemetry_counts_report *out)
{
	struct telemetry *telemetry = self;
	const struct metrics_counts *counts = metrics_counts(telemetry->metrics);
	const struct series *const *all;

	shared_read(telemetry->shared);
	*out = (struct telemetry_counts_report){
		.spans = telemetry->spans,
		.samples = counts->samples,
		.dropped_by_programs = telemetry->dropped_by_programs,
		.refused = telemetry->refused + counts->refused,
		.no_room = counts->no_room,
		.series = (uint32_t)metrics_series(telemetry->metrics, &all),
		.series_max = SERIES_MAX,
		.kept_spans = (uint32_t)traces_kept(telemetry->traces),
		.kept_spans_max = SPANS_MAX,
		.http = telemetry->http,
	};
	return 0;
}

const struct telemetry_handlers telemetry_handlers = {
	.record = record,
	.metrics = metrics,
	.traces = rpc_traces,
	.trace = rpc_trace,
	.snapshot = snapshot,
	.exposition = exposition,
	.counts = counts,
};

const struct intake_handlers intake_handlers = { .keep = rpc_intake_keep };
