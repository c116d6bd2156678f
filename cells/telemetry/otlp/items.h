/* Spans, log lines and metrics in OTLP's form. Pure. */
#pragma once

#include "queue.h"

#define PAIRS_MAX 8

/* Attributes. Zero it first. It points into itself, so do not copy it. */
struct pairs {
	size_t n;
	struct otlp_pair list[PAIRS_MAX];
	struct otlp_value values[PAIRS_MAX];
};

void pairs_add_text(struct pairs *pairs, const char *key, const char *text);

struct log_line;
struct span;
struct telemetry_snapshot_report;

void items_add_span(struct queue *queue, const struct span *span);
void items_add_line(struct queue *queue, const struct log_line *line);
/* ARENA is for scratch. */
void items_add_metrics(struct queue *queue, const struct telemetry_snapshot_report *snapshot,
		       struct cell_arena *arena);
