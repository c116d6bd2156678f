#include "reader.h"

#include "raft.h"
#include "time_search.h"

#include <cell/extend.h>
#include <cell/internal/backoff.h>
#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <stdlib.h>
#include <sys/param.h>

#define READ_RECORDS 256
#define READ_BYTES   ((size_t)1 << 20)
/* The pauses after a failure. Health omits the short ones. */
#define PAUSE_MIN_MS      10
#define PAUSE_REPORTED_MS 160
#define PAUSE_MAX_MS      5000
/* How long health shows that an instance has missed a message. */
#define MISS_MS 600000

void reader_note_miss(struct reader *reader, struct cell_call *call, uint64_t offset)
{
	char shown[2 * CELL_ERROR_TEXT_MAX];

	(void)cell_fail(&reader->miss, CELL_DATA_LOSS,
			"it has missed message %" PRIu64 ": %s", offset,
			cell_error(call)->text);
	reader->missed_ms = clock_ms(CLOCK_MONOTONIC);
	cell_log(CELL_LOG_WARN, "deliver", "broadcast_missed",
		 "topic=%s group=%s instance=%" PRIu64 " reason=\"%s\"",
		 reader->group->topic->present_name, reader->group->present_name,
		 reader->instance, cell_log_quote(shown, sizeof shown, reader->miss.text));
}

static enum outcome attempt_make(struct reader *reader, struct cell_call *call,
				 const struct stream_record *record, uint32_t attempt)
{
	struct group *group = reader->group;
	enum outcome outcome;

	while (group->self->holds_deliveries || group->is_leaving)
		if (condition_wait(&group->self->released, call) < 0)
			return OUTCOME_UNREACHED;
	group->n_running++;
	outcome = deliver_to(group, call, reader->instance, record,
			     &(struct attempt){ .number = attempt });
	group->n_running--;
	condition_wake(&group->settled);
	return outcome;
}

/* Returns 0 if the instance has handled RECORD, or never will. */
static int record_deliver(struct reader *reader, struct cell_call *call,
			  const struct stream_record *record)
{
	const struct stream_subscription of = *reader->group->declared.settings;
	const struct cell_arena_mark mark = cell_mark(call);

	/* The instances have had it from the topic's former log, or get it from the next. */
	if (record_is_history(record) || record_is_queued(record))
		return 0;
	for (uint32_t n_failed = 0; !reader->is_stopping; n_failed++) {
		const enum outcome outcome = attempt_make(reader, call, record, n_failed + 1);
		int r = cell_error(call)->code ?: CELL_UNAVAILABLE;

		cell_rewind(call, mark);
		/* In a rollout, one of the versions may lack the method. */
		if (outcome == OUTCOME_DONE || r == CELL_UNIMPLEMENTED)
			return 0;
		if (outcome == OUTCOME_UNREACHED || reader->is_stopping)
			return r;
		if (outcome == OUTCOME_BROKEN || n_failed >= of.retries) {
			reader_note_miss(reader, call, record->offset);
			return 0;
		}
		if (n_failed + 1 >= STUCK_ATTEMPTS)
			reader->trouble = *cell_error(call);
		r = cell_sleep_ms(call, backoff_nth(n_failed, of.backoff_ms, BACKOFF_MAX_MS));
		if (r < 0)
			return r;
	}
	return CELL_CANCELLED;
}

/* If the log is replaced, the reader must not go back to the instance's start. */
static int since_restore(struct reader *reader, struct cell_call *call)
{
	const struct log_range range = { .topic = reader->group->topic->name,
					 .partition = reader->partition,
					 .from = reader->next - 1,
					 .max = 1 };
	struct log *log = reader->group->log;
	struct log_batch batch;
	const int r = log->ops->read(log, call, &range, &batch);

	if (r == 0 && batch.n && batch.records->offset == range.from)
		reader->since_ms = MAX(reader->since_ms, batch.records->time_ms + 1);
	return r;
}

/* A stored `next` counts only if it can be this instance's, in this log. */
static int reader_open(struct reader *reader, struct cell_call *call)
{
	const char *topic = reader->group->topic->name;
	struct log *log = reader->group->log;
	struct log_bounds bounds;
	uint64_t first;
	int r = log->ops->bounds(log, call, topic, reader->partition, &bounds);

	if (r < 0)
		return r;
	reader->generation = log->generation;
	if (reader->is_resumed)
		r = time_search(reader->group->self, call, log, topic, reader->partition,
				reader->since_ms, &first);
	else
		r = log->ops->find(log, call, topic, reader->partition, reader->since_ms,
				   &first);
	if (r < 0)
		return r;
	if (reader->next < first || reader->next > bounds.end)
		reader->next = first;
	if (reader->next > first && log == &reader->group->self->raft->copy.log)
		r = since_restore(reader, call);
	reader->is_open = r == 0;
	return r;
}

static void position_set(struct reader *reader, uint64_t offset)
{
	reader->next = offset;
	reader->group->broadcast.needs_saving = true;
	cell_event_set(&reader->group->broadcast.changed);
}

/* Offsets may have gaps. Only the bounds tell whether retention has made this one. */
static void gap_check(struct reader *reader, struct cell_call *call)
{
	struct log *log = reader->group->log;
	struct log_bounds bounds;
	int r = log->ops->bounds(log, call, reader->group->topic->name, reader->partition,
				 &bounds);

	if (r < 0 || bounds.is_shared || bounds.first <= reader->next)
		return;
	(void)cell_refuse(call, CELL_DATA_LOSS,
			  "retention has dropped %" PRIu64 " unread messages",
			  bounds.first - reader->next);
	reader_note_miss(reader, call, reader->next);
}

/* It names no group to the log, so a broker stores nothing for an instance. */
static int batch_deliver(struct reader *reader, struct cell_call *call)
{
	struct group *group = reader->group;
	const struct log_range range = { .topic = group->topic->name,
					 .partition = reader->partition,
					 .from = reader->next,
					 .max = READ_RECORDS,
					 .max_bytes = READ_BYTES,
					 .waits = !reader->trouble.code,
					 .partitions = group->topic->partitions };
	struct log_batch batch;
	int r = group->log->ops->read(group->log, call, &range, &batch);

	if (r == CELL_OUT_OF_RANGE || reader->generation != group->log->generation) {
		reader->is_open = false;
		reader->next = 0;
		return r;
	}
	if (r < 0)
		return r;
	if ((batch.n ? batch.records->offset : batch.next) > range.from)
		gap_check(reader, call);
	for (size_t i = 0; i < batch.n; i++) {
		r = record_deliver(reader, call, &batch.records[i]);
		if (r < 0)
			return r;
		if (batch.records[i].time_ms >= reader->since_ms)
			reader->since_ms = batch.records[i].time_ms + 1;
		position_set(reader, batch.records[i].offset + 1);
	}
	reader->next = batch.next;
	return 0;
}

static void reader_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct reader *reader = userdata;
	uint64_t pause_ms = 0;

	reader->task = call;
	cell_idle_begin(call);
	while (!reader->is_stopping && !cell_call_is_cancelled(call)) {
		int r = reader->is_open ? batch_deliver(reader, call)
					: reader_open(reader, call);

		cell_rewind(call, mark);
		if (r == 0 || reader->is_stopping) {
			reader->trouble.code = 0;
			pause_ms = 0;
			continue;
		}
		pause_ms = backoff_next(pause_ms, PAUSE_MIN_MS, PAUSE_MAX_MS);
		if (pause_ms >= PAUSE_REPORTED_MS)
			reader->trouble = *cell_error(call);
		/* The instance may have gone, or the topic may have more partitions. */
		broadcast_review(reader->group);
		(void)cell_sleep_ms(call, pause_ms);
	}
	cell_idle_end(call);
	list_unlink(&reader->node);
	condition_wake(&reader->group->settled);
	free(reader);
}

int reader_start(const struct reader *reader)
{
	struct reader *copy = malloc(sizeof *copy);

	if (!copy || cell_spawn_task(reader->group->self->root, reader_task, copy) < 0) {
		free(copy);
		return -ENOMEM;
	}
	*copy = *reader;
	list_append(&copy->group->broadcast.readers, &copy->node);
	return 0;
}

void reader_stop(struct reader *reader)
{
	reader->is_stopping = true;
	if (reader->task)
		cell_task_cancel(reader->task);
}

const struct cell_error *reader_trouble(const struct reader *reader)
{
	if (reader->trouble.code)
		return &reader->trouble;
	if (reader->miss.code && clock_ms(CLOCK_MONOTONIC) < reader->missed_ms + MISS_MS)
		return &reader->miss;
	return NULL;
}
