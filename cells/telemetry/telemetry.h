/* What the telemetry cell holds; its handlers and macros take a struct telemetry as `self`. */
#pragma once

#include "metrics.h"
#include "targets.h"
#include "traces.h"

#include <cell/kit.h>

struct intake_handlers;
struct telemetry_handlers;

struct telemetry {
	struct metrics *metrics;
	struct traces *traces;
	struct scraper *scraper;
	struct shared *shared;
	struct targets targets;
	struct otlp *otlp; /* NULL: nothing is exported */
	uint64_t spans, refused, dropped_by_programs;
	char http[160]; /* where metrics are served, or why not */
	char http_trouble[256]; /* the health, unless the export has a trouble */
};

extern const struct intake_handlers intake_handlers;
extern const struct telemetry_handlers telemetry_handlers;
extern const struct cell_kit telemetry_kit;
