#include "alias.h"

#include "stream.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>

/* A topic that gives way may have aliases, too. Those of its heir never lead back to it. */
struct topic *topic_named(const struct stream *self, const char *name)
{
	struct topic *topic, *stored = NULL;

	topics_walk(topic, self) {
		if (strings_have(topic->declared.aliases, topic->declared.n_aliases, name))
			return topic_named(self, topic->name);
		if (strcmp(topic->name, name) == 0)
			stored = topic;
	}
	return stored;
}

const char *topic_stored_name(const struct stream *self, const char *name)
{
	const struct topic *topic = topic_named(self, name);

	return topic ? topic->name : name;
}

bool topic_gives_way(const struct stream *self, const struct topic *topic)
{
	return topic_named(self, topic->name) != topic;
}

static bool group_has_alias(const struct group *group, const char *name)
{
	return strings_have(group->declared.aliases, group->declared.n_aliases, name);
}

bool group_has_name(const struct group *group, const char *name)
{
	return strcmp(group->name, name) == 0 || group_has_alias(group, name);
}

struct group *group_named(const struct stream *self, const char *topic, const char *name)
{
	const struct topic *found = topic_named(self, topic);
	struct group *group;

	if (!found)
		return NULL;
	groups_walk(group, self)
		if (group->topic == found && group_has_alias(group, name))
			return group;
	return group_find(self, found->name, name);
}

int alias_add(struct cell_call *call, size_t *n, const char *const **list, const char *name)
{
	const char *copy;

	if (strings_have(*list, *n, name))
		return 0;
	copy = cell_arena_strdup(cell_arena(call), name);
	if (!copy)
		return no_memory(cell_error_slot(call), "a name");
	return cell_append(call, *n, *list, copy);
}

static int aliases_add(struct cell_call *call, size_t *n, const char *const **list,
		       size_t n_names, const char *const *names)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < n_names; i++)
		r = alias_add(call, n, list, names[i]);
	return r;
}

/* ---- topics ---- */

static int topic_alias_take(const struct stream *self, struct cell_call *call,
			    const struct stream_topic *in, const char *alias,
			    struct stream_topic *next)
{
	const struct topic *other = topic_named(self, alias);
	int r = topic_name_check(alias, cell_error_slot(call));

	if (r < 0 || strcmp(alias, next->name) == 0)
		return r;
	if (!other || strcmp(other->name, next->name) == 0)
		return alias_add(call, &next->n_aliases, &next->aliases, alias);
	if (!strings_have(in->aliases, in->n_aliases, other->name))
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"topic %s cannot get the name %s, which topic %s has or had; "
			"choose another",
			next->name, alias, other->present_name);
	r = alias_add(call, &next->n_aliases, &next->aliases, alias);
	if (r < 0)
		return r;
	return aliases_add(call, &next->n_aliases, &next->aliases, other->declared.n_aliases,
			   other->declared.aliases);
}

int topic_aliases_take(const struct stream *self, struct cell_call *call,
		       const struct stream_topic *in, struct stream_topic *next)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < in->n_aliases; i++)
		r = topic_alias_take(self, call, in, in->aliases[i], next);
	if (r == 0 && in->n_aliases && *in->present_name)
		next->present_name = in->present_name;
	return r;
}

/* ---- groups ---- */

int group_resolve(const struct stream *self, struct cell_call *call,
		  struct topics_group *group)
{
	struct stream_subscription *of =
		arena_copy(cell_arena(call), group->settings, sizeof *of);
	const struct group *stored;

	if (!of)
		return no_memory(cell_error_slot(call), "a group");
	if (!group->present_name || !*group->present_name)
		group->present_name = of->group;
	stored = group_named(self, of->topic, of->group);
	if (stored)
		of->group = stored->name;
	of->topic = topic_stored_name(self, of->topic);
	group->settings = of;
	return 0;
}

int group_history_take(struct cell_call *call, const struct topics_group *old,
		       struct topics_group *next)
{
	int r = aliases_add(call, &next->n_aliases, &next->aliases, old->n_aliases,
			    old->aliases);

	if (r == 0)
		r = aliases_add(call, &next->n_cells, &next->cells, old->n_cells, old->cells);
	if (r == 0)
		r = aliases_add(call, &next->n_former_methods, &next->former_methods,
				old->n_former_methods, old->former_methods);
	if (r == 0 && *old->method && strcmp(old->method, next->method) != 0)
		r = alias_add(call, &next->n_former_methods, &next->former_methods,
			      old->method);
	/* The release of an earlier `cell deploy` does not list the methods. */
	if (r == 0 && next->older_method && *next->older_method)
		r = alias_add(call, &next->n_former_methods, &next->former_methods,
			      next->older_method);
	if (next->n_former_methods > FORMER_METHODS_MAX) {
		next->former_methods += next->n_former_methods - FORMER_METHODS_MAX;
		next->n_former_methods = FORMER_METHODS_MAX;
	}
	return r;
}
