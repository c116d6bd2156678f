/* From what the messages of telemetry say to the spans of traces.h. Pure. */
#pragma once

#include "telemetry.cell.h"
#include "traces.h"

/* False if IN makes no sense. */
bool span_read(struct span *ret_span, const struct telemetry_span *in);

/* traces_find() for people: 0, CELL_NOT_FOUND or CELL_INVALID_ARGUMENT. */
int traces_resolve(const struct traces *traces, const char *digits,
		   uint8_t ret_id[TRACE_ID_SIZE], struct cell_error *err);
