/*
 * Drops old messages from the logs that do not see to it themselves. It sleeps until one is
 * due.
 */
#include "stream.h"

#include <cell/extend.h>
#include <cell/internal/backoff.h>
#include <cell/internal/clock.h>

#define RETRY_MIN_MS 1000
#define HOUR_MS      3600000

/* A message stays a tenth longer, so that one round drops many. Lowers *DUE_MS. */
static int topic_expire(struct log *log, struct cell_call *call, struct topic *topic,
			uint64_t *due_ms)
{
	const uint64_t retention_ms = topic->declared.settings->retention_ms;
	const uint64_t slack_ms = retention_ms / 10 < HOUR_MS ? retention_ms / 10 : HOUR_MS;
	const uint64_t now_ms = clock_ms(CLOCK_REALTIME);
	const struct log_range oldest = { topic->name, .max = 1 };
	struct log_batch batch;
	uint64_t ends_ms;
	int r;

	topic->has_expiry = !retention_ms || retention_ms >= now_ms || !log->ops->trim;
	if (topic->has_expiry)
		return 0;
	r = log->ops->read(log, call, &oldest, &batch);
	topic->has_expiry = r < 0 || batch.n; /* a message that came meanwhile has woken us */
	if (r < 0 || !batch.n)
		return r;
	ends_ms = (uint64_t)batch.records->time_ms + retention_ms;
	if (ends_ms + slack_ms > now_ms) {
		*due_ms = ends_ms + slack_ms < *due_ms ? ends_ms + slack_ms : *due_ms;
		return 0;
	}
	r = log->ops->trim(log, call, topic->name, (int64_t)(now_ms - retention_ms) + 1,
			   UINT64_MAX);
	if (r == 0 && topic->trouble.code == CELL_RESOURCE_EXHAUSTED)
		topic->trouble.code = 0;
	*due_ms = r == 0 ? 0 : *due_ms;
	return r;
}

void retention_note(struct stream *self, const char *name)
{
	const struct topic *topic = topic_find(self, name);

	if (topic && !topic->has_expiry)
		cell_event_set(&self->expiry);
}

void retention_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct stream *self = userdata;
	uint64_t pause_ms = 0;

	cell_idle_begin(call);
	while (!cell_call_is_cancelled(call)) {
		uint64_t due_ms = UINT64_MAX, now_ms;
		struct topic *topic;
		bool has_failed = false;

		topics_walk(topic, self) {
			has_failed |= topic_expire(topic_log(self, topic), call, topic,
						   &due_ms) < 0;
			cell_rewind(call, mark);
		}
		now_ms = clock_ms(CLOCK_REALTIME);
		pause_ms = has_failed ? backoff_next(pause_ms, RETRY_MIN_MS, HOUR_MS) : 0;
		if (has_failed && now_ms + pause_ms < due_ms)
			due_ms = now_ms + pause_ms;
		if (due_ms > now_ms)
			(void)cell_event_wait(due_ms == UINT64_MAX
						      ? call
						      : cell_within_ms(call, due_ms - now_ms),
					      &self->expiry);
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
}
