/* Time zones, from the system's tzdata. "" is UTC. Only for a program with one thread. */
#pragma once

#include "cron.h"

/* Returns 0, or CELL_INVALID_ARGUMENT if this machine has no such zone. */
int zone_check(const char *zone, struct cell_error *err);

/* For a zone that has passed zone_check(). It changes $TZ. */
cron_offset_fn zone_offset;
