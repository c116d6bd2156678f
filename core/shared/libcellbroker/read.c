/*
 * Reading. A request names an offset, but both libraries read ahead through a cursor. So a
 * cursor stays for a while after its request, and the request that starts at its offset gets
 * it.
 */
#include "inside.h"

#include <cell/internal/array.h>
#include <cell/internal/text.h>
#include <cell/internal/timer.h>
#include <inttypes.h>
#include <stdio.h>

#define IDLE_S 10.
/* Each idle cursor holds what it has read ahead. */
#define IDLE_MAX_PER_PARTITION 4
/* A server may say nothing when a topic changes. So ask this often. */
#define CHECK_MS 60000
#define TAKE_MS  2000
/* Less than the pause of librdkafka after a fetch has found no topic. */
#define VERIFY_MS 400
/* Kafka forgets a position some days after its last commit. */
#define RENEW_MS        3600000
#define BATCH_MAX       4096
#define BATCH_MAX_BYTES (4 << 20)

struct cursor {
	struct list node;
	struct broker_cursor *own; /* the driver's; NULL until it is needed */
	char topic[BROKER_TOPIC_MAX + 1];
	uint32_t partition;
	struct progress *progress; /* NULL if it reads for no group */
	uint64_t next;
	struct broker_bounds bounds; /* as of the last check */
	uint64_t check_at_ms, verify_at_ms;
	bool is_old; /* it was idle at the last sweep */
};

static void cursor_close(struct broker *broker, struct cursor *cursor)
{
	if (cursor->own)
		broker->driver->drop(cell_steal(&cursor->own));
}

static void cursor_free(struct broker *broker, struct cursor *cursor)
{
	list_unlink(&cursor->node);
	cursor_close(broker, cursor);
	free(cursor);
}

static void on_sweep(struct ev_loop *loop, ev_timer *sweep, int)
{
	struct broker *broker = cell_container_of(sweep, struct broker, sweep);
	struct cursor *cursor;

	list_walk(cursor, &broker->idle_cursors, struct cursor, node) {
		if (cursor->is_old)
			cursor_free(broker, cursor);
		else
			cursor->is_old = true;
	}
	if (!list_is_empty(&broker->idle_cursors))
		timer_start_after(loop, sweep, IDLE_S);
}

void cursors_init(struct broker *broker)
{
	list_init(&broker->idle_cursors);
	ev_init(&broker->sweep, on_sweep);
}

void cursors_drop(struct broker *broker)
{
	struct cursor *cursor;

	list_walk(cursor, &broker->idle_cursors, struct cursor, node)
		cursor_free(broker, cursor);
}

static struct cursor *cursor_get(struct broker *broker, const struct broker_range *range,
				 struct progress *progress)
{
	struct cursor *cursor, *oldest = NULL;
	size_t n = 0;

	list_walk(cursor, &broker->idle_cursors, struct cursor, node) {
		if (cursor->partition != range->partition ||
		    strcmp(cursor->topic, range->topic) != 0)
			continue;
		if (cursor->next == range->from && cursor->progress == progress) {
			list_unlink(&cursor->node);
			return cursor;
		}
		oldest = n++ ? oldest : cursor;
	}
	if (n >= IDLE_MAX_PER_PARTITION)
		cursor_free(broker, oldest);
	cursor = malloc(sizeof *cursor);
	if (cursor) {
		*cursor = (struct cursor){ .partition = range->partition,
					   .progress = progress,
					   .next = range->from };
		(void)snprintf(cursor->topic, sizeof cursor->topic, "%s", range->topic);
	}
	return cursor;
}

/* After a failure the next check tries again. Reading need not wait for that. */
static void position_renew(struct cell_call *call, struct broker *broker,
			   struct progress *progress)
{
	const uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);
	struct broker_place place = progress->place;

	if (progress->renewed_ms && now_ms < progress->renewed_ms + RENEW_MS)
		return;
	if (strcmp(claims_reader(broker, &place), broker->reader) != 0)
		return;
	if (state_get(call, broker, &place, &place.offset) || !place.offset)
		return;
	if (link_ask(call, broker, commit, &place) == 0)
		progress->renewed_ms = now_ms;
}

static int progress_check(struct cell_call *call, struct broker *broker,
			  const struct cursor *cursor, const struct broker_bounds *bounds)
{
	struct progress *progress = cursor->progress;
	int err = landmark_check(call, broker, progress, bounds, cursor->next);

	if (err)
		return err;
	if (!cursor->own && bounds->is_shared && cursor->next < bounds->first) {
		cell_log(CELL_LOG_WARN, "broker", "retention_passed",
			 "topic=%s group=%s position=%" PRIu64 " first=%" PRIu64,
			 progress->topic, progress->group, cursor->next, bounds->first);
		progress->may_have_lost = true;
	}
	position_renew(call, broker, progress);
	return 0;
}

static int cursor_check(struct cell_call *call, struct broker *broker, struct cursor *cursor,
			const struct broker_range *range)
{
	struct broker_place place = { range->topic, "", range->partition, 0, 0 };
	struct broker_bounds bounds;
	int err = link_ask(call, broker, bounds, &place, &bounds);

	if (!err && cursor->progress)
		err = progress_check(call, broker, cursor, &bounds);
	if (err)
		return err;
	if (range->partitions && bounds.partitions > range->partitions)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "the topic '%s' has grown to %u partitions; read it again",
				   range->topic, bounds.partitions);
	if (cursor->next > bounds.end)
		return cell_refuse(call, CELL_OUT_OF_RANGE,
				   "the topic '%s' ends at %" PRIu64
				   ", before the position %" PRIu64
				   ": the server has lost records",
				   range->topic, bounds.end, cursor->next);
	cursor->bounds = bounds;
	cursor->check_at_ms = clock_ms(CLOCK_MONOTONIC) + CHECK_MS;
	if (cursor->own)
		return 0;
	place.offset = cursor->next =
		cursor->next > bounds.first ? cursor->next : bounds.first;
	return range->waits || cursor->next < cursor->bounds.end
		       ? link_ask(call, broker, open, &place, &cursor->own)
		       : 0;
}

int broker_header_add(struct cell_call *call, struct stream_record *record, const char *name,
		      const void *value, size_t len)
{
	struct stream_header header = { cell_arena_strdup(cell_arena(call), name), len,
					arena_copy(cell_arena(call), value, len) };

	/* Such a name would make the whole reply invalid. */
	for (size_t n, left = strlen(name); left; name += n, left -= n)
		if (!(n = utf8_read(name, left, NULL)))
			return 0;
	return header.name && header.value
		       ? cell_append(call, record->n_headers, record->headers, header)
		       : -ENOMEM;
}

static size_t record_size(const struct stream_record *record)
{
	size_t size = record->n_key + record->n_value;

	for (size_t i = 0; i < record->n_headers; i++)
		size += strlen(record->headers[i].name) + record->headers[i].n_value;
	return size;
}

/* Take what has come. Returns 1 if the batch is full, else what `take` does. */
static int cursor_drain(struct cell_call *call, struct broker *broker, struct cursor *cursor,
			const struct broker_range *range, struct broker_batch *batch,
			size_t *bytes)
{
	struct stream_record record;
	int r;

	while ((r = broker->driver->take(call, cursor->own, &record, &cursor->next)) == 1) {
		record.partition = range->partition;
		if (cell_append(call, batch->n_records, batch->records, record))
			return no_memory(cell_error_slot(call), "records");
		*bytes += record_size(&record);
		if (batch->n_records >= range->max || batch->n_records >= BATCH_MAX ||
		    *bytes >= range->max_bytes || *bytes >= BATCH_MAX_BYTES)
			break;
	}
	return r;
}

static bool is_answered(const struct cursor *cursor, const struct broker_range *range)
{
	if (cursor->progress && cursor->progress->may_have_lost)
		return true;
	return range->waits ? cursor->next > range->from : cursor->next >= cursor->bounds.end;
}

/* Returns 0, an error, or BROKER_REOPEN if the cursor has ended without a record. */
static int cursor_read(struct cell_call *call, struct broker *broker, struct cursor *cursor,
		       const struct broker_range *range, struct broker_batch *batch)
{
	uint64_t until_ms = clock_ms(CLOCK_MONOTONIC) + CHECK_MS;
	size_t bytes = 0;
	int r = 0;

	if (!cursor->own || !range->waits || clock_ms(CLOCK_MONOTONIC) >= cursor->check_at_ms)
		r = cursor_check(call, broker, cursor, range);
	while (!r && cursor->own) {
		r = cursor_drain(call, broker, cursor, range, batch, &bytes);
		if (r || is_answered(cursor, range))
			break;
		if (clock_ms(CLOCK_MONOTONIC) >= until_ms)
			r = BROKER_REOPEN;
		else
			r = broker_check(call, broker)
				    ?: condition_wait_ms(&broker->news, call, TAKE_MS);
	}
	if (r != BROKER_REOPEN)
		return r < 0 ? r : 0;
	cursor_close(broker, cursor);
	return batch->n_records ? 0 : r;
}

/* Make sure that the records just taken are from the topic that the group knows. */
static int cursor_verify(struct cell_call *call, struct broker *broker, struct cursor *cursor)
{
	const uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);

	if (!broker->driver->cursors_outlive_topics || now_ms < cursor->verify_at_ms)
		return 0;
	cursor->verify_at_ms = now_ms + VERIFY_MS;
	return landmark_check(call, broker, cursor->progress, &cursor->bounds, 0);
}

/* A group gets no record before it has a landmark. Its first commit could come too late. */
static int progress_note(struct cell_call *call, struct broker *broker,
			 struct progress *progress, struct broker_batch *batch)
{
	struct broker_bounds bounds;

	if (batch->n_records) {
		const struct stream_record *last = &batch->records[batch->n_records - 1];

		progress->record_ms = last->time_ms;
		progress->record_end = last->offset + 1;
	}
	if (batch->n_records && !progress->mark_at_ms) {
		int err = link_ask(call, broker, bounds, &progress->place, &bounds);

		if (!err)
			err = landmark_check(call, broker, progress, &bounds, batch->next);
		if (err)
			return err;
	}
	batch->may_have_lost = progress->may_have_lost;
	progress->may_have_lost = false;
	return 0;
}

int records_read(struct cell_call *call, struct broker *broker,
		 const struct broker_range *range, struct broker_batch *ret_batch)
{
	const struct broker_place place = { .topic = range->topic,
					    .group = range->group,
					    .partition = range->partition };
	struct progress *progress = *range->group ? progress_of(broker, &place) : NULL;
	struct cell_arena_mark mark = cell_mark(call);
	struct broker_batch batch = { .topic = "" };
	struct cursor *cursor;
	int err;

	if (*range->group && !progress)
		return no_memory(cell_error_slot(call), "a group");
	cursor = cursor_get(broker, range, progress);
	if (!cursor)
		return no_memory(cell_error_slot(call), "a cursor");
	if (range->waits)
		cell_idle_begin(call);
	while ((err = cursor_read(call, broker, cursor, range, &batch)) == BROKER_REOPEN)
		cell_rewind(call, mark);
	if (range->waits)
		cell_idle_end(call);
	batch.next = cursor->next;
	if (!err && broker->driver->decode)
		err = broker->driver->decode(call, &batch);
	if (!err && progress)
		err = cursor_verify(call, broker, cursor);
	if (!err && progress)
		err = progress_note(call, broker, progress, &batch);
	if (!err)
		*ret_batch = batch;
	if (err || !cursor->own) {
		cursor_free(broker, cursor);
		return err;
	}
	cursor->is_old = false;
	list_append(&broker->idle_cursors, &cursor->node);
	if (!ev_is_active(&broker->sweep))
		timer_start_after(broker->loop, &broker->sweep, IDLE_S);
	return 0;
}
