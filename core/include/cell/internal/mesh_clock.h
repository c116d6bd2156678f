/*
 * The mesh's time, for cells that delete shared data by its age. The gateway measures it; see
 * cell-gateway(8). A zeroed clock gives this node's time, and is not known.
 */
#pragma once

#include <cell/internal/condition.h>
#include <cell/time.h>

/* Clocks that differ by no more agree. */
#define MESH_CLOCK_TOLERANCE_US (5 * CELL_TIME_SECOND)

struct mesh_clock {
	_Atomic int64_t offset_us; /* as in proto/clocks.proto */
	_Atomic int64_t
		lost_us; /* since when that is stale, by CLOCK_BOOTTIME; 0 = it is not */
	bool is_known;   /* else start no deletion */
	bool is_started, has_waited;
	struct condition known;
};

/*
 * Follow the gateway in a task of ROOT, unless CLOCK does so already. CLOCK must outlive the
 * task. Returns what cell_spawn_task() does.
 */
int mesh_clock_start(struct mesh_clock *clock, struct cell_call *root);
/* After the start, wait until the time is known, but only a few seconds. Fails if CALL ends.
 */
int mesh_clock_await(struct mesh_clock *clock, struct cell_call *call);

/*
 * Both are cell_time_now() if that agrees with the mesh's time, or if CLOCK is NULL. Else
 * they are the earlier and the later of the two. Judge an age by the first, and stamp new
 * data with the second: then neither clock alone can shorten its life. For any thread.
 */
cell_time mesh_clock_earliest(const struct mesh_clock *clock);
cell_time mesh_clock_latest(const struct mesh_clock *clock);
