/* A copy tells consensus when it is full, so that one with room leads. */
#include "inside.h"

#include <cell/cell.h>

/* A copy with less room counts as full. It still takes the commits that fit. */
#define FULL_BYTES ((uint64_t)16 << 20)
#define REPORT_MS  1000

bool room_report(struct replica *replica, struct cell_call *call)
{
	const struct cell_error before = *cell_error(call);
	struct logs_room room = { .log = replica->log };
	struct logs_outlook outlook;
	int r;

	room.is_full = replica->copy && replica->n_holders > 1 &&
		       cell_store_room(replica->copy->store) < FULL_BYTES;
	if (room.is_full)
		health_set(&replica->context->health, &replica->room_trouble,
			   "the copy of '%s' is full, or nearly so: make room on its disk, "
			   "or raise CELL_CELLDB_MAX if it is set",
			   replica->name);
	else
		health_clear(&replica->context->health, &replica->room_trouble);
	if (!room.is_full && !replica->must_report_room)
		return false;
	r = logs_report_room(cell_within_ms(call, REPORT_MS), &room, &outlook);
	replica->must_report_room = room.is_full || r < 0;
	*cell_error_slot(call) = before;
	return r == 0 && room.is_full && outlook.has_other_leader;
}
