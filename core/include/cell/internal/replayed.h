/* What `cell restore --to` tells the keeper of schedules. Its own table is older than others.
 */
#pragma once

#define REPLAYED_CELL "jobs"
/* Its keys of consensus begin so. A schedule's position is PROGRAM/NAME behind that. */
#define REPLAYED_KEYS REPLAYED_CELL "/"

/*
 * In its state folder, for good: "MOMENT SKIPPED", each in microseconds since 1970.
 * Replicated tables are as of MOMENT. No time up to SKIPPED begins a run. The keys tell which
 * later ones are taken.
 */
#define REPLAYED_FILE "replayed"
