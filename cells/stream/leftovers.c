/*
 * Messages do not move with stream.conf. So health tells what a group has left in other logs.
 *
 * The note "log TOPIC GROUP KIND" is 1 if that log needs a look, and 0 if not. Without the
 * note, this node's own stores need one, and the servers do not.
 */
#include "broker.h"
#include "raft.h"
#include "stream.h"

#include <cell/extend.h>
#include <cell/internal/backoff.h>
#include <stdio.h>

#define ASK_MS       5000
#define RETRY_MIN_MS 500
#define RETRY_MAX_MS 60000

static const char *const kinds[LOG_KINDS] = {
	[LOG_EMBEDDED] = "embedded",
	[LOG_RAFT] = "raft",
	[LOG_KAFKA] = "kafka",
	[LOG_NATS] = "nats",
};

static bool is_server(enum log_kind kind)
{
	return kind == LOG_KAFKA || kind == LOG_NATS;
}

static bool is_present(const struct group *group, enum log_kind kind)
{
	return strcmp(topic_log(group->self, group->topic)->kind, kinds[kind]) == 0;
}

/* ---- which logs a group has used ---- */

static char *note_name(char out[static NOTE_NAME_SIZE], const struct group *group,
		       enum log_kind kind)
{
	(void)snprintf(out, NOTE_NAME_SIZE, "log %s %s %s", group->topic->name, group->name,
		       kinds[kind]);
	return out;
}

static bool is_used(const struct group *group, struct cell_call *call, enum log_kind kind)
{
	char name[NOTE_NAME_SIZE];
	struct cell_bytes value;

	if (store_note(&group->self->local.store, call, note_name(name, group, kind),
		       &value) < 0 ||
	    !value.len)
		return !is_server(kind);
	return *value.at;
}

static int use_store(struct group *group, struct cell_call *call, enum log_kind kind,
		     bool uses)
{
	char name[NOTE_NAME_SIZE];
	const uint8_t value = uses;
	int r = 0;

	if (is_used(group, call, kind) != uses)
		r = embedded_note(&group->self->local, call, note_name(name, group, kind),
				  (struct cell_bytes){ .len = sizeof value, .at = &value });
	if (r == 0)
		group->leftovers[kind].code = 0;
	return r;
}

int leftovers_note_use(struct group *group, struct cell_call *call)
{
	for (enum log_kind kind = 0; kind < LOG_KINDS; kind++)
		if (is_present(group, kind))
			return use_store(group, call, kind, true);
	return 0;
}

int leftovers_accept(struct group *group, struct cell_call *call)
{
	int r = 0;

	for (enum log_kind kind = 0; r == 0 && kind < LOG_KINDS; kind++)
		if (group->leftovers[kind].code)
			r = use_store(group, call, kind, false);
	return r;
}

/* ---- counting ---- */

struct left {
	uint64_t unread, dead;
};

static uint64_t unread_of(struct log_bounds bounds, uint64_t position)
{
	if (position < bounds.first)
		position = bounds.first;
	return position < bounds.end ? bounds.end - position : 0;
}

static int store_count(struct store *store, struct cell_call *call, const char *topic,
		       const char *group, uint64_t *n)
{
	struct log_bounds bounds;
	uint64_t position;
	int r = store_bounds(store, call, topic, &bounds);

	if (r < 0)
		return r;
	r = embedded_position(store, call, topic, group, 0, &position);
	if (r == 0)
		*n += unread_of(bounds, position);
	return r;
}

static int server_count(struct log *log, struct cell_call *call,
			const struct log_topic *topic, const char *group, uint64_t *n)
{
	uint32_t partitions = 0;
	int r = log->ops->ensure(log, call, topic, &partitions);

	for (uint32_t i = 0; r == 0 && i < partitions; i++) {
		struct log_bounds bounds;
		uint64_t position, unread = 0;

		r = log->ops->bounds(log, call, topic->name, i, &bounds);
		if (r < 0)
			return r;
		r = log->ops->position(log, call, topic->name, group, i, &position);
		if (r < 0)
			return r;
		bounds.first = bounds.end - unread_of(bounds, position);
		r = log_count(log, call, topic->name, i, bounds, &unread);
		*n += unread;
	}
	return r;
}

static int left_count(struct group *group, struct cell_call *call, enum log_kind kind,
		      struct left *left)
{
	const struct log_topic topic = {
		.name = group->topic->name,
		.only_reads = true,
		.retention_ms = group->topic->declared.settings->retention_ms
	};
	const struct log_topic dead = { .name = group->dead_topic, .partitions = 1 };
	struct stream *self = group->self;
	struct store *store = kind == LOG_RAFT ? &self->raft->copy.store : &self->local.store;
	int r = 0;

	if (is_server(kind)) {
		struct log *log = broker_log(kinds[kind]);

		call = cell_within_ms(call, ASK_MS);
		return server_count(log, call, &topic, group->name, &left->unread)
			       ?: server_count(log, call, &dead, group->name, &left->dead);
	}
	if (kind == LOG_RAFT)
		r = copy_peek(self->raft, call);
	if (r < 0 || !store->map)
		return r;
	return store_count(store, call, topic.name, group->name, &left->unread)
		       ?: store_count(store, call, dead.name, group->name, &left->dead);
}

/* Set the group's trouble for one log. Returns an error if that log must be asked again. */
static int log_look(struct group *group, struct cell_call *call, enum log_kind kind)
{
	const char *topic = group->topic->present_name;
	struct left left = { 0 };
	int r;

	if (group->declared.is_dropped || is_present(group, kind) ||
	    !is_used(group, call, kind))
		return 0;
	if (group->declared.settings->broadcast)
		return 0;
	/* move.c moves those. */
	if (kind == LOG_EMBEDDED && topic_is_in_raft(group->self, group->topic))
		return 0;
	r = left_count(group, call, kind, &left);
	if (!is_used(group, call, kind))
		return 0; /* the owner has given them up meanwhile */
	if (r < 0)
		return cell_fail(
			&group->leftovers[kind], r,
			"its former log %s may have messages, but cannot be read; to give them up, run: cell stream seek %s %s here",
			kinds[kind], topic, group->present_name);
	group->leftovers[kind].code = 0;
	if (!left.unread && !left.dead) {
		if (!is_server(kind))
			return 0;
		return use_store(group, call, kind, false);
	}
	(void)cell_fail(
		&group->leftovers[kind], CELL_FAILED_PRECONDITION,
		"the %s log still has %" PRIu64 " unread and %" PRIu64
		" dead; go back to it as in cell-broker(7), or give them up: cell stream seek %s %s here",
		kinds[kind], left.unread, left.dead, topic, group->present_name);
	return 0;
}

static void look_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct stream *self = userdata;
	uint64_t pause_ms = 0;
	struct group *group;
	bool has_failed;

	cell_idle_begin(call);
	do {
		has_failed = false;
		for (enum log_kind kind = 0; kind < LOG_KINDS; kind++)
			groups_walk(group, self) {
				has_failed |= log_look(group, call, kind) < 0;
				cell_rewind(call, mark);
			}
		pause_ms = backoff_next(pause_ms, RETRY_MIN_MS, RETRY_MAX_MS);
	} while (has_failed && cell_sleep_ms(call, pause_ms) == 0);
	cell_idle_end(call);
}

int leftovers_start(struct stream *self, struct cell_call *call)
{
	struct group *group;

	groups_walk(group, self) {
		struct left left = { 0 };
		int r;

		if (self->log == &self->local.log || group->declared.is_dropped)
			continue;
		if (group->declared.settings->broadcast)
			continue;
		r = left_count(group, call, LOG_EMBEDDED, &left);
		if (r < 0)
			return r;
		if (left.unread)
			return cell_refuse(
				call, CELL_FAILED_PRECONDITION,
				"group %s of %s has %" PRIu64
				" unread messages in the embedded "
				"log; keep `server = embedded` in stream.conf until `cell "
				"stream lag` shows none",
				group->present_name, group->topic->present_name, left.unread);
	}
	return cell_spawn_task(call, look_task, self);
}
