/* The metrics of calls and of HTTP requests, from an instance's reply to Ops.Stats. Pure. */
#pragma once

#include "figures.cell.h"
#include "sheet.h"

/* One instance, as its series name it. */
struct counted {
	char cell[64], version[64];
	struct sheet last; /* see sheet_rise() */
};

/* Add to TOTAL what has risen since the instance's last STATS, and its gauges to NOW. */
void calls_take(struct sheet *total, struct sheet *now, struct counted *instance,
		const struct figures_stats *stats);
