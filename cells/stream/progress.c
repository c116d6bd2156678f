#include "progress.h"

#include "raft.h"

#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <stdio.h>

struct progress_place progress_place_of(const struct group *group, struct log *log,
					uint32_t partition)
{
	return (struct progress_place){ .self = group->self,
					.log = log,
					.topic = group->topic,
					.group = group->name,
					.partition = partition };
}

static bool is_in_raft(const struct progress_place *place)
{
	return place->log == &place->self->raft->copy.log;
}

static char *note_name(char out[static NOTE_NAME_SIZE], const struct progress_place *place,
		       const char *kind)
{
	(void)snprintf(out, NOTE_NAME_SIZE, "%s %s %s %u", kind, place->topic->name,
		       place->group, place->partition);
	return out;
}

int progress_note_read(const struct progress_place *place, struct cell_call *call,
		       const char *kind, const struct cell_message_type *type,
		       void *ret_message)
{
	struct stream *self = place->self;
	char name[NOTE_NAME_SIZE];
	struct cell_bytes note;
	int r;

	if (!is_in_raft(place))
		r = store_note(&self->local.store, call, note_name(name, place, kind), &note);
	else
		r = raft_note(self->raft, call, note_name(name, place, kind), &note);
	if (r < 0 || !note.len)
		return r;
	return message_decode(cell_arena(call), type, note, ret_message,
			      cell_error_slot(call));
}

int progress_note_write(const struct progress_place *place, struct cell_call *call,
			const char *kind, const struct cell_message_type *type,
			const void *message)
{
	struct stream *self = place->self;
	struct cell_bytes value = { 0 };
	char name[NOTE_NAME_SIZE];

	if (message)
		value = message_encode(cell_arena(call), type, message);
	if (message && !value.at)
		return no_memory(cell_error_slot(call), "a position");
	return embedded_note(is_in_raft(place) ? &self->raft->copy : &self->local, call,
			     note_name(name, place, kind), value);
}

/* A broker's topic may have been made again, and have other records at these offsets. */
static int progress_check(const struct progress_place *place, struct cell_call *call,
			  const struct topics_progress *progress, bool *ret_is_valid)
{
	const struct log_range last = { .topic = place->topic->name,
					.partition = place->partition,
					.from = progress->end - 1,
					.max = 1,
					.max_bytes = 1,
					.waits = true };
	struct log_batch batch = { 0 };
	struct log *log = place->log;
	struct log_bounds bounds;
	int r = log->ops->bounds(log, call, last.topic, last.partition, &bounds);

	if (r == 0 && last.from >= bounds.first && last.from < bounds.end)
		r = log->ops->read(log, call, &last, &batch);
	if (r < 0)
		return r;
	*ret_is_valid = batch.n && batch.records->offset == last.from &&
			batch.records->time_ms == progress->time_ms;
	return 0;
}

int progress_load(const struct progress_place *place, struct cell_call *call,
		  uint64_t position, struct topics_progress *ret_progress)
{
	struct topics_progress stored = { 0 };
	bool is_valid = false;
	int r = progress_note_read(place, call, "done", &topics_progress_type, &stored);

	/* A seek by an earlier release leaves it behind. */
	if (r == 0 && stored.position <= position && position < stored.end)
		r = progress_check(place, call, &stored, &is_valid);
	if (r < 0)
		return r;
	*ret_progress = is_valid ? stored : (struct topics_progress){ 0 };
	return 0;
}

int progress_forget(struct group *group, struct cell_call *call, uint32_t partition)
{
	const struct progress_place place =
		progress_place_of(group, topic_log(group->self, group->topic), partition);

	return progress_note_write(&place, call, "done", &topics_progress_type, NULL);
}

/* ---- lanes ---- */

static bool is_ahead(const struct schedule *schedule)
{
	return schedule->done_end > schedule_position(schedule);
}

bool progress_is_due(const struct lane *lane)
{
	const struct group *group = lane->group;

	if (group->share.generation != group->log->generation)
		return false;
	return is_ahead(&lane->schedule) &&
	       lane->schedule.n_finished != lane->n_finished_stored;
}

int progress_store(struct lane *lane, struct cell_call *call)
{
	const struct progress_place place =
		progress_place_of(lane->group, lane->group->log, lane->partition);
	const uint64_t n_finished = lane->schedule.n_finished;
	struct topics_progress progress;
	int r;

	if (schedule_save(&lane->schedule, cell_arena(call), &progress) < 0)
		return no_memory(cell_error_slot(call), "a position");
	progress.position = lane->committed;
	r = progress_note_write(&place, call, "done", &topics_progress_type, &progress);
	if (r < 0)
		return cell_wrap(cell_error_slot(call), r, "cannot store its position");
	lane->n_finished_stored = n_finished;
	return 0;
}

int progress_restore(struct lane *lane, struct cell_call *call)
{
	const struct progress_place place =
		progress_place_of(lane->group, lane->group->log, lane->partition);
	struct topics_progress progress;
	int r = progress_load(&place, call, lane->committed, &progress);

	if (r == 0 && schedule_restore(&lane->schedule, &progress) < 0)
		return no_memory(cell_error_slot(call), "a position");
	return r;
}
