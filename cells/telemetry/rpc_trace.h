/* The methods of telemetry that take and show spans. */
#pragma once

#include "intake.cell.h"
#include "telemetry.cell.h"
#include "telemetry.h"

/* Keep a copy of SPAN, which is checked, and export it. */
void spans_keep(struct telemetry *telemetry, const struct span *span);

/* Keep the spans of IN, which PEER sent. Counts those that it refuses. */
void rpc_spans_take(struct telemetry *telemetry, const struct telemetry_batch *in,
		    const struct cell_peer *peer);

int rpc_intake_keep(struct cell_call *call, void *self, const struct intake_spans *in);

int rpc_traces(struct cell_call *call, void *self, const struct telemetry_traces_query *in,
	       struct telemetry_traces_report *out);
int rpc_trace(struct cell_call *call, void *self, const struct telemetry_trace_query *in,
	      struct telemetry_trace_report *out);
