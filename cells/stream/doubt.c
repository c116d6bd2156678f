#include "doubt.h"

#include "handover.h"
#include "progress.h"

#include <stdio.h>

static int doubt_store(struct group *group, struct cell_call *call, struct log *log,
		       uint32_t partition, const struct topics_doubt *doubt)
{
	const struct progress_place place = progress_place_of(group, log, partition);

	return progress_note_write(&place, call, "doubt", &topics_doubt_type, doubt);
}

int doubt_begin(struct lane *lane, struct cell_call *call, uint64_t position)
{
	struct group *group = lane->group;
	const struct progress_place place =
		progress_place_of(group, group->log, lane->partition);
	struct topics_doubt left = { 0 };
	int r;

	if (!group->declared.is_released)
		return 0;
	r = progress_note_read(&place, call, "doubt", &topics_doubt_type, &left);
	if (r < 0)
		return r;
	if (left.cell && !is_own_cell(&group->declared, left.cell))
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "%s may have handled messages from %u:%" PRIu64
				   " on, but has not answered; to deliver them, run: "
				   "cell stream seek %s %s here --accept-repeats",
				   left.cell, lane->partition,
				   left.offset > position ? left.offset : position,
				   group->topic->present_name, group->present_name);
	if (left.cell && !*lane->doubt.cell)
		cell_log(CELL_LOG_INFO, "deliver", "answers_unknown", "topic=%s group=%s",
			 group->topic->present_name, group->present_name);
	/* The lane may try to open again, and then finds its own note. */
	if (!*lane->doubt.cell)
		lane->doubt.is_inherited = left.cell != NULL;
	(void)snprintf(lane->doubt.cell, sizeof lane->doubt.cell, "%s", group->declared.cell);
	return doubt_store(group, call, group->log, lane->partition,
			   &(struct topics_doubt){ .cell = lane->doubt.cell });
}

int doubt_end(struct lane *lane, struct cell_call *call)
{
	struct topics_doubt doubt = { .cell = lane->doubt.cell, .offset = SCHEDULE_NEVER };
	const bool is_inherited = lane->doubt.is_inherited;
	struct group *group = lane->group;

	if (!*doubt.cell || (is_inherited && !lane->is_open))
		return 0;
	if (lane->is_open)
		doubt.offset = schedule_first_in_doubt(&lane->schedule,
						       is_inherited ? lane->opened_end : 0);
	if (doubt.offset == SCHEDULE_NEVER)
		return doubt_store(group, call, group->log, lane->partition, NULL);
	return doubt_store(group, call, group->log, lane->partition, &doubt);
}

int doubt_accept(struct group *group, struct cell_call *call, uint32_t partition)
{
	return doubt_store(group, call, topic_log(group->self, group->topic), partition,
			   &(struct topics_doubt){ .cell = group->declared.cell });
}
