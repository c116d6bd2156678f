#include "renames.h"

#include <cell/internal/array.h>
#include <cell/internal/inventory.h>

/* ---- topics ---- */

/* The topic in ITEM, which is a topic or a group. "" for other items; NULL without memory. */
static const char *topic_of_item(struct cell_call *call, const char *item)
{
	const char *name = item_name(item, "topic");

	if (!name)
		name = item_name(item, "group");
	if (!name)
		return "";
	return cell_arena_strndup(cell_arena(call), name, strcspn(name, "/"));
}

/* A cell that only subscribes tells of its topic's names by those of its groups. */
static int names_read(struct cell_call *call, const struct ops_renamed *renamed,
		      struct stream_topic *topic)
{
	int r = 0;

	topic->present_name = topic_of_item(call, renamed->item);
	topic->name = topic_of_item(call, renamed->names[0]);
	if (!topic->present_name || !topic->name)
		return no_memory(cell_error_slot(call), "a name");
	for (size_t i = 1; r == 0 && i < renamed->n_names; i++) {
		const char *name = topic_of_item(call, renamed->names[i]);

		if (!name)
			return no_memory(cell_error_slot(call), "a name");
		if (strcmp(name, topic->name) != 0)
			r = alias_add(call, &topic->n_aliases, &topic->aliases, name);
	}
	return r;
}

const char *renames_first_topic(struct cell_call *call,
				const struct ops_declarations *version, const char *name)
{
	for (size_t i = 0; i < version->n_renamed; i++) {
		const struct ops_renamed *renamed = &version->renamed[i];
		const char *topic = topic_of_item(call, renamed->item);

		if (!topic)
			return NULL;
		if (renamed->n_names && strcmp(topic, name) == 0)
			return topic_of_item(call, renamed->names[0]);
	}
	return name;
}

bool renames_had_cell(const struct ops_release *release, const char *cell)
{
	const struct ops_declarations *version = release->versions;

	for (size_t i = 0; release->n_versions && i < version->n_renamed; i++) {
		const struct ops_renamed *renamed = &version->renamed[i];

		for (size_t k = 0; k < renamed->n_names; k++) {
			const char *name = item_name(renamed->names[k], "cell");

			if (name && strcmp(name, cell) == 0)
				return true;
		}
	}
	return false;
}

/* A topic under ALIAS gives way, unless its own groups have had messages from it. */
static int alias_check(struct stream *self, struct cell_call *call, const char *name,
		       const char *alias)
{
	struct topic *other = topic_find(self, alias);
	bool has_subscriber = false;
	struct group *group;
	uint64_t n, end;
	int r;

	if (!other || topic_gives_way(self, other) || topic_named(self, name) == other)
		return 0;
	groups_walk(group, self)
		has_subscriber |= group->topic == other && group_has_run(group);
	if (!has_subscriber)
		return 0;
	r = topic_count(self, call, other, &n, &end);
	if (r < 0 || !n)
		return r;
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "topic %s cannot get the name %s: %s has such a topic, with "
			   "messages; choose another name",
			   name, alias, self->node);
}

static int topic_rename(struct stream *self, struct cell_call *call,
			const struct ops_release *release, const struct ops_renamed *renamed,
			bool is_newest)
{
	struct declaring how = { .by = release->program,
				 .is_trusted = true,
				 .renames = true };
	struct stream_topic topic = { 0 };
	int r = 0;

	if (renamed->n_names)
		r = names_read(call, renamed, &topic);
	for (size_t i = 0; r == 0 && release->is_new && i < topic.n_aliases; i++)
		r = alias_check(self, call, topic.name, topic.aliases[i]);
	if (r < 0 || !topic.n_aliases)
		return r;
	if (!is_newest)
		topic.present_name = "";
	return declared_log(&how, topic_declare(self, call, &topic, &how));
}

int renames_match_topics(struct stream *self, struct cell_call *call,
			 const struct ops_release *release)
{
	int r = 0;

	for (size_t i = 0; i < release->n_versions; i++) {
		const struct ops_declarations *version = &release->versions[i];

		for (size_t k = 0; r == 0 && k < version->n_renamed; k++)
			r = topic_rename(self, call, release, &version->renamed[k], i == 0);
	}
	return r;
}

/* ---- groups ---- */

static const struct ops_renamed *renamed_find(const struct ops_declarations *version,
					      const struct stream_subscription *of)
{
	for (size_t i = 0; i < version->n_renamed; i++) {
		const char *name = item_name(version->renamed[i].item, "group");
		const char *rest = name ? text_after(name, of->topic) : NULL;

		if (rest && *rest == '/' && strcmp(rest + 1, of->group) == 0)
			return &version->renamed[i];
	}
	return NULL;
}

/* "billing" for "group orders/billing". */
static const char *group_of_item(const char *item)
{
	const char *slash = strchr(item, '/');

	return slash ? slash + 1 : "";
}

const char *renames_first_group(const struct ops_declarations *version,
				const struct stream_subscription *of)
{
	const struct ops_renamed *renamed = renamed_find(version, of);

	if (!renamed || !renamed->n_names)
		return of->group;
	return group_of_item(renamed->names[0]);
}

/* Let GROUP have the name ALIAS. Only an unused group of that name gives way. */
static int group_alias_take(struct stream *self, struct cell_call *call,
			    struct topics_group *group, const char *alias)
{
	const struct stream_subscription *of = group->settings;
	struct group *other = group_named(self, of->topic, alias);
	int r = group_name_check(alias, cell_error_slot(call));

	if (r < 0 || strcmp(alias, of->group) == 0)
		return r;
	if (other && strcmp(other->name, of->group) != 0) {
		if (other->type && strcmp(other->declared.cell, group->cell) != 0 &&
		    !other->declared.is_dropped)
			return cell_refuse(call, CELL_ALREADY_EXISTS,
					   "group %s of topic %s belongs to the cell %s; "
					   "choose another name",
					   alias, other->topic->present_name,
					   other->declared.cell);
		r = erase_group(other, call);
		if (r < 0)
			return r;
	}
	return alias_add(call, &group->n_aliases, &group->aliases, alias);
}

/* A node that has joined since a rename has not seen the former function. */
static int methods_read(struct cell_call *call, const struct ops_renamed *renamed,
			struct topics_group *group)
{
	size_t i = 0;
	int r = 0;

	if (renamed->n_methods > FORMER_METHODS_MAX + 1)
		i = renamed->n_methods - (FORMER_METHODS_MAX + 1);
	for (; r == 0 && i < renamed->n_methods; i++)
		if (strcmp(renamed->methods[i], group->method) != 0)
			r = alias_add(call, &group->n_former_methods, &group->former_methods,
				      renamed->methods[i]);
	return r;
}

int renames_read_cell(struct cell_call *call, const struct ops_declarations *version,
		      struct topics_group *group)
{
	int r = 0;

	for (size_t i = 0; i < version->n_renamed; i++) {
		const struct ops_renamed *cell = &version->renamed[i];

		if (!item_name(cell->item, "cell"))
			continue;
		for (size_t k = 0; r == 0 && k < cell->n_names; k++)
			r = alias_add(call, &group->n_cell_names, &group->cell_names,
				      item_name(cell->names[k], "cell") ?: "");
	}
	return r;
}

int renames_match_group(struct stream *self, struct cell_call *call,
			const struct ops_declarations *version, struct topics_group *group)
{
	const struct ops_renamed *renamed = renamed_find(version, group->settings);
	struct stream_subscription *first;
	int r = renames_read_cell(call, version, group);

	if (r < 0)
		return r;
	if (!renamed || !renamed->n_names)
		return group_resolve(self, call, group);
	first = arena_copy(cell_arena(call), group->settings, sizeof *first);
	if (!first)
		return no_memory(cell_error_slot(call), "a group");
	first->group = group_of_item(renamed->names[0]);
	group->present_name = group->settings->group;
	group->settings = first;
	group->n_cells = renamed->n_cells;
	group->cells = renamed->cells;
	r = methods_read(call, renamed, group);
	if (r == 0)
		r = group_resolve(self, call, group);
	for (size_t i = 1; r == 0 && i < renamed->n_names; i++)
		r = group_alias_take(self, call, group, group_of_item(renamed->names[i]));
	return r;
}
