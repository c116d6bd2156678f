/* The copy tells consensus when it is full, so that a member with room leads. */
#include "raft.h"

#include "stream.h"

#include <cell/extend.h>

/* A committed entry must find room in the copy, so the copy counts as full a little early. */
#define FULL_BYTES ((uint64_t)16 << 20)
#define ROUND_MS   1000

bool room_report(struct raft *raft, struct cell_call *call)
{
	struct cell_store *map = raft->copy.store.map;
	const struct logs_room room = { .log = raft->opened.log,
					.is_full = map && cell_store_room(map) < FULL_BYTES };
	struct logs_outlook outlook;
	int r;

	raft->full.code = 0;
	if (room.is_full)
		(void)cell_fail(&raft->full, CELL_RESOURCE_EXHAUSTED,
				"the store of %s is full: make room on its disk, or raise "
				"CELL_STREAM_MAX if it is set",
				raft->self->node);
	if (!room.is_full && !raft->must_report_room)
		return false;
	r = logs_report_room(cell_within_ms(call, ROUND_MS), &room, &outlook);
	raft->must_report_room = room.is_full || (r < 0 && r != CELL_UNIMPLEMENTED);
	return r == 0 && room.is_full && outlook.has_other_leader;
}

static void room_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct raft *raft = userdata;

	cell_idle_begin(call);
	while (cell_sleep_ms(call, ROUND_MS) == 0 && raft->is_followed) {
		(void)room_report(raft, call);
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
	raft->full.code = 0;
	raft->has_room_task = false;
}

void room_watch(struct raft *raft, struct cell_call *call)
{
	raft->must_report_room = true;
	(void)room_report(raft, call);
	if (!raft->has_room_task)
		raft->has_room_task = cell_spawn_task(raft->self->root, room_task, raft) == 0;
}
