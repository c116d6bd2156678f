#include "stranding.h"

/* Whether GROUP, of another node, wants messages that HOLDER does not give it. */
static bool misses(const struct stream_node_view *holder, const char *topic,
		   const struct stream_group_info *group)
{
	if (group->is_broadcast)
		return strcmp(group->state, "active") == 0;
	return group_subscribes(group) && !view_has_group(holder, topic, group->group);
}

static bool strands(const struct stream_node_view *holder,
		    const struct stream_node_view *other, const char *name,
		    struct stranding *ret_stranding)
{
	const struct stream_topic_info *topic = view_topic(holder, name);

	if (!topic || topic_info_is_shared(topic) || !topic->messages || !holder->groups ||
	    !other->groups)
		return false;
	for (size_t i = 0; i < other->groups->n_groups; i++) {
		const struct stream_group_info *it = &other->groups->groups[i];

		if (!view_group_reads(other, it, name) || !misses(holder, name, it))
			continue;
		*ret_stranding = (struct stranding){ .holder = holder->node,
						     .group = it->group,
						     .group_node = other->node,
						     .messages = topic->messages };
		return true;
	}
	return false;
}

bool stranding_find(const struct stream_overview *mesh, const char *name,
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
