/* The catalog is notes in the local store: "topic NAME", and "group TOPIC NAME". */
#include "raft.h"
#include "stream.h"

#include <cell/extend.h>
#include <cell/internal/encode.h>
#include <cell/internal/node.h>
#include <cell/internal/path.h>
#include <stdio.h>
#include <stdlib.h>

struct topic *topic_find(const struct stream *self, const char *name)
{
	struct topic *topic;

	topics_walk(topic, self)
		if (strcmp(topic->name, name) == 0)
			return topic;
	return NULL;
}

struct group *group_find(const struct stream *self, const char *topic, const char *name)
{
	struct group *group;

	groups_walk(group, self)
		if (strcmp(group->name, name) == 0 && strcmp(group->topic->name, topic) == 0)
			return group;
	return NULL;
}

struct log *topic_log(struct stream *self, const struct topic *topic)
{
	return topic_is_in_raft(self, topic) ? &self->raft->copy.log : self->log;
}

/* A subscriber may include the topic's header. The default retention there is no request. */
static bool is_only_read(const struct topic *topic)
{
	return !topic->is_written && !topic->type &&
	       topic->declared.settings->retention_ms == RETENTION_MS;
}

int topic_ensure(struct stream *self, struct cell_call *call, struct topic *topic)
{
	const struct log_topic request = { .name = topic->name,
					   .retention_ms =
						   topic->declared.settings->retention_ms,
					   .keeps_retention = !*topic->declared.program,
					   .only_reads = is_only_read(topic) };
	struct log *log = topic_log(self, topic);
	int r;

	if (topic->partitions && (request.only_reads || topic->is_adopted))
		return 0;
	r = log->ops->ensure(log, call, &request, &topic->partitions);
	if (r == 0)
		topic->is_adopted = !request.only_reads;
	return r;
}

int topic_refresh(struct stream *self, struct cell_call *call, struct topic *topic)
{
	int r = topic_ensure(self, call, topic);
	struct log *log = topic_log(self, topic);

	if (r < 0 || !log->ops->partitions)
		return r;
	return log->ops->partitions(log, call, topic->name, &topic->partitions);
}

/* A message that is decoded, with its schema parsed, before it replaces another. */
struct parsed {
	struct cell_arena arena;
	struct schema *schema;
};

static void parsed_deinit(struct parsed *parsed)
{
	cell_arena_deinit(&parsed->arena);
	schema_release(parsed->schema);
}

static void parsed_swap(struct parsed *parsed, struct cell_arena *arena,
			struct schema **schema)
{
	const struct parsed old = { .arena = *arena, .schema = *schema };

	*arena = parsed->arena;
	*schema = parsed->schema;
	*parsed = old;
}

static int topic_take(struct stream *self, struct cell_bytes bytes, struct cell_error *err)
{
	cell_cleanup(parsed_deinit) struct parsed parsed = { 0 };
	struct stream_topic it;
	struct topic *topic;
	struct group *group;
	int r = message_decode(&parsed.arena, &stream_topic_type, bytes, &it, err);

	if (r == 0 && it.n_schema)
		r = schema_parse(&parsed.schema, it.schema, it.n_schema, NULL, 0, err);
	if (r < 0)
		return r;
	if (!it.settings)
		return cell_fail(err, CELL_DATA_LOSS, "a topic has no settings");
	topic = topic_find(self, it.name);
	if (!topic) {
		topic = calloc(1, sizeof *topic);
		if (!topic)
			return no_memory(err, "the topic %s", it.name);
		(void)snprintf(topic->name, sizeof topic->name, "%s", it.name);
		list_append(&self->topics, &topic->node);
		self->n_topics++;
	}
	parsed_swap(&parsed, &topic->arena, &topic->schema);
	topic->declared = it;
	(void)snprintf(topic->present_name, sizeof topic->present_name, "%s",
		       *it.present_name ? it.present_name : it.name);
	topic->is_news = true;
	topic->type = topic->schema ? schema_message(topic->schema, it.type) : NULL;
	groups_walk(group, self)
		group->fit = FIT_UNKNOWN;
	return 0;
}

static struct group *group_new(struct stream *self, struct topic *topic,
			       const struct topics_group *declared)
{
	struct group *group = calloc(1, sizeof *group);

	if (!group)
		return NULL;
	group->timer = cell_timer_new(self->root, deliver_due, group);
	if (!group->timer) {
		free(group);
		return NULL;
	}
	group->self = self;
	group->topic = topic;
	group->has_begun = declared->has_begun;
	group->lost = declared->lost;
	group->may_have_lost = declared->may_have_lost;
	group->outdated_ms = declared->outdated_ms;
	group->is_held = declared->is_held;
	(void)snprintf(group->name, sizeof group->name, "%s", declared->settings->group);
	(void)snprintf(group->dead_topic, sizeof group->dead_topic, "%s.%.*s.dead",
		       topic->name, GROUP_NAME_MAX, declared->settings->group);
	list_init(&group->lanes);
	list_init(&group->workers);
	list_init(&group->broadcast.readers);
	list_append(&self->groups, &group->node);
	self->n_groups++;
	return group;
}

static int group_take(struct stream *self, struct cell_bytes bytes, struct cell_error *err)
{
	cell_cleanup(parsed_deinit) struct parsed parsed = { 0 };
	const struct schema_method *method;
	struct topics_group it;
	struct topic *topic;
	struct group *group;
	int r = message_decode(&parsed.arena, &topics_group_type, bytes, &it, err);

	if (r == 0 && it.n_schema)
		r = schema_parse(&parsed.schema, it.schema, it.n_schema, NULL, 0, err);
	if (r < 0)
		return r;
	topic = it.settings ? topic_find(self, it.settings->topic) : NULL;
	if (!topic)
		return cell_fail(err, CELL_DATA_LOSS, "a group has no topic");
	group = group_find(self, topic->name, it.settings->group);
	if (!group)
		group = group_new(self, topic, &it);
	if (!group)
		return no_memory(err, "the group %s", it.settings->group);
	if (group->declared.cell && strcmp(group->declared.cell, it.cell) != 0)
		group->pool = NULL; /* other groups may use it, so it stays open */
	parsed_swap(&parsed, &group->arena, &group->schema);
	method = group->schema ? schema_method(group->schema, it.method) : NULL;
	group->declared = it;
	(void)snprintf(group->present_name, sizeof group->present_name, "%s",
		       *it.present_name ? it.present_name : it.settings->group);
	group->type = method ? method->in : NULL;
	group->fit = FIT_UNKNOWN;
	return 0;
}

int catalog_load(struct stream *self, struct cell_call *call)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct topics_entry topics = { 0 }, groups = { 0 };
	struct cell_error *err = cell_error_slot(call);
	struct topic *topic;
	int r = store_notes(&self->local.store, call, "topic ", &topics);

	if (r == 0)
		r = store_notes(&self->local.store, call, "group ", &groups);
	for (size_t i = 0; r == 0 && i < topics.n_changes; i++)
		r = topic_take(self, NOTE_VALUE(&topics.changes[i]), err);
	for (size_t i = 0; r == 0 && i < groups.n_changes; i++)
		r = group_take(self, NOTE_VALUE(&groups.changes[i]), err);
	topics_walk(topic, self)
		topic->is_news = false;
	cell_rewind(call, mark);
	if (r < 0)
		return cell_wrap(err, r, "reading the list of topics");
	return 0;
}

void catalog_deinit(struct stream *self)
{
	struct topic *topic;
	struct group *group;

	groups_walk(group, self) {
		parsed_deinit(
			&(struct parsed){ .arena = group->arena, .schema = group->schema });
		free(group);
	}
	topics_walk(topic, self) {
		parsed_deinit(
			&(struct parsed){ .arena = topic->arena, .schema = topic->schema });
		free(topic);
	}
}

int catalog_deploy(struct stream *self, struct cell_call *call)
{
	const char *path =
		cell_arena_printf(cell_arena(call), "%s/" CELL_DEPLOYED_FILE, self->folder);
	int r;

	if (!path)
		return path_fail(cell_error_slot(call), -ENOMEM, "write in", self->folder);
	if (path_exists(path))
		return 0;
	r = path_put(path, "", 0, 0600, PUT_SYNC_NAME);
	if (r < 0)
		return path_fail(cell_error_slot(call), r, "write in", self->folder);
	return 0;
}

enum { NOTE_CHANGED = 1 };

/* Returns NOTE_CHANGED if the note was different, and is stored now. */
static int note_update(struct stream *self, struct cell_call *call, const char *name,
		       struct cell_bytes bytes)
{
	struct cell_bytes old;
	int r;

	if (!name || !bytes.at)
		return no_memory(cell_error_slot(call), "a declaration");
	r = store_note(&self->local.store, call, name, &old);
	if (r < 0 || (old.len == bytes.len && memcmp(old.at, bytes.at, old.len) == 0))
		return r;
	r = catalog_deploy(self, call);
	if (r < 0)
		return r;
	r = embedded_note(&self->local, call, name, bytes);
	return r < 0 ? r : NOTE_CHANGED;
}

struct storing {
	struct stream *self;
	const char *name;
	struct cell_bytes bytes;
	int (*take)(struct stream *, struct cell_bytes, struct cell_error *);
};

/*
 * It runs apart from its caller, so that a cancellation cannot leave the memory behind the
 * disk.
 */
static int store_and_take(struct cell_call *call, void *userdata)
{
	const struct storing *it = userdata;
	int r = note_update(it->self, call, it->name, it->bytes);

	if (r != NOTE_CHANGED)
		return r;
	return it->take(it->self, it->bytes, cell_error_slot(call));
}

int topic_store(struct stream *self, struct cell_call *call,
		const struct stream_topic *declared)
{
	struct cell_arena *arena = cell_arena(call);
	struct storing storing = {
		.self = self,
		.name = cell_arena_printf(arena, "topic %s", declared->name),
		.bytes = message_encode(arena, &stream_topic_type, declared),
		.take = topic_take,
	};

	if (self->n_topics >= TOPICS_MAX && !topic_find(self, declared->name))
		return cell_refuse(call, CELL_OUT_OF_RANGE, "a node has at most %d topics",
				   TOPICS_MAX);
	return cell_call_apart(call, store_and_take, &storing);
}

int group_store(struct stream *self, struct cell_call *call,
		const struct topics_group *declared)
{
	const struct stream_subscription *of = declared->settings;
	const struct group *group = group_find(self, of->topic, of->group);
	struct cell_arena *arena = cell_arena(call);
	struct topics_group stamped = *declared;
	struct storing storing = {
		.self = self,
		.name = cell_arena_printf(arena, "group %s %s", of->topic, of->group),
		.take = group_take,
	};

	if (self->n_groups >= GROUPS_MAX && !group)
		return cell_refuse(call, CELL_OUT_OF_RANGE, "a node has at most %d groups",
				   GROUPS_MAX);
	stamped.has_begun = group && group->has_begun;
	stamped.lost = group ? group->lost : 0;
	stamped.may_have_lost = group && group->may_have_lost;
	stamped.outdated_ms = group ? group->outdated_ms : 0;
	stamped.is_held = group && group->is_held;
	storing.bytes = message_encode(arena, &topics_group_type, &stamped);
	return cell_call_apart(call, store_and_take, &storing);
}

int group_save(struct group *group, struct cell_call *call)
{
	int r = task_lock_take(&group->self->catalog, call);

	if (r < 0)
		return r;
	r = group_store(group->self, call, &group->declared);
	task_lock_release(&group->self->catalog);
	return r;
}
