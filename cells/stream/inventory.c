/* Counts and deletes topics and groups for a deploy: proto/ops_inventory.proto. */
#include "progress.h"
#include "raft.h"
#include "trial.h"

#include <cell/internal/inventory.h>
#include <sys/param.h>

#define PAGE_RECORDS 1024
#define PAGE_BYTES   ((size_t)1 << 20)
/* Beyond so many pages above a position, every message counts as waiting. */
#define PAGES_MAX 64

/* What an item names. */
struct item {
	struct topic *topic;    /* NULL: this node lacks it */
	const char *group_name; /* NULL: the item is the topic */
	struct group *group;    /* NULL: this node lacks it */
};

static int item_find(struct stream *self, struct cell_call *call, const char *text,
		     struct item *ret_item)
{
	const char *topic = item_name(text, "topic"), *path = item_name(text, "group");
	const char *slash = path ? strchr(path, '/') : NULL;
	struct item item = { 0 };

	if (slash) {
		topic = cell_arena_strndup(cell_arena(call), path, (size_t)(slash - path));
		if (!topic)
			return no_memory(cell_error_slot(call), "a name");
		item.group_name = slash + 1;
		item.group = group_named(self, topic, item.group_name);
	}
	if (topic)
		item.topic = topic_named(self, topic);
	*ret_item = item;
	return 0;
}

/* ---- counting ---- */

/* Lower *N by the messages from FROM on that PROGRESS has as finished. */
static int finished_subtract(const struct progress_place *place, struct cell_call *call,
			     const struct topics_progress *progress, uint64_t from,
			     uint64_t *n)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct log_range range = { .topic = place->topic->name,
				   .partition = place->partition,
				   .from = from,
				   .max = PAGE_RECORDS,
				   .max_bytes = PAGE_BYTES,
				   .waits = true };
	int r = 0;

	for (unsigned page = 0; r == 0 && page < PAGES_MAX && range.from < progress->end;
	     page++) {
		struct log_batch batch;

		r = place->log->ops->read(place->log, call, &range, &batch);
		if (r < 0)
			return r;
		for (size_t i = 0; *n && i < batch.n; i++)
			*n -= schedule_had_finished(progress, &batch.records[i]);
		range.from = batch.next;
		cell_rewind(call, mark);
		r = cell_sleep_ms(call, 1); /* a local read never waits */
	}
	return r;
}

/* A lane of GROUP, which may be NULL, knows better than the log. */
static int progress_find(const struct progress_place *place, struct cell_call *call,
			 const struct group *group, struct topics_progress *ret_progress)
{
	const struct lane *lane;
	uint64_t position;
	int r;

	if (group)
		lanes_walk(lane, group) {
			if (lane->partition != place->partition || !lane->is_open)
				continue;
			if (schedule_save(&lane->schedule, cell_arena(call), ret_progress) <
			    0)
				return no_memory(cell_error_slot(call), "a position");
			return 0;
		}
	r = place->log->ops->position(place->log, call, place->topic->name, place->group,
				      place->partition, &position);
	if (r == 0)
		r = progress_load(place, call, position, ret_progress);
	if (r == 0)
		ret_progress->position = position;
	return r;
}

/* Add the messages of one partition that are not finished to *WAITING. */
static int unfinished_add(const struct progress_place *place, struct cell_call *call,
			  const struct group *group, uint64_t *waiting)
{
	const char *topic = place->topic->name;
	struct topics_progress progress;
	struct log *log = place->log;
	struct log_bounds bounds;
	uint64_t n = 0;
	int r = progress_find(place, call, group, &progress);

	if (r == 0)
		r = log->ops->bounds(log, call, topic, place->partition, &bounds);
	if (r < 0)
		return r;
	/* A position past the end is of a log that began anew. */
	if (progress.position <= bounds.end)
		bounds.first = MAX(bounds.first, progress.position);
	r = log_count(log, call, topic, place->partition, bounds, &n);
	if (r == 0 && n)
		r = finished_subtract(place, call, &progress, bounds.first, &n);
	*waiting += n;
	return r;
}

static int group_count(struct group *group, struct cell_call *call, uint64_t *ret_waiting)
{
	struct log *log = topic_log(group->self, group->topic);
	uint64_t waiting = 0;
	int r = 0;

	if (!group->declared.is_dropped && !group->declared.settings->broadcast) {
		r = dead_bounds(group, call, &(struct log_bounds){ 0 });
		waiting = group->n_dead;
		for (uint32_t i = 0; r == 0 && i < group->topic->partitions; i++) {
			const struct progress_place place = progress_place_of(group, log, i);

			r = unfinished_add(&place, call, group, &waiting);
		}
	}
	if (r == 0)
		*ret_waiting = waiting;
	return r;
}

/* For the group NAME of a replicated TOPIC, which only other nodes deliver to. */
static int remote_count(struct stream *self, struct cell_call *call,
			const struct topic *topic, const char *name, uint64_t *ret_waiting)
{
	struct log *log = &self->raft->copy.log;
	const struct progress_place place = {
		.self = self, .log = log, .topic = topic, .group = name
	};
	const char *dead =
		cell_arena_printf(cell_arena(call), "%s.%s.dead", topic->name, name);
	struct log_bounds letters;
	uint64_t waiting;
	int r;

	if (!dead)
		return no_memory(cell_error_slot(call), "a name");
	/* A redrive trims them. */
	r = log->ops->bounds(log, call, dead, 0, &letters);
	if (r == 0)
		r = log_count(log, call, dead, 0, letters, &waiting);
	if (r == 0)
		r = unfinished_add(&place, call, NULL, &waiting);
	if (r == 0)
		*ret_waiting = waiting;
	return r;
}

/* A group that only a build has made has no work. A broker does not list its groups. */
static int known_groups_count(const struct item *item, struct stream *self,
			      struct cell_call *call, struct ops_amount *amount,
			      bool *has_group)
{
	struct group *group;

	groups_walk(group, self) {
		uint64_t waiting;
		int r;

		if (group->topic != item->topic || !group_has_run(group) ||
		    (item->group_name && group != item->group))
			continue;
		r = group_count(group, call, &waiting);
		if (r)
			return r;
		amount->waiting = MAX(amount->waiting, waiting);
		*has_group = true;
	}
	return 0;
}

/* Each group that a node has delivered to has the note "claim TOPIC GROUP". */
static int remote_groups_count(const struct item *item, struct stream *self,
			       struct cell_call *call, struct ops_amount *amount,
			       bool *has_group)
{
	const char *topic = item->topic->name;
	const char *prefix = cell_arena_printf(cell_arena(call), "claim %s ", topic);
	struct topics_entry claims = { 0 };
	int r;

	if (!prefix)
		return no_memory(cell_error_slot(call), "a name");
	r = raft_notes(self->raft, call, prefix, &claims);
	for (size_t i = 0; r == 0 && i < claims.n_changes; i++) {
		const char *name = claims.changes[i].name + strlen(prefix);
		const struct group *group = group_named(self, topic, name);
		uint64_t waiting = 0;

		if ((group && group_has_run(group)) ||
		    (item->group_name && strcmp(name, item->group_name) != 0))
			continue;
		r = remote_count(self, call, item->topic, name, &waiting);
		amount->waiting = MAX(amount->waiting, waiting);
		*has_group = true;
	}
	return r;
}

static bool group_is_in_use(const struct group *group)
{
	return group->type && !group->declared.is_withdrawn && !group->declared.is_dropped;
}

/* List the groups of the cell in TEXT, which is "group CELL", a slash and a star. */
static int groups_list(struct stream *self, struct cell_call *call, const char *text,
		       struct ops_amounts *out)
{
	struct group *group;

	groups_walk(group, self) {
		const char *rest = text_after(item_name(text, "group"), group->declared.cell);
		struct ops_amount amount = { .is_in_use = group_is_in_use(group) };

		if (!rest || strcmp(rest, "/*") != 0 || !group_has_run(group))
			continue;
		amount.item =
			cell_arena_printf(cell_arena(call), "group %s/%s",
					  group->topic->present_name, group->present_name);
		if (!amount.item || cell_append(call, out->n_amounts, out->amounts, amount))
			return no_memory(cell_error_slot(call), "a name");
	}
	return 0;
}

static bool topic_is_in_use(struct stream *self, const struct topic *topic)
{
	struct group *group;

	groups_walk(group, self)
		if (group->topic == topic && group_is_in_use(group))
			return true;
	return topic->declared.n_holders != 0;
}

/* List the topics of the cell in PATH, which is its name, a slash and a star. */
static int topics_list(struct stream *self, struct cell_call *call, const char *path,
		       struct ops_amounts *out)
{
	struct topic *topic;

	topics_walk(topic, self) {
		const char *rest = text_after(path, topic->declared.program);
		struct ops_amount amount = { .is_in_use = topic_is_in_use(self, topic) };

		if (!rest || strcmp(rest, "/*") != 0)
			continue;
		amount.item =
			cell_arena_printf(cell_arena(call), "topic %s", topic->present_name);
		if (!amount.item || cell_append(call, out->n_amounts, out->amounts, amount))
			return no_memory(cell_error_slot(call), "a name");
	}
	return 0;
}

static int item_count(struct stream *self, struct cell_call *call, const char *text,
		      struct ops_amounts *out)
{
	const char *topic = item_name(text, "topic");
	struct ops_amount amount = { .item = text };
	bool has_group = false;
	const struct log *log;
	struct item item;
	int r = item_find(self, call, text, &item);

	if (r == 0 && topic && strchr(topic, '*'))
		return topics_list(self, call, topic, out);
	if (r == 0 && item.group_name && strcmp(item.group_name, "*") == 0)
		return groups_list(self, call, text, out);
	if (r < 0 || !item.topic)
		return r;
	r = move_await(self, call, item.topic);
	if (r < 0)
		return cell_wrap(cell_error_slot(call), r, "counting the %s", text);
	log = topic_log(self, item.topic);
	amount.is_shared = log != &self->local.log;
	r = topic_count(self, call, item.topic, &amount.stored, &(uint64_t){ 0 });
	if (r == 0)
		r = known_groups_count(&item, self, call, &amount, &has_group);
	if (r == 0 && topic_is_in_raft(self, item.topic))
		r = remote_groups_count(&item, self, call, &amount, &has_group);
	if (r == 0)
		r = move_check_read(self, call, item.topic, log);
	if (r < 0)
		return cell_wrap(cell_error_slot(call), r, "counting the %s", text);
	if (item.group_name && !has_group)
		return 0;
	return cell_append(call, out->n_amounts, out->amounts, amount);
}

static int count(struct cell_call *call, void *self, const struct ops_items *in,
		 struct ops_amounts *out)
{
	int r = inventory_check(call);

	for (size_t i = 0; r == 0 && i < in->n_items; i++)
		r = item_count(self, call, in->items[i], out);
	if (r < 0 || !in->release || !in->release->n_versions)
		return r;
	return trial_run(self, call, in->release, &out->refusal);
}

/* ---- deleting ---- */

static int group_check_unused(const struct group *group, struct cell_call *call)
{
	const struct topics_group *it = &group->declared;

	if (!group_is_in_use(group))
		return 0;
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "%s still subscribes to topic %s, as group %s", it->cell,
			   group->topic->present_name, group->present_name);
}

static int topic_check_unused(struct stream *self, struct cell_call *call,
			      struct topic *topic)
{
	struct group *group;
	uint64_t n = 0;
	int r = 0;

	if (topic->declared.n_holders)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "%s still declares topic %s",
				   topic->declared.holders[0].cell, topic->present_name);
	groups_walk(group, self)
		if (r == 0 && group->topic == topic)
			r = group_check_unused(group, call);
	if (r == 0 && self->log != &self->local.log)
		r = topic_count(self, call, topic, &n, &(uint64_t){ 0 });
	if (r == CELL_NOT_FOUND)
		return 0;
	if (r < 0 || !n)
		return r;
	return cell_refuse(
		call, CELL_FAILED_PRECONDITION,
		"the %s server has the messages of topic %s; first delete %s there",
		self->log->kind, topic->present_name, topic->name);
}

static int topic_delete(struct stream *self, struct cell_call *call, struct topic *topic)
{
	struct group *group;
	int r = topic_check_unused(self, call, topic);

	groups_walk(group, self)
		if (r == 0 && group->topic == topic)
			r = erase_group(group, call);
	if (r < 0)
		return r;
	return erase_topic(self, call, topic);
}

static int item_delete(struct stream *self, struct cell_call *call, const char *text)
{
	struct item item;
	int r = item_find(self, call, text, &item);

	if (r < 0 || !item.topic)
		return r;
	r = move_await(self, call, item.topic);
	if (r < 0)
		return r;
	if (!item.group_name)
		return topic_delete(self, call, item.topic);
	if (!item.group)
		return 0;
	return group_check_unused(item.group, call) ?: erase_group(item.group, call);
}

static int delete_all(struct cell_call *call, void *self, const struct ops_items *in)
{
	int r = inventory_check(call);

	for (size_t i = 0; r == 0 && i < in->n_items; i++)
		r = item_delete(self, call, in->items[i]);
	survey_ask(self, SURVEY_NOW);
	return r;
}

int inventory_serve(struct stream *self, struct cell_call *call)
{
	static const struct ops_inventory_handlers handlers = { .count = count,
								.delete_ = delete_all };

	return cell_serve(call, &ops_inventory_service, &handlers, self);
}
