#include <cell/internal/mesh_clock.h>

#include "clocks.cell.h"
#include "core.cell.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/clock.h>
#include <cell/test_node.h>
#include <stdlib.h>

#define RETRY_MS 1000
#define AWAIT_MS 3000
/* The last offset outlasts a restart of the gateway, but not the loss of all other nodes. */
#define HOLDOVER_US (60 * CELL_TIME_SECOND)

static void time_take(struct mesh_clock *clock, const struct clocks_mesh_time *time)
{
	if (time->is_known) {
		clock->offset_us = time->offset_us;
		clock->lost_us = 0;
		condition_wake(&clock->known);
	} else if (clock->is_known) {
		clock->lost_us = (int64_t)clock_us(CLOCK_BOOTTIME);
	}
	clock->is_known = time->is_known;
}

static int watch(struct mesh_clock *clock, struct cell_call *call)
{
	struct clocks_watch_cursor times = clocks_watch(call);
	const struct clocks_mesh_time *time;

	while ((time = clocks_watch_next(&times)))
		time_take(clock, time);
	return clocks_watch_end(&times);
}

static void follow_task(struct cell_call *call, void *clock)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct core_node_status status;

	cell_idle_begin(call);
	do {
		bool is_old_gateway;

		cell_rewind(call, mark);
		if (core_status(call, &status) < 0)
			continue;
		if (!*status.gateway) {
			time_take(clock, &(struct clocks_mesh_time){ .is_known = true });
			break;
		}
		is_old_gateway = watch(clock, call) == CELL_UNIMPLEMENTED;
		time_take(clock, &(struct clocks_mesh_time){ .is_known = is_old_gateway });
	} while (cell_sleep_ms(call, RETRY_MS) == 0);
	cell_idle_end(call);
}

int mesh_clock_start(struct mesh_clock *clock, struct cell_call *root)
{
	int r;

	if (clock->is_started)
		return 0;
	r = cell_spawn_task(root, follow_task, clock);
	clock->is_started = r == 0;
	return r;
}

int mesh_clock_await(struct mesh_clock *clock, struct cell_call *call)
{
	int r = 0;

	if (!clock->is_known && !clock->has_waited)
		r = condition_wait_ms(&clock->known, call, AWAIT_MS);
	clock->has_waited |= r == 0;
	return r;
}

/* The mesh's time, or OWN if that agrees with it. */
static cell_time corrected(const struct mesh_clock *clock, cell_time own)
{
	const int64_t offset_us = clock ? clock->offset_us : 0;
	int64_t boot_us, lost_us;
	cell_time mesh;

	if (!offset_us)
		return own;
	boot_us = (int64_t)clock_us(CLOCK_BOOTTIME);
	lost_us = clock->lost_us;
	if (lost_us && boot_us - lost_us > HOLDOVER_US)
		return own;
	mesh = boot_us + offset_us + cell_time_ahead();
	return llabs(mesh - own) > MESH_CLOCK_TOLERANCE_US ? mesh : own;
}

cell_time mesh_clock_earliest(const struct mesh_clock *clock)
{
	const cell_time own = cell_time_now(), mesh = corrected(clock, own);

	return mesh < own ? mesh : own;
}

cell_time mesh_clock_latest(const struct mesh_clock *clock)
{
	const cell_time own = cell_time_now(), mesh = corrected(clock, own);

	return mesh > own ? mesh : own;
}
