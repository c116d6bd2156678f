/*
 * A holding's report: its instances by revision, and on request their load. It has two
 * halves, so that the instances of all holdings are asked at once. Both need the agent's
 * lock.
 */
#pragma once

#include "../nucleus.h"
#include "instances.h"

struct reading {
	struct holding *holding;
	const struct deploy_measure *measure; /* NULL: no loads */
	struct instances instances;
	struct cell_future *loads; /* one for each instance */
	bool has_metric;               /* it was read */
	uint64_t lent_us; /* CPU time that other cells have spent for it; UINT64_MAX: unknown
			   */
	size_t n_ready;   /* instances, which share that time */
};

/* Set `holding` and `measure` first. Errors are in CALL. */
int meter_begin(struct reading *reading, struct cell_call *call);
/* *RET_REPORT lives in CALL. */
int meter_end(struct reading *reading, struct cell_call *call,
	      struct deploy_cell_report *ret_report);

/* Forget what was measured of HOLDING. */
void meter_forget(struct holding *holding);
