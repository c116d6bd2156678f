/* From what the messages of telemetry say to the spans of traces.h. Pure. */
#pragma once

#include "telemetry.cell.h"
#include "traces.h"

struct records_span;

/* False if IN makes no sense. */
bool span_read(struct span *ret_span, const struct telemetry_span *in);

/* The same for a span from shared memory. SPAN keeps its cell and instance. */
bool span_copy(struct span *span, const struct records_span *in, const char *name);

/* traces_find() for people: 0, CELL_NOT_FOUND or CELL_INVALID_ARGUMENT. */
int traces_resolve(const struct traces *traces, const char *digits,
		   uint8_t ret_id[TRACE_ID_SIZE], struct cell_error *err);
