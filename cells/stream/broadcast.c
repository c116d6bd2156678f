#include "broadcast.h"

#include "core.cell.h"
#include "reader.h"

#include <cell/defaults.h>
#include <cell/extend.h>
#include <cell/internal/clock.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <stdio.h>
#include <sys/param.h>

#define SAVE_MS  100
#define RETRY_MS 1000
/* How long a move waits for the instances, and how often it looks at them. */
#define CATCH_UP_MS 5000
#define LOOK_MS     20

/* ---- the note with the positions: instances miss nothing while this cell restarts ---- */

static char *note_name(char out[static NOTE_NAME_SIZE], const struct group *group)
{
	(void)snprintf(out, NOTE_NAME_SIZE, "readers %s %s", group->topic->name, group->name);
	return out;
}

/* Whether the own store has had a message from OFFSET on that no other log delivers. */
static bool is_behind(struct group *group, struct cell_call *call, uint64_t offset)
{
	const struct log_range range = {
		.topic = group->topic->name, .from = offset, .max = 1, .max_bytes = 1
	};
	struct store *store = &group->self->local.store;
	struct log_bounds bounds;
	struct log_batch batch;

	if (store_bounds(store, call, range.topic, &bounds) < 0 || offset >= bounds.end)
		return false;
	if (offset < bounds.first || store_read(store, call, &range, &batch) < 0)
		return true;
	return batch.n && !record_is_queued(batch.records);
}

/*
 * Without a note for this log, the group begins now. If it has just left the own store, it
 * goes on: other nodes may have published here already. The result then has the former `log`,
 * and the positions of the instances that were behind there.
 */
static struct topics_readers positions_load(struct group *group, struct cell_call *call)
{
	struct topics_readers stored,
		fresh = { .log = group->log->kind,
			  .since_ms = (int64_t)clock_ms(CLOCK_REALTIME) };
	struct embedded *local = &group->self->local;
	char name[NOTE_NAME_SIZE];
	struct cell_bytes note;

	if (store_note(&local->store, call, note_name(name, group), &note) < 0 ||
	    message_decode(cell_arena(call), &topics_readers_type, note, &stored, NULL) < 0)
		return fresh;
	if (strcmp(stored.log, group->log->kind) == 0)
		return stored;
	if (strcmp(stored.log, local->log.kind) != 0)
		return fresh;
	fresh.log = stored.log;
	fresh.since_ms = stored.since_ms;
	for (size_t i = 0; i < stored.n_positions; i++)
		if (is_behind(group, call, stored.positions[i].offset) &&
		    cell_append(call, fresh.n_positions, fresh.positions,
				stored.positions[i]) < 0)
			return stored; /* all count as behind */
	return fresh;
}

static int positions_save(struct group *group, struct cell_call *call)
{
	struct topics_readers all = { .log = group->log->kind,
				      .since_ms = group->broadcast.since_ms };
	const struct reader *reader;
	char name[NOTE_NAME_SIZE];
	struct cell_bytes note;

	list_walk(reader, &group->broadcast.readers, struct reader, node) {
		const struct topics_readers_position position = { .instance =
									  reader->instance,
								  .partition =
									  reader->partition,
								  .offset = reader->next };

		if (!reader->is_stopping &&
		    cell_append(call, all.n_positions, all.positions, position) < 0)
			return no_memory(cell_error_slot(call), "positions");
	}
	note = message_encode(cell_arena(call), &topics_readers_type, &all);
	if (!note.at)
		return no_memory(cell_error_slot(call), "positions");
	return embedded_note(&group->self->local, call, note_name(name, group), note);
}

static void position_restore(struct reader *reader, struct cell_call *call,
			     const struct topics_readers *stored)
{
	const bool has_moved = strcmp(stored->log, reader->group->log->kind) != 0;

	reader->is_resumed = has_moved;
	for (size_t i = 0; i < stored->n_positions; i++) {
		const struct topics_readers_position *position = &stored->positions[i];

		if (position->instance != reader->instance ||
		    position->partition != reader->partition)
			continue;
		if (!has_moved) {
			reader->is_resumed = true;
			reader->next = position->offset;
			return;
		}
		(void)cell_refuse(call, CELL_DATA_LOSS,
				  "it was behind when the topic moved, and lacks the rest up "
				  "to the move");
		reader_note_miss(reader, call, position->offset);
	}
}

/* ---- a reader for each instance and partition ---- */

struct instances {
	const struct instance {
		uint64_t id;
		int64_t started_ms;
	} *items;
	size_t n;
};

/* The ready instances of this node. deliver_on_instance() hears of later changes. */
static int instances_list(struct group *group, struct cell_call *call, struct instances *all)
{
	struct core_list_request request = {
		.cell = cell_arena_strdup(cell_arena(call), group->declared.cell)
	};
	struct core_instance_page page = { .more = true };
	int r;

	if (group->test)
		return cell_append(call, all->n, all->items, (struct instance){ 0 });
	if (!request.cell)
		return no_memory(cell_error_slot(call), "a name");
	r = core_watch(call, &(struct core_watch_request){ .cell = request.cell });
	if (r == CELL_RESOURCE_EXHAUSTED)
		return cell_refuse(
			call, r,
			"%s gets no broadcast: a node serves at most %d cells with "
			"subscribers; drop the groups of one, then run: cell retire stream",
			request.cell, CELL_CONTROL_WATCHES_MAX);
	if (r == CELL_ALREADY_EXISTS)
		r = 0;
	while (r == 0 && page.more) {
		const int64_t now_ms = (int64_t)clock_ms(CLOCK_REALTIME);

		r = core_list_instances(call, &request, &page);
		for (size_t i = 0; r == 0 && i < page.n_instances; i++) {
			const struct core_instance_info *info = &page.instances[i];
			const struct instance instance = {
				.id = info->instance,
				.started_ms = now_ms - (int64_t)info->started_ms_ago
			};

			request.after = info->instance;
			if (info->state == CORE_INSTANCE_STATE_READY)
				r = cell_append(call, all->n, all->items, instance);
		}
	}
	return r;
}

static bool instances_have(const struct instances *all, uint64_t id)
{
	for (size_t i = 0; i < all->n; i++)
		if (all->items[i].id == id)
			return true;
	return false;
}

static int instance_serve(struct group *group, struct cell_call *call,
			  const struct instance *instance,
			  const struct topics_readers *stored)
{
	struct reader next = { .group = group,
			       .instance = instance->id,
			       .since_ms =
				       MAX(instance->started_ms, group->broadcast.since_ms) };
	const struct reader *reader;
	int r = 0;

	list_walk(reader, &group->broadcast.readers, struct reader, node)
		if (reader->instance == instance->id && !reader->is_stopping)
			next.partition++;
	for (; r == 0 && next.partition < group->topic->partitions; next.partition++) {
		struct reader restored = next;

		position_restore(&restored, call, stored);
		r = reader_start(&restored);
	}
	return r;
}

static int readers_match(struct group *group, struct cell_call *call,
			 const struct topics_readers *stored)
{
	struct instances all = { 0 };
	struct reader *reader;
	int r = instances_list(group, call, &all);

	if (r < 0)
		return r;
	list_walk(reader, &group->broadcast.readers, struct reader, node)
		if (!instances_have(&all, reader->instance))
			reader_stop(reader);
	if (all.n)
		r = topic_refresh(group->self, call, group->topic);
	if (r < 0)
		return r;
	for (size_t i = 0; i < all.n; i++)
		if (instance_serve(group, call, &all.items[i], stored) < 0)
			return no_memory(cell_error_slot(call), "a reader");
	return 0;
}

static void readers_stop(struct group *group)
{
	struct reader *reader;

	list_walk(reader, &group->broadcast.readers, struct reader, node)
		reader_stop(reader);
}

/* ---- the supervisor ---- */

static void review(struct group *group, struct cell_call *call, struct topics_readers *stored)
{
	struct broadcast *it = &group->broadcast;
	const uint64_t n_changes = it->n_changes;

	if (group_note(group, TROUBLE_CLAIM, call, readers_match(group, call, stored)) < 0) {
		(void)cell_sleep_ms(call, RETRY_MS);
		return;
	}
	/* Later instances are new. */
	*stored = (struct topics_readers){ .log = group->log->kind };
	it->n_reviewed = n_changes;
	it->needs_saving = true;
}

static void save(struct group *group, struct cell_call *call)
{
	uint64_t pause_ms = SAVE_MS;

	group->broadcast.needs_saving = false;
	if (group_note(group, TROUBLE_COMMIT, call, positions_save(group, call)) < 0) {
		group->broadcast.needs_saving = true;
		pause_ms = RETRY_MS;
	}
	(void)cell_sleep_ms(call, pause_ms);
}

/* Only a move and the end of this cell keep the note. Handlers end first, so it is exact. */
static int leave(struct cell_call *call, void *userdata)
{
	struct group *group = userdata;
	char name[NOTE_NAME_SIZE];

	while (group->n_running && condition_wait(&group->settled, call) == 0)
		continue;
	if (!group->self->is_ending && topic_log(group->self, group->topic) == group->log)
		(void)embedded_note(&group->self->local, call, note_name(name, group),
				    (struct cell_bytes){ 0 });
	else if (group->broadcast.needs_saving)
		(void)positions_save(group, call);
	readers_stop(group);
	while (!list_is_empty(&group->broadcast.readers) &&
	       condition_wait(&group->settled, call) == 0)
		continue;
	return 0;
}

void broadcast_run(struct group *group, struct cell_call *call)
{
	struct topics_readers stored = positions_load(group, call);
	const struct cell_arena_mark mark = cell_mark(call);
	struct broadcast *it = &group->broadcast;

	it->is_running = true;
	it->since_ms = stored.since_ms;
	it->n_changes++;
	while (!group->is_leaving && !cell_call_is_cancelled(call)) {
		if (it->n_reviewed != it->n_changes)
			review(group, call, &stored);
		if (it->needs_saving)
			save(group, call);
		else if (it->n_reviewed == it->n_changes)
			(void)cell_event_wait(call, &it->changed);
		cell_rewind(call, mark);
	}
	if (group->is_leaving)
		(void)cell_call_apart(call, leave, group);
	it->is_running = false;
}

void broadcast_review(struct group *group)
{
	group->broadcast.n_changes++;
	cell_event_set(&group->broadcast.changed);
}

void broadcast_restart(struct group *group)
{
	group->broadcast.since_ms = (int64_t)clock_ms(CLOCK_REALTIME);
	readers_stop(group);
	broadcast_review(group);
}

static bool has_caught_up(struct group *group, struct cell_call *call)
{
	const struct reader *reader;

	if (broadcast_is_starting(group))
		return false;
	list_walk(reader, &group->broadcast.readers, struct reader, node)
		if (is_behind(group, call, reader->next))
			return false;
	return true;
}

void broadcast_await(struct group *group, struct cell_call *call)
{
	const uint64_t until_ms = clock_ms(CLOCK_MONOTONIC) + CATCH_UP_MS;
	const struct cell_arena_mark mark = cell_mark(call);

	if (!group->declared.settings->broadcast || group->log != &group->self->local.log)
		return;
	while (group->is_supervised && !has_caught_up(group, call) &&
	       clock_ms(CLOCK_MONOTONIC) < until_ms && cell_sleep_ms(call, LOOK_MS) == 0)
		cell_rewind(call, mark);
}

/* ---- reports ---- */

bool broadcast_is_starting(const struct group *group)
{
	const struct broadcast *it = &group->broadcast;
	const struct reader *reader;

	list_walk(reader, &group->broadcast.readers, struct reader, node)
		if (!reader->is_open)
			return true;
	return !it->is_running || it->n_reviewed != it->n_changes;
}

int broadcast_lag(struct group *group, struct cell_call *call, uint64_t *ret_lag)
{
	/* The readers leave a log later than the topic does. */
	struct log *log =
		group->is_supervised ? group->log : topic_log(group->self, group->topic);
	uint64_t lag = 0;

	for (uint32_t i = 0; i < group->topic->partitions; i++) {
		const struct reader *reader;
		struct log_bounds unread;
		uint64_t slowest = UINT64_MAX, n;
		int r = log->ops->bounds(log, call, group->topic->name, i, &unread);

		if (r < 0)
			return r;
		list_walk(reader, &group->broadcast.readers, struct reader, node)
			if (reader->partition == i && reader->is_open)
				slowest = MIN(slowest, reader->next);
		unread.first = MAX(unread.first, slowest);
		r = log_count(log, call, group->topic->name, i, unread, &n);
		if (r < 0)
			return r;
		lag += n;
	}
	*ret_lag = lag;
	return 0;
}

const struct cell_error *broadcast_obstacle(const struct group *group)
{
	const struct reader *reader;

	list_walk(reader, &group->broadcast.readers, struct reader, node)
		if (reader->trouble.code)
			return &reader->trouble;
	return NULL;
}

int broadcast_trouble(const struct group *group, struct cell_error *out)
{
	const struct reader *reader;

	list_walk(reader, &group->broadcast.readers, struct reader, node) {
		const struct cell_error *why = reader_trouble(reader);

		if (why)
			return cell_fail(out, why->code, "instance %" PRIu64 " of %s: %s",
					 reader->instance, group->declared.cell, why->text);
	}
	return 0;
}
