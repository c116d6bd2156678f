/*
 * A sheet: series of the built-in metrics, sorted by name and labels. Pure, and of bounded
 * size. A series that finds no room is left out, and counted.
 */
#pragma once

#include "metrics.h"
#include "telemetry.cell.h"

#define FAMILY_LABELS_MAX 5
#define SHEET_BUCKETS     (METRIC_BOUNDS + 1)

/* A metric. It must outlive every sheet. All get the label `node` as well. */
struct family {
	const char *name;
	enum telemetry_kind kind;
	const char *help;
	const char *labels[FAMILY_LABELS_MAX + 1];
};

/* The values of a family's labels, in their order. NULL serves a family without any. */
#define LABELS(...) ((const char *const[]){ __VA_ARGS__ })

/* One that has only its limit set is empty. */
struct sheet {
	size_t max, n, room;
	struct row **rows;
	uint64_t no_room;
};

/* It is empty afterwards, and keeps its limit. */
void sheet_clear(struct sheet *sheet);

/* Add VALUE to a counter or a gauge. A new series starts at 0. */
void sheet_add(struct sheet *sheet, const struct family *family, const char *const *labels,
	       double value);
/* Make it VALUE, unless it is larger. */
void sheet_raise(struct sheet *sheet, const struct family *family, const char *const *labels,
		 double value);
/* Add all counters and gauges of OTHER. */
void sheet_merge(struct sheet *sheet, const struct sheet *other);

/* What one instance has counted since its start. */
struct reading {
	double value;                    /* of a histogram: the sum */
	uint64_t buckets[SHEET_BUCKETS]; /* of a histogram */
};

/*
 * Add to TOTAL how far an instance's counter or histogram has risen since its reading in
 * LAST, which becomes NOW. A reading that is older, or comes twice, adds nothing.
 */
void sheet_rise(struct sheet *total, struct sheet *last, const struct family *family,
		const char *const *labels, const struct reading *now);

/* Drop the series that nothing has written since the last call, if the sheet is nearly full.
 */
void sheet_sweep(struct sheet *sheet);

/* Sum up the N COUNTS of an Ops histogram in the buckets of READING. Returns their number. */
uint64_t reading_of_latency(struct reading *reading, const uint64_t *counts, size_t n);
/* A guess at the sum, from the middle of each bucket. */
double reading_guess_sum(const struct reading *reading);

/* Append a copy of the sheet's families to REPORT, which names the node. False without
 * memory. */
bool sheet_export(const struct sheet *sheet, struct cell_arena *arena,
		  struct telemetry_snapshot_report *report);
