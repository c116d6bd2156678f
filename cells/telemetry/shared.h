/*
 * The spans and metrics that programs keep in shared memory: see cell/internal/records.h.
 * Nothing reads them until somebody asks, a program's ring fills up, or the program ends.
 */
#pragma once

#include <cell/call.h>

struct shared;
struct telemetry;

/* Serve Shared of figures.proto. Sets TELEMETRY->shared. 0, or an error that CALL has. */
int shared_open(struct telemetry *telemetry, struct cell_call *call);
/* After cell_close(), which has ended all programs' connections. Accepts NULL. */
void shared_free(struct shared *shared);

/* Take all that is new. Never waits. */
void shared_read(struct shared *shared);
/* Only the spans. Call it before newer ones are kept, so that the last trace stays the last.
 */
void shared_read_spans(struct shared *shared);
