#include "replay.h"

#include "follow.h"

#include <cell/internal/array.h>
#include <cell/internal/fnv.h>
#include <cell/internal/memory.h>

/* Of one reply. Each listener that is behind holds one. */
#define REPLY_RECORDS 256
#define REPLY_BYTES   ((size_t)256 << 10)

struct replay {
	struct cell_call *call;
	struct group *group;
	struct log *log;
	const struct stream_position *after; /* NULL: it begins at the end */
	struct stream_position next;
	uint64_t *offsets; /* of `next` */
	size_t n_records, n_bytes;
	struct stream_replayed *out;
};

uint32_t replay_log_id(const struct stream *self, const struct topic *topic,
		       const struct log *log)
{
	const char *place = log == &self->local.log ? self->node : log->kind;

	return fnv32(fnv32_text(topic->name), place, strlen(place));
}

static int refuse_foreign(struct replay *it)
{
	return cell_refuse(
		it->call, CELL_OUT_OF_RANGE,
		"this id is from another topic, or from before a move or a restore; "
		"start again without it");
}

/*
 * A restore gives old offsets to new records, but not old times. This sets the time of the
 * record before the position, if that is kept. On a broker, it may be any distance away.
 */
static int time_read(struct replay *it, struct log_bounds bounds)
{
	const struct log_range range = { .topic = it->group->topic->name,
					 .from = it->offsets[0] - 1,
					 .max = 1 };
	const bool is_broker = !it->log->ops->trim;
	struct log_batch batch;
	int r;

	if (is_broker || it->offsets[0] <= bounds.first)
		return 0;
	r = it->log->ops->read(it->log, it->call, &range, &batch);
	if (r < 0)
		return r;
	if (batch.n && batch.records->offset == range.from)
		it->next.time_ms = batch.records->time_ms;
	if (it->after && it->after->time_ms != it->next.time_ms)
		return refuse_foreign(it);
	return 0;
}

static int record_add_to_reply(struct replay *it, const struct stream_record *record)
{
	struct stream_record copy = { .partition = record->partition,
				      .offset = record->offset,
				      .time_ms = record->time_ms };
	struct cell_bytes value;
	const enum outcome outcome = deliver_request(it->group, it->call, record, &value);

	if (outcome == OUTCOME_UNREACHED)
		return cell_wrap(cell_error_slot(it->call), CELL_UNAVAILABLE, "topic %s",
				 it->group->topic->present_name);
	it->next.time_ms = record->time_ms;
	it->n_records++;
	it->n_bytes += record->n_value;
	/* No subscriber can read it. The delivery to the instances reports that. */
	if (outcome == OUTCOME_BROKEN)
		return 0;
	copy.n_value = value.len;
	copy.value = value.at;
	return cell_append(it->call, it->out->n_records, it->out->records, copy);
}

/* Read the bounds of PARTITION, and check that the caller's position is within them. */
static int bounds_check(struct replay *it, uint32_t partition, struct log_bounds *bounds)
{
	int r = it->log->ops->bounds(it->log, it->call, it->group->topic->name, partition,
				     bounds);

	if (r < 0 || !it->after)
		return r;
	if (it->after->offsets[partition] > bounds->end)
		return refuse_foreign(it);
	if (it->after->offsets[partition] < bounds->first)
		return cell_refuse(it->call, CELL_OUT_OF_RANGE,
				   "this id is too old: later messages are no longer kept; "
				   "start again without it");
	return 0;
}

static int batch_read(struct replay *it, uint32_t partition)
{
	const struct log_range range = { .topic = it->group->topic->name,
					 .partition = partition,
					 .from = it->offsets[partition],
					 .max = REPLY_RECORDS - it->n_records,
					 .max_bytes = REPLY_BYTES - it->n_bytes,
					 .waits = true };
	struct log_batch batch;
	int r = it->log->ops->read(it->log, it->call, &range, &batch);

	if (r < 0)
		return r;
	/* Retention may have made this gap just now. */
	if (!batch.n || batch.records->offset != range.from)
		r = bounds_check(it, partition, &(struct log_bounds){ 0 });
	for (size_t i = 0; r == 0 && i < batch.n; i++)
		r = record_add_to_reply(it, &batch.records[i]);
	it->offsets[partition] = batch.next;
	return r;
}

static int partition_read(struct replay *it, uint32_t partition)
{
	const bool has_room = it->n_records < REPLY_RECORDS && it->n_bytes < REPLY_BYTES;
	uint64_t *offset = &it->offsets[partition];
	struct log_bounds bounds;
	int r = bounds_check(it, partition, &bounds);

	if (r < 0)
		return r;
	*offset = it->after ? it->after->offsets[partition] : bounds.end;
	r = time_read(it, bounds);
	if (r == 0 && has_room && *offset < bounds.end)
		r = batch_read(it, partition);
	if (*offset < bounds.end)
		it->out->has_more = true;
	return r;
}

static int replay_run(struct replay *it)
{
	struct cell_arena *arena = cell_arena(it->call);
	const struct group *group = it->group;
	const uint32_t n = group->topic->partitions;

	it->offsets = cell_arena_calloc(arena, n, sizeof *it->offsets);
	if (!it->offsets)
		return no_memory(cell_error_slot(it->call), "%u partitions", n);
	it->next = (struct stream_position){
		.log = replay_log_id(group->self, group->topic, it->log),
		.time_ms = it->after ? it->after->time_ms : 0,
		.n_offsets = n,
		.offsets = it->offsets,
	};
	if (it->after && (it->after->log != it->next.log || it->after->n_offsets != n))
		return refuse_foreign(it);
	for (uint32_t i = 0; i < n; i++) {
		int r = partition_read(it, i);

		if (r < 0)
			return r;
	}
	it->out->next = arena_copy(arena, &it->next, sizeof it->next);
	return it->out->next ? 0 : no_memory(cell_error_slot(it->call), "a position");
}

int replay_serve(struct cell_call *call, void *self, const struct stream_replaying *in,
		 struct stream_replayed *out)
{
	struct group *group = group_named(self, in->topic, in->group);
	struct replay it = { .call = call, .group = group, .after = in->after, .out = out };
	int r;

	/* In a rollout, an instance may run before this node has its release. */
	if (!group)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "topic %.128s has no group '%.64s' yet", in->topic,
				   in->group);
	r = follow_check_caller(self, call, group->topic);
	if (r < 0)
		return r;
	r = move_await(self, call, group->topic) ?: topic_refresh(self, call, group->topic);
	if (r < 0)
		return r;
	it.log = topic_log(self, group->topic);
	return replay_run(&it);
}
