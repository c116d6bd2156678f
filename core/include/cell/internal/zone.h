/* Time zones, from the system's tzdata. "" is UTC. Only for a program with one thread. */
#pragma once

#include <cell/error.h>
#include <stdint.h>

/* Returns 0, or CELL_INVALID_ARGUMENT if this machine has no such zone. */
int zone_check(const char *zone, struct cell_error *err);

/*
 * How many seconds ZONE is ahead of UTC at the time AT_S. ZONE must have passed zone_check().
 * This changes $TZ.
 */
int32_t zone_offset(const char *zone, int64_t at_s);
