#include "resume.h"

#include "position.h"

#include <cell/cell.h>
#include <cell/context.h>
#include <cell/extend.h>
#include <cell/origin.h>
#include <stdlib.h>
#include <string.h>

#define READ_MS 30000

static int out_of_memory(struct cell_call *call)
{
	return cell_refuse_as(call, CELL_ORIGIN_SERVER, CELL_RESOURCE_EXHAUSTED,
			      "no memory to resume a stream");
}

/* A call may last for days, so REPLY cannot stay in its arena. */
static int stored_keep(struct resume *resume, struct cell_call *call,
		       const struct stream_replayed *reply)
{
	const struct cell_message_type *type = &stream_replayed_type;
	uint8_t *bytes = cell_arena_alloc(cell_arena(call), type->bound(reply));
	struct stream_replayed copy;
	size_t len;
	int r;

	if (!bytes)
		return out_of_memory(call);
	len = (size_t)(type->encode(reply, bytes) - bytes);
	r = type->decode(&copy, bytes, len, 0, &resume->stored_arena, cell_error_slot(call));
	if (r == 0)
		resume->stored = copy;
	return r;
}

static int stored_read(struct resume *resume, struct cell_call *call)
{
	const struct stream_replaying request = { .topic = resume->topic,
						  .group = resume->group,
						  .after = resume->id ? &resume->position
								      : NULL };
	const struct cell_arena_mark mark = cell_mark(call);
	struct stream_replayed reply;
	int r;

	/* The feed may set it again while this waits. */
	resume->is_behind = false;
	cell_arena_reset(&resume->stored_arena);
	r = stream_replay(cell_within_ms(cell_to_default(call), READ_MS), &request, &reply);
	if (r == 0)
		r = stored_keep(resume, call, &reply);
	cell_rewind(call, mark);
	if (r < 0 || resume->stored.has_more)
		resume->is_behind = true;
	return r;
}

static int position_init(struct resume *resume, struct cell_call *call,
			 const struct stream_position *from)
{
	const size_t size = from->n_offsets * sizeof *from->offsets;

	resume->offsets = cell_arena_alloc(&resume->arena, size);
	if (!resume->offsets)
		return out_of_memory(call);
	resume->position = *from;
	resume->position.offsets = memcpy(resume->offsets, from->offsets, size);
	resume->id = cell_arena_alloc(&resume->arena, POSITION_ID_SIZE(from->n_offsets));
	return resume->id ? 0 : out_of_memory(call);
}

int cell_resume_begin(struct resume *resume, struct cell_call *call, const char *after)
{
	struct stream_position position;
	int r;

	if (!*after)
		return stored_read(resume, call)
			       ?: position_init(resume, call, resume->stored.next);
	r = cell_position_read(after, cell_arena(call), &position);
	if (r == -ENOMEM)
		return out_of_memory(call);
	if (r < 0)
		return cell_refuse(call, CELL_OUT_OF_RANGE,
				   "this is no id of a message; start again without it");
	r = position_init(resume, call, &position);
	if (r < 0)
		return r;
	r = stored_read(resume, call);
	/* An EventSource gives up at a bad status. So the first wait tries again. */
	return r == CELL_UNAVAILABLE ? 0 : r;
}

void cell_resume_deinit(struct resume *resume)
{
	cell_arena_deinit(&resume->arena);
	cell_arena_deinit(&resume->stored_arena);
	*resume = (struct resume){ 0 };
}

int cell_resume_next(struct resume *resume, struct cell_call *call,
		     const struct stream_record **ret_record)
{
	struct stream_replayed *stored = &resume->stored;
	const struct stream_record *record;

	while (!stored->n_records) {
		int r;

		/* The last offsets of a reply may have no record. */
		if (stored->next) {
			memcpy(resume->offsets, stored->next->offsets,
			       resume->position.n_offsets * sizeof *resume->offsets);
			resume->position.time_ms = stored->next->time_ms;
			stored->next = NULL;
		}
		if (!resume->is_behind) {
			*ret_record = NULL;
			return 0;
		}
		r = stored_read(resume, call);
		if (r < 0)
			return r;
	}
	record = stored->records++;
	stored->n_records--;
	resume->offsets[record->partition] = record->offset + 1;
	resume->position.time_ms = record->time_ms;
	*ret_record = record;
	return 0;
}

struct resume_place cell_resume_place(struct cell_call *call)
{
	struct resume_place place;
	char *at;

	place.log =
		(uint32_t)strtoul(cell_call_value(call, RESUME_PLACE_VALUE) ?: "", &at, 10);
	place.partition = (uint32_t)strtoul(at, &at, 10);
	place.offset = strtoull(at, &at, 10);
	place.time_ms = strtoll(at, NULL, 10);
	return place;
}

bool cell_resume_take(struct resume *resume, struct resume_place place)
{
	struct stream_position *position = &resume->position;

	if (place.log != position->log || place.partition >= position->n_offsets ||
	    place.offset > resume->offsets[place.partition]) {
		resume->is_behind = true;
		return false;
	}
	if (place.offset < resume->offsets[place.partition]) {
		/* It is a repeat. But if it is newer, a restore may have replaced the topic.
		 */
		if (place.time_ms > position->time_ms)
			resume->is_behind = true;
		return false;
	}
	resume->offsets[place.partition]++;
	position->time_ms = place.time_ms;
	return true;
}
