/*
 * A scrape: ask cellcore and every instance for their figures, and sum them up by cell.
 * Nothing runs between two scrapes.
 */
#pragma once

#include "figures.cell.h"
#include "telemetry.cell.h"

struct scraper;
struct telemetry;

/* NULL without memory. Free it after cell_exit(), which ends its tasks. */
struct scraper *scraper_new(void);
void scraper_free(struct scraper *scraper); /* accepts NULL */

/* All metrics as they are now, in CALL's arena. Waits. 0, or an error that CALL has. */
int scrape_take(struct cell_call *call, struct telemetry *telemetry,
		struct telemetry_snapshot_report *out);

/* The same as Prometheus' text. */
int scrape_text(struct cell_call *call, struct telemetry *telemetry, const char **ret_text);

/* The handler of Final.HandOver. */
int scrape_hand_over(struct cell_call *call, void *self, const struct figures_stats *in);
