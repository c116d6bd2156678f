#include "trial.h"

#include "renames.h"
#include "subscribe.h"

#include <cell/internal/deliver.h>
#include <cell/internal/encode.h>
#include <cell/internal/text.h>

struct trial {
	struct stream *self;
	struct cell_call *call;
	const char *program;
	const struct ops_declarations *version;
	struct topic *topics; /* as they would be; each has only `declared` and `type` */
	size_t n_topics;
};

/* The copy of the topic that the version calls NAME. NULL without memory. */
static struct topic *topic_get(struct trial *it, const char *name)
{
	const char *first = renames_first_topic(it->call, it->version, name);
	const struct topic *stored;
	struct topic copy = { 0 };

	if (!first)
		return NULL;
	stored = topic_named(it->self, first);
	copy.declared.name = first;
	if (stored)
		copy = (struct topic){ .declared = stored->declared, .type = stored->type };
	for (size_t i = 0; i < it->n_topics; i++)
		if (strcmp(it->topics[i].declared.name, copy.declared.name) == 0)
			return &it->topics[i];
	if (cell_append(it->call, it->n_topics, it->topics, copy) < 0)
		return NULL;
	return &it->topics[it->n_topics - 1];
}

static int topic_try(struct trial *it, const struct ops_declaration *item)
{
	const struct cell_bytes body = { .at = item->body, .len = item->n_body };
	struct stream_topic wanted;
	struct topic *topic;
	int r;

	if (strcmp(item->cell, STREAM_CELL) != 0 || !starts_with(item->name, "topic "))
		return 0;
	r = message_decode(cell_arena(it->call), &stream_topic_type, body, &wanted,
			   cell_error_slot(it->call));
	if (r < 0)
		return r;
	topic = topic_get(it, wanted.name);
	if (!topic)
		return no_memory(cell_error_slot(it->call), "a topic");
	return topic_fields_update(it->call, NULL, &wanted,
				   &(struct declaring){ .by = it->program },
				   &topic->declared);
}

static int group_try(struct trial *it, struct subscription *next)
{
	const struct stream_subscription *of = next->group.settings;
	const struct schema_message *type = next->method->in;
	const struct topic *topic = topic_get(it, of->topic);
	const struct group *old;
	int r;

	if (!topic)
		return no_memory(cell_error_slot(it->call), "a topic");
	old = group_named(it->self, topic->declared.name,
			  renames_first_group(it->version, of));
	r = renames_read_cell(it->call, it->version, &next->group)
		    ?: group_inherit(it->self, it->call, old, type, &next->group);
	if (r < 0)
		return r;
	r = group_check_fit(topic, it->call, &next->group, type);
	if (r < 0)
		return cell_wrap(cell_error_slot(it->call), r,
				 "the message of %s does not fit topic %s",
				 next->method->name, of->topic);
	return 0;
}

int trial_run(struct stream *self, struct cell_call *call, const struct ops_release *release,
	      const char **ret_refusal)
{
	cell_cleanup(subscriptions_deinit) struct subscriptions groups = { 0 };
	const struct ops_declarations *version = release->versions;
	struct trial it = {
		.self = self, .call = call, .program = release->program, .version = version
	};
	int r = 0;

	for (size_t i = 0; r == 0 && i < version->n_items; i++)
		r = topic_try(&it, &version->items[i]);
	if (r == 0 && version->schema)
		r = subscriptions_read(&groups, call, release->program, version->schema);
	for (size_t i = 0; r == 0 && i < groups.n; i++)
		r = group_try(&it, &groups.items[i]);
	if (r != CELL_FAILED_PRECONDITION)
		return r;
	*ret_refusal = cell_arena_strdup(cell_arena(call), cell_error(call)->text);
	return *ret_refusal ? 0 : no_memory(cell_error_slot(call), "a reason");
}
