#include "merge.h"

#include "raft.h"
#include "subscribe.h"

#include <cell/extend.h>
#include <cell/internal/backoff.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>

#define PAGE_RECORDS 256
#define PAGE_BYTES   ((size_t)1 << 20)
#define RETRY_MIN_MS 100
#define RETRY_MAX_MS 5000

/* ---- messages ---- */

static int records_append(struct stream *self, struct cell_call *call, struct topic *topic,
			  struct stream_record *records, size_t n)
{
	int r;

	topic->is_written = true;
	r = topic_ensure(self, call, topic);
	if (r < 0)
		return r;
	return move_append(self, call, topic, records, n);
}

/* Other nodes may move the same records. HEADER_MOVED makes a log know them by their ids. */
static int page_move(struct stream *self, struct cell_call *call, struct log_batch *batch,
		     struct topic *topic)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < batch->n; i++) {
		batch->records[i].partition = 0;
		batch->records[i].offset = 0;
		r = record_add(call, &batch->records[i], HEADER_MOVED, self->node);
	}
	if (r < 0 || !batch->n)
		return r;
	cell_log(CELL_LOG_INFO, "catalog", "messages_merged", "topic=%s count=%zu",
		 topic->present_name, batch->n);
	cell_event_set(&self->expiry);
	return records_append(self, call, topic, batch->records, batch->n);
}

/* Move the records of RANGE's partition from LOG to TOPIC. A broker keeps them, too. */
static int partition_move(struct stream *self, struct cell_call *call, struct log *log,
			  struct log_range range, struct topic *topic)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct log_bounds left;
	int r = log->ops->bounds(log, call, range.topic, range.partition, &left);

	while (r == 0 && left.first < left.end) {
		struct log_batch batch;

		range.from = left.first;
		r = log->ops->read(log, call, &range, &batch);
		if (r < 0)
			return r;
		left.first = batch.next;
		r = page_move(self, call, &batch, topic);
		if (r == 0 && log->ops->trim)
			r = log->ops->trim(log, call, range.topic, INT64_MAX, left.first);
		cell_rewind(call, mark);
	}
	return r;
}

/* OTHER is the topic with the name ALIAS, or NULL if this node has none. */
static int messages_move(struct stream *self, struct cell_call *call, const char *alias,
			 struct topic *other, struct topic *topic)
{
	struct log_range range = {
		.topic = alias, .max = PAGE_RECORDS, .max_bytes = PAGE_BYTES, .waits = true
	};
	int r = partition_move(self, call, &self->local.log, range, topic);

	if (r < 0)
		return r;
	if (topic_is_in_raft(self, topic) || (other && topic_is_in_raft(self, other)))
		return partition_move(self, call, &self->raft->copy.log, range, topic);
	if (!other || self->log == &self->local.log)
		return 0;
	r = topic_refresh(self, call, other);
	for (; r == 0 && range.partition < other->partitions; range.partition++)
		r = partition_move(self, call, self->log, range, topic);
	return r;
}

/* ---- topics and groups ---- */

/* Whether GROUP goes on with TOPIC. A trial run of a deployed cell does not count. */
static bool group_is_needed(const struct group *group, const struct topic *topic)
{
	const struct topics_group *it = &group->declared;

	if (!group->type || it->is_withdrawn || it->is_dropped ||
	    group_named(group->self, topic->name, group->name))
		return false;
	return it->is_released || !release_has_groups(group->self, it->cell);
}

static int group_move(struct group *group, struct cell_call *call, const struct topic *topic)
{
	const struct topics_group *declared = &group->declared;
	int r = 0;

	if (group_is_needed(group, topic)) {
		declared = message_clone(cell_arena(call), &topics_group_type, declared);
		if (!declared)
			return no_memory(cell_error_slot(call), "a group");
		r = subscription_declare_stored(group->self, call, declared);
	}
	if (r < 0)
		return r;
	return erase_group(group, call);
}

static int alias_merge(struct stream *self, struct cell_call *call, const char *alias,
		       struct topic *topic)
{
	struct topic *other = topic_find(self, alias);
	struct group *group;
	int r = 0;

	while (r == 0 && other && other->n_publishing)
		r = condition_wait(&self->merge.changed, call);
	groups_walk(group, self)
		if (r == 0 && group->topic == other)
			r = group_move(group, call, topic);
	if (r == 0)
		r = messages_move(self, call, alias, other, topic);
	if (r == 0 && other)
		r = erase_declaration(self, call, other);
	if (r < 0)
		return cell_wrap(cell_error_slot(call), r,
				 "topic %s lacks what came before its rename",
				 topic->present_name);
	return 0;
}

static int topic_merge(struct stream *self, struct cell_call *call, struct topic *topic)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < topic->declared.n_aliases; i++) {
		const char *alias =
			cell_arena_strdup(cell_arena(call), topic->declared.aliases[i]);

		if (!alias)
			return no_memory(cell_error_slot(call), "a name");
		r = alias_merge(self, call, alias, topic);
	}
	return r;
}

/* ---- the task ---- */

static void round_run(struct stream *self, struct cell_call *call)
{
	struct cell_error trouble = { 0 };
	struct topic *topic;

	topics_walk(topic, self)
		if (topic->declared.n_aliases && !topic_gives_way(self, topic) &&
		    topic_merge(self, call, topic) < 0)
			trouble = *cell_error(call);
	self->merge.trouble = trouble;
}

static void merge_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct stream *self = userdata;
	struct merge *merge = &self->merge;
	uint64_t pause_ms = 0;

	cell_idle_begin(call);
	while ((merge->is_wanted || merge->trouble.code) && !cell_call_is_cancelled(call)) {
		merge->is_wanted = false;
		round_run(self, call);
		cell_rewind(call, mark);
		if (merge->trouble.code) {
			condition_wake(&merge->changed);
			pause_ms = backoff_next(pause_ms, RETRY_MIN_MS, RETRY_MAX_MS);
			(void)cell_sleep_ms(call, pause_ms);
		}
	}
	cell_idle_end(call);
	merge->is_running = false;
	condition_wake(&merge->changed);
}

void merge_ask(struct stream *self)
{
	struct merge *merge = &self->merge;
	struct topic *topic;

	topics_walk(topic, self)
		merge->is_wanted |= topic->declared.n_aliases > 0;
	if (!merge->is_wanted || merge->is_running)
		return;
	merge->is_running = cell_spawn_task(self->root, merge_task, self) == 0;
	if (!merge->is_running)
		(void)no_memory(&merge->trouble, "renamed topics; run: cell retire stream");
}

void merge_note(struct stream *self, const char *name)
{
	if (strcmp(topic_stored_name(self, name), name) != 0)
		merge_ask(self);
}

int merge_await(struct stream *self, struct cell_call *call, const struct topic *topic)
{
	struct merge *merge = &self->merge;
	int r = 0;

	while (r == 0 && topic->declared.n_aliases && merge->is_running &&
	       !merge->trouble.code)
		r = condition_wait(&merge->changed, call);
	return r;
}

int merge_append(struct stream *self, struct cell_call *call, struct topic *topic,
		 struct stream_record *records, size_t n)
{
	struct merge *merge = &self->merge;
	int r;

	topic = topic_named(self, topic->name) ?: topic;
	r = merge_await(self, call, topic);
	if (r < 0)
		return r;
	topic->n_publishing++;
	r = records_append(self, call, topic, records, n);
	topic->n_publishing--;
	if (!topic->n_publishing)
		condition_wake(&merge->changed);
	return r;
}
