#include "erase.h"

#include "follow.h"
#include "raft.h"
#include "stream.h"

#include <cell/extend.h>
#include <cell/internal/clock.h>
#include <cell/internal/erase.h>
#include <cell/internal/text.h>
#include <stdlib.h>

/* All nodes have had their turn within this time. */
#define RECENT_MS 60000

/* Tasks may wait with a topic or group in hand, so its memory stays until the end. */
struct erased {
	struct erased *next;
	struct topic *topic; /* or NULL */
	struct group *group;
	uint64_t at_ms;
};

/* The name of each note is one of these, its topic, and perhaps its group and more. */
static const char *const note_kinds[] = { "position", "done", "doubt", "claim",
					  "seek",     "log",  "group", "topic" };

bool erase_is_recent(const struct stream *self, const char *name)
{
	for (const struct erased *it = self->erased; it; it = it->next)
		if (it->topic && strcmp(it->topic->name, name) == 0)
			return clock_ms(CLOCK_MONOTONIC) < it->at_ms + RECENT_MS;
	return false;
}

void erase_deinit(struct stream *self)
{
	while (self->erased) {
		struct erased *it = self->erased;

		self->erased = it->next;
		if (it->topic)
			list_append(&self->topics, &it->topic->node);
		else
			list_append(&self->groups, &it->group->node);
		free(it);
	}
}

/* Take TOPIC, or else GROUP, out of the catalog in memory. */
static int catalog_remove(struct stream *self, struct cell_call *call, struct topic *topic,
			  struct group *group)
{
	struct list *node = topic ? &topic->node : &group->node;
	struct erased *erased = malloc(sizeof *erased);

	if (!erased)
		return no_memory(cell_error_slot(call), "a name");
	*erased = (struct erased){ .next = self->erased,
				   .topic = topic,
				   .group = group,
				   .at_ms = clock_ms(CLOCK_MONOTONIC) };
	self->erased = erased;
	/* Its own links stay, for a walk that waits there. */
	node->prev->next = node->next;
	node->next->prev = node->prev;
	if (topic)
		self->n_topics--;
	else
		self->n_groups--;
	return 0;
}

/* ---- the stores ---- */

/* Remove the notes of one KIND about OF: "TOPIC", or "TOPIC GROUP". */
static int notes_erase(struct stream *self, struct cell_call *call, struct embedded *store,
		       const char *kind, const char *of)
{
	const char *prefix = cell_arena_printf(cell_arena(call), "%s %s", kind, of);
	struct topics_entry notes = { 0 };
	int r;

	if (!prefix)
		return no_memory(cell_error_slot(call), "a name");
	if (store == &self->local) {
		r = store_notes(&store->store, call, prefix, &notes);
	} else {
		r = store->catch_up(store, call);
		if (r == 0)
			r = raft_notes(self->raft, call, prefix, &notes);
	}
	for (size_t i = 0; r == 0 && i < notes.n_changes; i++) {
		const char next = notes.changes[i].name[strlen(prefix)];

		if (next == '\0' || next == ' ')
			r = embedded_note(store, call, notes.changes[i].name,
					  (struct cell_bytes){ 0 });
	}
	return r;
}

/* Remove the messages of NAME, a topic or that of dead letters, and the notes about OF. */
static int store_erase(struct stream *self, struct cell_call *call, struct embedded *store,
		       const char *name, const char *of)
{
	int r = store->log.ops->trim(&store->log, call, name, INT64_MAX, UINT64_MAX);

	if (r == 0)
		r = notes_erase(self, call, store, "position", name);
	for (size_t i = 0; r == 0 && i < sizeof note_kinds / sizeof *note_kinds; i++)
		r = notes_erase(self, call, store, note_kinds[i], of);
	return r;
}

/* The catalog's own note goes last, so that a crash leaves something to erase again. */
static int stores_erase(struct stream *self, struct cell_call *call,
			const struct topic *topic, const char *name, const char *of)
{
	int r = 0;

	if (topic_is_in_raft(self, topic))
		r = store_erase(self, call, &self->raft->copy, name, of);
	if (r < 0)
		return r;
	return store_erase(self, call, &self->local, name, of);
}

static int group_erase(struct cell_call *call, void *userdata)
{
	struct group *group = userdata;
	struct stream *self = group->self;
	const char *of =
		cell_arena_printf(cell_arena(call), "%s %s", group->topic->name, group->name);
	int r;

	if (!of)
		return -ENOMEM;
	r = task_lock_take(&group->control, call);
	if (r < 0)
		return r;
	group->declared.is_withdrawn = true;
	group_stop(group, call);
	if (self->log != &self->local.log)
		r = self->log->ops->forget(self->log, call, group->topic->name, group->name);
	if (r == 0)
		r = stores_erase(self, call, group->topic, group->dead_topic, of);
	if (r == 0 && group_find(self, group->topic->name, group->name) == group)
		r = catalog_remove(self, call, NULL, group);
	task_lock_release(&group->control);
	return r;
}

int erase_group(struct group *group, struct cell_call *call)
{
	return cell_call_apart(call, group_erase, group);
}

struct topic_erasing {
	struct stream *self;
	struct topic *topic;
};

/* It leaves the memory first. Else the loss of its note would make this node announce it. */
static int topic_erase(struct cell_call *call, void *userdata)
{
	const struct topic_erasing *it = userdata;
	struct stream *self = it->self;
	struct topic *topic = it->topic;
	struct log *log = topic_log(self, topic);
	int r = 0;

	if (topic_is_in_raft(self, topic))
		r = log->ops->trim(log, call, topic->name, INT64_MAX, UINT64_MAX);
	if (r == 0)
		r = task_lock_take(&self->catalog, call);
	if (r < 0)
		return r;
	if (topic_find(self, topic->name) == topic)
		r = catalog_remove(self, call, topic, NULL);
	follows_review(self);
	if (r == 0)
		r = stores_erase(self, call, topic, topic->name, topic->name);
	task_lock_release(&self->catalog);
	return r;
}

int erase_topic(struct stream *self, struct cell_call *call, struct topic *topic)
{
	return cell_call_apart(call, topic_erase,
			       &(struct topic_erasing){ .self = self, .topic = topic });
}

int erase_declaration(struct stream *self, struct cell_call *call, struct topic *topic)
{
	int r = 0;

	if (topic_is_in_raft(self, topic))
		r = notes_erase(self, call, &self->raft->copy, "topic", topic->name);
	if (r == 0)
		r = task_lock_take(&self->catalog, call);
	if (r < 0)
		return r;
	r = notes_erase(self, call, &self->local, "topic", topic->name);
	if (r == 0 && topic_find(self, topic->name) == topic)
		r = catalog_remove(self, call, topic, NULL);
	follows_review(self);
	task_lock_release(&self->catalog);
	return r;
}

/* ---- what belongs to the programs ---- */

/* The program whose aggregate would have this topic; NULL if it is none of IN's. */
static const char *program_of_name(const struct topic *topic, const struct ops_erasure *in)
{
	for (size_t i = 0; i < in->n_programs; i++) {
		const char *rest = text_after(topic->name, in->programs[i]);

		if (rest && *rest == '.')
			return in->programs[i];
	}
	return NULL;
}

static bool is_event_of(const struct stream_record *record, const char *program)
{
	char from[RECORD_TEXT_MAX + 1];
	const char *rest = text_after(record_text(record, HEADER_FROM, from), program);

	return rest && (*rest == '\0' || *rest == '@') && record_is_event(record);
}

/*
 * No program declares the topic PROGRAM.AGGREGATE. So its name and its first record decide,
 * or without records its type, which it has from the first publisher.
 */
static int topic_is_theirs(struct stream *self, struct cell_call *call, struct topic *topic,
			   const struct ops_erasure *in, bool *ret_is_theirs)
{
	const struct log_range range = { .topic = topic->name, .max = 1, .max_bytes = 1 };
	const char *program = program_of_name(topic, in);
	const char *type = topic->declared.type;
	struct log_batch first;
	struct log *log;
	int r;

	if (*topic->declared.program || !program) {
		*ret_is_theirs = erasure_has(in, topic->declared.program);
		return 0;
	}
	log = topic_log(self, topic);
	r = log->ops->read(log, call, &range, &first);
	if (r < 0)
		return r;
	if (first.n)
		*ret_is_theirs = is_event_of(first.records, program);
	else
		*ret_is_theirs = !*type || starts_with(type, EVENT_TYPE_PREFIX);
	return 0;
}

/* Another cell that needs TOPIC; NULL if there is none. */
static const char *other_user(struct stream *self, const struct topic *topic,
			      const struct ops_erasure *in)
{
	struct group *group;

	for (size_t i = 0; i < topic->declared.n_holders; i++)
		if (!erasure_has(in, topic->declared.holders[i].cell))
			return topic->declared.holders[i].cell;
	groups_walk(group, self)
		if (group->topic == topic && !group->declared.is_dropped &&
		    !erasure_has(in, group->declared.cell))
			return group->declared.cell;
	return NULL;
}

/* *RET_REASON says why TOPIC, whose item is ITEM, must stay; NULL if it need not. */
static int topic_judge(struct stream *self, struct cell_call *call, const struct topic *topic,
		       const char *item, const struct ops_erasure *in,
		       const char **ret_reason)
{
	const char *user = other_user(self, topic, in);

	*ret_reason = NULL;
	if (strings_have(in->spared, in->n_spared, item))
		*ret_reason = "another node needs it";
	if (!user)
		return 0;
	*ret_reason = cell_arena_printf(cell_arena(call), "%s uses it", user);
	if (!*ret_reason)
		return no_memory(cell_error_slot(call), "a reason");
	return 0;
}

static int groups_visit(struct stream *self, struct cell_call *call,
			const struct topic *topic, bool takes_all,
			const struct ops_erasure *in, struct ops_erased *out)
{
	struct group *group;

	groups_walk(group, self) {
		int r;

		if (group->topic != topic ||
		    !(takes_all || erasure_has(in, group->declared.cell)))
			continue;
		r = erased_add(call, out,
			       cell_arena_printf(cell_arena(call), "group %s/%s",
						 topic->present_name, group->present_name),
			       NULL);
		if (r == 0 && !in->only_lists)
			r = erase_group(group, call);
		if (r < 0)
			return r;
	}
	return 0;
}

static int topic_visit(struct stream *self, struct cell_call *call, struct topic *topic,
		       const struct ops_erasure *in, struct ops_erased *out)
{
	const char *item =
		cell_arena_printf(cell_arena(call), "topic %s", topic->present_name);
	bool is_theirs = false;
	const char *reason = NULL;
	int r;

	if (!item)
		return no_memory(cell_error_slot(call), "a name");
	/* A move would bring further messages behind the erasure. */
	r = move_await(self, call, topic);
	if (r == 0)
		r = topic_judge(self, call, topic, item, in, &reason);
	if (r == 0)
		r = topic_is_theirs(self, call, topic, in, &is_theirs);
	if (r == 0)
		r = groups_visit(self, call, topic, is_theirs && !reason, in, out);
	if (r < 0 || !is_theirs)
		return r;
	r = erased_add(call, out, item, reason);
	if (r < 0 || reason)
		return r;
	if (self->log != &self->local.log)
		r = erased_add(call, out,
			       cell_arena_printf(cell_arena(call), "the messages of %s",
						 item),
			       "a broker has them");
	if (r < 0 || in->only_lists)
		return r;
	return erase_topic(self, call, topic);
}

static int erase(struct cell_call *call, void *userdata, const struct ops_erasure *in,
		 struct ops_erased *out)
{
	struct stream *self = userdata;
	struct topic *topic;
	int r = erasure_check(call);

	topics_walk(topic, self)
		if (r == 0)
			r = topic_visit(self, call, topic, in, out);
	if (!in->only_lists)
		survey_ask(self, SURVEY_NOW);
	return r;
}

int erase_serve(struct stream *self, struct cell_call *call)
{
	static const struct ops_eraser_handlers handlers = { .erase = erase };

	return cell_serve(call, &ops_eraser_service, &handlers, self);
}
