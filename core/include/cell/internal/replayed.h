/* `cell restore --to` tells the deliverers that their local work is older than the rest. */
#pragma once

/* The keys of schedules in consensus begin so. A schedule's position is PROGRAM/NAME behind
 * that. */
#define REPLAYED_KEYS "jobs/"

/*
 * In the state folder of each deliverer: "MOMENT SKIPPED", each in microseconds since 1970.
 * Replicated tables are as of MOMENT. No time up to SKIPPED begins a run. The keys tell which
 * later ones are taken.
 */
#define REPLAYED_FILE "replayed"
