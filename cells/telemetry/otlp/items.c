#include "items.h"

#include "../traces.h"
#include "log.cell.h"
#include "telemetry.cell.h"

#include <cell/cell.h>
#include <cell/internal/text.h>

/* A metric with more series becomes several items, so that each fits into a batch. */
#define POINTS_MAX 256

/* OTLP's numbers. */
enum { KIND_INTERNAL = 1, KIND_SERVER = 2, STATUS_ERROR = 2, CUMULATIVE = 2 };

static void pairs_add(struct pairs *pairs, const char *key, struct otlp_value value)
{
	cell_assert(pairs->n < PAIRS_MAX);
	pairs->values[pairs->n] = value;
	pairs->list[pairs->n] = (struct otlp_pair){ key, &pairs->values[pairs->n] };
	pairs->n++;
}

void pairs_add_text(struct pairs *pairs, const char *key, const char *text)
{
	pairs_add(pairs, key, (struct otlp_value){ .text = text });
}

static void pairs_add_number(struct pairs *pairs, const char *key, uint32_t number)
{
	if (number)
		pairs_add(pairs, key, (struct otlp_value){ NULL, true, number });
}

void items_add_span(struct queue *queue, const struct span *span)
{
	struct otlp_status failed = { cell_status_name(cell_status_from_wire(span->status)),
				      STATUS_ERROR };
	struct pairs pairs = { 0 };

	pairs_add_number(&pairs, "http.response.status_code", span->http_status);
	if (span->status)
		pairs_add_text(&pairs, "error.type", failed.message);
	queue_add(queue, (struct origin){ span->cell, span->instance }, &otlp_span_type,
		  &(struct otlp_span){
			  .n_trace_id = TRACE_ID_SIZE,
			  .trace_id = span->trace_id,
			  .n_span_id = SPAN_ID_SIZE,
			  .span_id = span->span_id,
			  .n_parent_id = span->has_parent ? SPAN_ID_SIZE : 0,
			  .parent_id = span->parent_id,
			  .name = span->name,
			  .kind = span->is_served ? KIND_SERVER : KIND_INTERNAL,
			  .start_ns = span->start_ns,
			  .end_ns = span->start_ns + span->duration_ns,
			  .n_attributes = pairs.n,
			  .attributes = pairs.list,
			  .status = span->status ? &failed : NULL,
		  },
		  1);
}

/* The runtimes add the word trace=ID at the end, so the last one counts. */
static bool trace_find(const char *text, uint8_t ret_id[TRACE_ID_SIZE])
{
	const char *id = NULL;

	for (const char *at = text; (at = strstr(at, "trace=")); at++)
		if ((at == text || at[-1] == ' ') &&
		    strspn(at + 6, "0123456789abcdef") == 2 * TRACE_ID_SIZE)
			id = at + 6;
	for (size_t i = 0; id && i < TRACE_ID_SIZE; i++)
		ret_id[i] = (uint8_t)(hex_digit(id[2 * i]) * 16 + hex_digit(id[2 * i + 1]));
	return id;
}

void items_add_line(struct queue *queue, const struct log_line *line)
{
	static const struct {
		uint32_t number;
		const char *text;
	} severities[] = {
		[LOG_LEVEL_ERR] = { 17, "err" },
		[LOG_LEVEL_WARN] = { 13, "warn" },
		[LOG_LEVEL_INFO] = { 9, "info" },
		[LOG_LEVEL_DEBUG] = { 5, "debug" },
	};
	unsigned level = (unsigned)line->level <= LOG_LEVEL_DEBUG ? (unsigned)line->level : 0;
	uint8_t id[TRACE_ID_SIZE];
	struct pairs pairs = { 0 };

	pairs_add_number(&pairs, "process.pid", line->pid);
	queue_add(queue, (struct origin){ line->cell, line->instance }, &otlp_line_type,
		  &(struct otlp_line){
			  .at_ns = line->at_ns,
			  .observed_ns = line->at_ns,
			  .severity = severities[level].number,
			  .severity_text = severities[level].text,
			  .body = &(struct otlp_value){ .text = line->text },
			  .n_attributes = pairs.n,
			  .attributes = pairs.list,
			  .n_trace_id = trace_find(line->text, id) ? TRACE_ID_SIZE : 0,
			  .trace_id = id,
		  },
		  1);
}

struct points {
	struct pairs labels[POINTS_MAX];
	struct otlp_number numbers[POINTS_MAX];
	struct otlp_histogram histograms[POINTS_MAX];
};

static void add_points(struct queue *queue, const struct telemetry_snapshot_report *snapshot,
		       const struct telemetry_family *family, size_t from,
		       struct points *points)
{
	size_t n =
		family->n_points - from < POINTS_MAX ? family->n_points - from : POINTS_MAX;
	struct otlp_numbers gauge = { .n_points = n, .points = points->numbers };
	struct otlp_numbers sum = { n, points->numbers, CUMULATIVE, true };
	struct otlp_histograms histogram = { n, points->histograms, CUMULATIVE };

	for (size_t i = 0; i < n; i++) {
		const struct telemetry_point *point = &family->points[from + i];
		struct pairs *labels = &points->labels[i];

		labels->n = 0;
		for (size_t j = 0; j < point->n_labels && j < PAIRS_MAX; j++)
			if (*point->labels[j].value)
				pairs_add_text(labels, point->labels[j].name,
					       point->labels[j].value);
		points->numbers[i] = (struct otlp_number){
			.start_ns = snapshot->start_ns,
			.at_ns = snapshot->time_ns,
			.has_value = true,
			.value = point->value,
			.n_attributes = labels->n,
			.attributes = labels->list,
		};
		points->histograms[i] = (struct otlp_histogram){
			.start_ns = snapshot->start_ns,
			.at_ns = snapshot->time_ns,
			.count = point->count,
			.has_sum = true,
			.sum = point->value,
			.n_buckets = point->n_buckets,
			.buckets = point->buckets,
			.n_bounds = family->n_bounds,
			.bounds = family->bounds,
			.n_attributes = labels->n,
			.attributes = labels->list,
		};
	}
	queue_add(queue, (struct origin){ "", 0 }, &otlp_metric_type,
		  &(struct otlp_metric){
			  .name = family->name,
			  .description = family->help,
			  .gauge = family->kind == TELEMETRY_KIND_GAUGE ? &gauge : NULL,
			  .sum = family->kind == TELEMETRY_KIND_COUNTER ? &sum : NULL,
			  .histogram = family->kind == TELEMETRY_KIND_HISTOGRAM ? &histogram
										: NULL,
		  },
		  n);
}

void items_add_metrics(struct queue *queue, const struct telemetry_snapshot_report *snapshot,
		       struct cell_arena *arena)
{
	struct points *points = cell_arena_alloc(arena, sizeof *points);

	for (size_t i = 0; i < snapshot->n_metrics; i++) {
		const struct telemetry_family *family = &snapshot->metrics[i];

		queue->dropped += points ? 0 : family->n_points;
		for (size_t from = 0; points && from < family->n_points; from += POINTS_MAX)
			add_points(queue, snapshot, family, from, points);
	}
}
