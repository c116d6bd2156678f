#include "overview.h"

#include <string.h>

const struct stream_topic_info *view_topic(const struct stream_node_view *view,
					   const char *name)
{
	for (size_t i = 0; view->topics && i < view->topics->n_topics; i++)
		if (strcmp(view->topics->topics[i].name, name) == 0)
			return &view->topics->topics[i];
	return NULL;
}

bool group_subscribes(const struct stream_group_info *group)
{
	if (group->is_only_built)
		return false;
	return strcmp(group->state, "active") == 0 || strcmp(group->state, "standby") == 0;
}

bool view_has_group(const struct stream_node_view *view, const char *topic, const char *group)
{
	for (size_t i = 0; view->groups && i < view->groups->n_groups; i++) {
		const struct stream_group_info *it = &view->groups->groups[i];

		if (strcmp(it->topic, topic) == 0 && strcmp(it->group, group) == 0)
			return group_subscribes(it) || strcmp(it->state, "dropped") == 0;
	}
	return false;
}

static bool any_node(const struct stream_overview *mesh, const char *name,
		     bool (*claim)(const struct stream_topic_info *))
{
	for (size_t i = 0; i < mesh->n_nodes; i++) {
		const struct stream_topic_info *topic = view_topic(&mesh->nodes[i], name);

		if (topic && (!claim || claim(topic)))
			return true;
	}
	return false;
}

static bool is_shared(const struct stream_topic_info *topic)
{
	return strcmp(topic->log, "embedded") != 0;
}

static bool is_local(const struct stream_topic_info *topic)
{
	return topic->is_local;
}

static bool had_own_messages(const struct stream_topic_info *topic)
{
	return !is_shared(topic) && topic->end;
}

bool overview_has(const struct stream_overview *mesh, const char *name)
{
	return any_node(mesh, name, NULL);
}

bool overview_is_shared(const struct stream_overview *mesh, const char *name)
{
	return any_node(mesh, name, is_shared);
}

bool overview_is_local(const struct stream_overview *mesh, const char *name)
{
	return any_node(mesh, name, is_local);
}

bool overview_is_new(const struct stream_overview *mesh, const char *name)
{
	return !overview_is_local(mesh, name) && !any_node(mesh, name, had_own_messages);
}

static bool strands(const struct stream_node_view *holder,
		    const struct stream_node_view *other, const char *name,
		    struct stranding *ret_stranding)
{
	const struct stream_topic_info *topic = view_topic(holder, name);

	if (!topic || is_shared(topic) || !topic->messages || !holder->groups ||
	    !other->groups)
		return false;
	for (size_t i = 0; i < other->groups->n_groups; i++) {
		const struct stream_group_info *it = &other->groups->groups[i];

		if (strcmp(it->topic, name) != 0 || !group_subscribes(it) ||
		    view_has_group(holder, name, it->group))
			continue;
		*ret_stranding = (struct stranding){ .holder = holder->node,
						     .group = it->group,
						     .group_node = other->node,
						     .messages = topic->messages };
		return true;
	}
	return false;
}

bool overview_find_stranding(const struct stream_overview *mesh, const char *name,
			     struct stranding *ret_stranding)
{
	const struct stream_node_view *own = mesh->nodes;

	if (overview_is_local(mesh, name))
		return false;
	for (size_t i = 1; i < mesh->n_nodes; i++)
		if (strands(own, &mesh->nodes[i], name, ret_stranding) ||
		    strands(&mesh->nodes[i], own, name, ret_stranding))
			return true;
	return false;
}
