/* The rules for events and batches. Pure. */
#pragma once

#include "analytics.cell.h"
#include "client/bounds.h"

#include <cell/time.h>

#define DAY_US (86400 * CELL_TIME_SECOND)

/* Mixpanel takes 2,000 events and 10 MB. JSON has at most six times the bytes of protobuf. */
#define BATCH_EVENTS_MAX 2000
#define BATCH_BYTES_MAX  ((size_t)512 << 10)

#define EVENT_NAME_RULE                                                                      \
	"a name begins with a letter, and has at most 64 of a-z A-Z 0-9 _ - . and spaces"

bool event_name_is_valid(const char *name);

/* Returns 0, or CELL_INVALID_ARGUMENT for the first event that breaks a rule. */
int events_check(const struct analytics_batch *batch, struct cell_error *err);

/* How many of the first N EVENTS fit into one batch. It is not 0 unless N is. */
size_t events_fit(const struct analytics_event *events, size_t n);
