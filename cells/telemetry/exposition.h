/* Metrics as others read them: in a snapshot, and in the Prometheus text format 0.0.4. Pure.
 */
#pragma once

#include "metrics.h"
#include "telemetry.cell.h"

/*
 * Append a copy of the metrics of attributes to REPORT, but none whose name it has already.
 * False without memory.
 */
bool exposition_add_metrics(struct telemetry_snapshot_report *report, struct metrics *metrics,
			    struct cell_arena *arena);

/* REPORT as text in ARENA: HELP and TYPE once a metric, buckets cumulative. NULL without
 * memory. */
const char *exposition_text(const struct telemetry_snapshot_report *report,
			    struct cell_arena *arena);

/* "counter", "gauge" or "histogram". */
const char *exposition_kind(enum telemetry_kind kind);
