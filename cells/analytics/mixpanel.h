/* The requests and replies of Mixpanel's import API. Pure. */
#pragma once

#include "event.h"

/* The body for a checked BATCH, in ARENA. NULL without memory. */
const char *mixpanel_write(const struct analytics_batch *batch, struct cell_arena *arena);

/*
 * Read the reply to N events. Returns 0 if each was taken or refused for good. REFUSALS has
 * N places, and gets the reason for each refused event, in ARENA. After CELL_UNAVAILABLE,
 * send all again.
 */
int mixpanel_read(unsigned status, struct cell_bytes body, const char **refusals, size_t n,
		  struct cell_arena *arena, struct cell_error *err);
