/*
 * A page of records is appended to the replicated log, and then trimmed from the own store.
 * So the own store is the list of what is left to do. After a crash between the two steps,
 * the replicated log knows the records by their ids.
 *
 * Several nodes may move one topic, and a group had its own position on each. One offset
 * cannot say that. So each record names the groups that have handled it, and they pass over
 * it.
 */
#include "backup.h"
#include "raft.h"
#include "stream.h"

#include <cell/extend.h>
#include <cell/internal/backoff.h>
#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <cell/internal/strbuf.h>

#define PAGE_RECORDS 1024
#define PAGE_BYTES   ((size_t)1 << 20)
#define RETRY_MIN_MS 100
#define RETRY_MAX_MS 2000
/* An election is shorter. */
#define PATIENCE_MS 15000

/* ---- copying ---- */

struct page {
	struct log_batch batch;
	bool is_last;
};

static int page_read(struct stream *self, struct cell_call *call, const char *name,
		     uint64_t from, struct page *page)
{
	const struct log_range range = {
		.topic = name, .from = from, .max = PAGE_RECORDS, .max_bytes = PAGE_BYTES
	};
	struct log_bounds bounds;
	int r = store_read(&self->local.store, call, &range, &page->batch);

	if (r == 0)
		r = store_bounds(&self->local.store, call, name, &bounds);
	if (r == 0)
		page->is_last = page->batch.next >= bounds.end;
	return r;
}

/* The records keep their times, so this goes past the `append` of raft.c. */
static int page_move(struct stream *self, struct cell_call *call, const char *name,
		     struct log_batch *batch)
{
	int r = raft_sync_await(self->raft, call);

	for (size_t i = 0; r == 0 && i < batch->n; i++) {
		batch->records[i].offset = 0;
		r = record_add(call, &batch->records[i], HEADER_MOVED, self->node);
	}
	if (r == 0)
		r = embedded_ops.append(&self->raft->copy.log, call, name, batch->records,
					batch->n);
	/* A backup may have saved that log already, and this store only later. */
	if (r == 0)
		r = backup_await_release(self, call);
	if (r < 0)
		return r;
	return embedded_ops.trim(&self->local.log, call, name, INT64_MAX, batch->next);
}

static int letters_move(struct group *group, struct cell_call *call)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct stream *self = group->self;
	struct page page;
	uint64_t redriven;
	int r = embedded_position(&self->local.store, call, group->dead_topic, group->name, 0,
				  &redriven);

	while (r == 0) {
		r = page_read(self, call, group->dead_topic, redriven, &page);
		if (r < 0 || !page.batch.n)
			return r;
		r = page_move(self, call, group->dead_topic, &page.batch);
		if (r == 0) {
			group->topic->move.n_dead += page.batch.n;
			(void)dead_bounds(group, call, &(struct log_bounds){ 0 });
		}
		cell_rewind(call, mark);
	}
	return r;
}

static int handled_mark(struct stream *self, struct cell_call *call,
			const struct topic *topic, struct log_batch *batch)
{
	struct strbuf *names = cell_arena_calloc(cell_arena(call), batch->n, sizeof *names);
	struct group *group;
	int r = 0;

	if (!names)
		return no_memory(cell_error_slot(call), "%zu records", batch->n);
	for (size_t i = 0; i < batch->n; i++)
		names[i] = strbuf_new(cell_arena(call));
	groups_walk(group, self) {
		uint64_t position;

		if (group->topic != topic)
			continue;
		r = embedded_position(&self->local.store, call, topic->name, group->name, 0,
				      &position);
		if (r < 0)
			return r;
		for (size_t i = 0; i < batch->n && batch->records[i].offset < position; i++)
			strbuf_put(&names[i], "%s%s", names[i].len ? " " : "", group->name);
	}
	for (size_t i = 0; r == 0 && i < batch->n; i++)
		r = record_add(call, &batch->records[i], HEADER_HANDLED,
			       strbuf_text(&names[i]));
	return r;
}

static int messages_move(struct stream *self, struct cell_call *call, struct topic *topic)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct move *move = &topic->move;
	struct page page;
	int r = 0;

	while (r == 0) {
		cell_rewind(call, mark);
		r = page_read(self, call, topic->name, 0, &page);
		if (r < 0)
			return r;
		/* Publishers wait for the last page. Else the move might never end. */
		if (page.is_last)
			move->is_long = false;
		if (!page.batch.n && !move->n_appending)
			return 0;
		if (!page.batch.n) {
			r = condition_wait(&move->changed, call);
			continue;
		}
		r = handled_mark(self, call, topic, &page.batch);
		if (r == 0)
			r = page_move(self, call, topic->name, &page.batch);
		if (r < 0)
			return r;
		move->n_messages += page.batch.n;
		move->is_long = !page.is_last;
		move->trouble.code = 0;
		condition_wake(&move->changed);
	}
	return r;
}

static int move_once(struct stream *self, struct cell_call *call, struct topic *topic)
{
	struct group *group;
	int r = 0;

	/* A handler may publish to its own topic, and must be able to end. */
	topic->move.is_long = !topic->move.trouble.code;
	condition_wake(&topic->move.changed);
	groups_walk(group, self)
		if (r == 0 && group->topic == topic)
			r = group_switch(group, call);
	groups_walk(group, self)
		if (r == 0 && group->topic == topic)
			r = letters_move(group, call);
	if (r < 0)
		return r;
	return messages_move(self, call, topic);
}

static void move_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct topic *topic = userdata;
	struct move *move = &topic->move;
	uint64_t pause_ms = 0;

	cell_idle_begin(call);
	while (!move->is_done && cell_sleep_ms(call, pause_ms) == 0 &&
	       !cell_call_is_cancelled(call)) {
		move->is_done = move_once(move->self, call, topic) == 0;
		move->is_long = false;
		move->trouble.code = 0;
		if (!move->is_done)
			(void)cell_fail(&move->trouble, CELL_UNAVAILABLE,
					"its messages on this node wait for the cluster: %s",
					cell_error(call)->text);
		condition_wake(&move->changed);
		pause_ms = backoff_next(pause_ms, RETRY_MIN_MS, RETRY_MAX_MS);
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
	move->is_running = false;
	if (move->n_messages || move->n_dead)
		cell_log(CELL_LOG_INFO, "raft", "topic_moved",
			 "topic=%s messages=%" PRIu64 " dead=%" PRIu64 " whole=%d",
			 topic->name, move->n_messages, move->n_dead, move->is_done);
}

static bool has_nothing_to_do(struct stream *self, struct cell_call *call,
			      const struct topic *topic)
{
	struct group *group;

	groups_walk(group, self)
		if (group->topic == topic && group->log == &self->local.log)
			return false;
	return !topic->move.n_appending && !topic_had_own_messages(self, call, topic);
}

void move_start(struct stream *self, struct cell_call *call, struct topic *topic)
{
	struct move *move = &topic->move;

	if (!topic_is_in_raft(self, topic) || move->is_running || move->is_done)
		return;
	move->self = self;
	move->is_done = has_nothing_to_do(self, call, topic);
	if (move->is_done)
		return;
	move->is_running = cell_spawn_task(self->root, move_task, topic) == 0;
	if (!move->is_running)
		(void)no_memory(&move->trouble, "its move; run: cell retire stream");
}

/* ---- reading ---- */

static int end_await(struct move *move, struct cell_call *call)
{
	uint64_t until_ms = clock_ms(CLOCK_MONOTONIC) + PATIENCE_MS;
	int r = 0;

	while (r == 0 && !move->is_done) {
		const uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);

		if (!move->trouble.code)
			until_ms = now_ms + PATIENCE_MS;
		if (now_ms >= until_ms)
			return cell_refuse(call, CELL_UNAVAILABLE, "%s", move->trouble.text);
		r = condition_wait_ms(&move->changed, call, until_ms - now_ms);
	}
	return r;
}

int move_await(struct stream *self, struct cell_call *call, struct topic *topic)
{
	int r;

	move_start(self, call, topic);
	cell_idle_begin(call);
	r = merge_await(self, call, topic);
	if (r == 0 && topic_is_in_raft(self, topic))
		r = end_await(&topic->move, call);
	cell_idle_end(call);
	return r;
}

int move_check_read(struct stream *self, struct cell_call *call, const struct topic *topic,
		    const struct log *log)
{
	if (topic_log(self, topic) == log)
		return 0;
	return cell_refuse(call, CELL_UNAVAILABLE,
			   "topic %s has moved to the consensus cluster meanwhile; try again",
			   topic->present_name);
}

int move_count_left(struct stream *self, struct cell_call *call, const struct topic *topic,
		    uint64_t *ret_count)
{
	struct log_bounds bounds = { 0 };

	if (topic_is_in_raft(self, topic) && !topic->move.is_done) {
		const int r = store_bounds(&self->local.store, call, topic->name, &bounds);

		if (r < 0)
			return r;
	}
	*ret_count = bounds.end - bounds.first;
	return 0;
}

/* ---- publishing ---- */

static int own_append(struct stream *self, struct cell_call *call, struct topic *topic,
		      struct stream_record *records, size_t n)
{
	int r = 0;

	/* Broadcasts and followers read the replicated log by now. */
	for (size_t i = 0; r == 0 && i < n && topic->move.is_long; i++)
		r = record_add(call, &records[i], HEADER_QUEUED, self->node);
	if (r < 0)
		return r;
	topic->move.n_appending++;
	r = embedded_ops.append(&self->local.log, call, topic->name, records, n);
	topic->move.n_appending--;
	condition_wake(&topic->move.changed);
	return r;
}

int move_append(struct stream *self, struct cell_call *call, struct topic *topic,
		struct stream_record *records, size_t n)
{
	struct move *move = &topic->move;
	struct log *log = topic_log(self, topic);

	move_start(self, call, topic);
	while (topic_is_in_raft(self, topic) && !move->is_done && !move->is_long) {
		int r;

		if (move->trouble.code)
			return cell_refuse(call, CELL_UNAVAILABLE, "%s", move->trouble.text);
		r = condition_wait(&move->changed, call);
		if (r < 0)
			return r;
	}
	if (log == &self->local.log || move->is_long)
		return own_append(self, call, topic, records, n);
	if (log->ops->describe && log->ops->describe(log, call, &topic->declared) < 0)
		return cell_error(call)->code;
	return log->ops->append(log, call, topic->name, records, n);
}

/* ---- delivering: the note "seek TOPIC GROUP" has the topic's end at the last seek ---- */

static const char *seek_name(struct cell_call *call, const char *topic, const char *group)
{
	return cell_arena_printf(cell_arena(call), "seek %s %s", topic, group);
}

int move_skip_handled(struct stream *self, struct cell_call *call,
		      const struct log_range *range, struct log_batch *batch)
{
	const char *name = seek_name(call, range->topic, range->group);
	struct cell_bytes note;
	uint64_t sought_end;
	size_t n = 0;
	int r;

	if (!name)
		return no_memory(cell_error_slot(call), "a name");
	r = store_note(&self->raft->copy.store, call, name, &note);
	if (r < 0)
		return r;
	sought_end = note_number(note);
	for (size_t i = 0; i < batch->n; i++)
		if (batch->records[i].offset < sought_end ||
		    !record_is_handled(&batch->records[i], range->group))
			batch->records[n++] = batch->records[i];
	batch->n = n;
	return 0;
}

int move_note_seek(struct group *group, struct cell_call *call, uint64_t end)
{
	const char *name = seek_name(call, group->topic->name, group->name);
	uint8_t value[sizeof end];

	if (!topic_is_in_raft(group->self, group->topic))
		return 0;
	if (!name)
		return no_memory(cell_error_slot(call), "a name");
	cell_store_u64(value, end);
	return embedded_note(&group->self->raft->copy, call, name,
			     (struct cell_bytes){ .len = sizeof value, .at = value });
}
