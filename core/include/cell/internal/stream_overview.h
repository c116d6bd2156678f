/* What an Overview of proto/stream.proto says of one topic. Pure. */
#pragma once

#include <cell/internal/text.h>
#include <stream.cell.h>
#include <string.h>

/* NAME may be a former one. NULL if that node lacks the topic, or has not answered. */
static inline const struct stream_topic_info *view_topic(const struct stream_node_view *view,
							 const char *name)
{
	for (size_t i = 0; view->topics && i < view->topics->n_topics; i++) {
		const struct stream_topic_info *it = &view->topics->topics[i];

		if (strcmp(it->name, name) == 0 || strings_have(it->names, it->n_names, name))
			return it;
	}
	return NULL;
}

/* Whether GROUP, which VIEW lists, reads the topic that has or had the name TOPIC. */
static inline bool view_group_reads(const struct stream_node_view *view,
				    const struct stream_group_info *group, const char *topic)
{
	const struct stream_topic_info *info = view_topic(view, topic);

	return strcmp(group->topic, info ? info->name : topic) == 0;
}

/* Whether its cell has run on that node, and still wants the messages. */
static inline bool group_subscribes(const struct stream_group_info *group)
{
	if (group->is_only_built)
		return false;
	return strcmp(group->state, "active") == 0 || strcmp(group->state, "standby") == 0;
}

/* Whether that node delivers its messages of TOPIC to GROUP, or has dropped the group. */
static inline bool view_has_group(const struct stream_node_view *view, const char *topic,
				  const char *group)
{
	for (size_t i = 0; view->groups && i < view->groups->n_groups; i++) {
		const struct stream_group_info *it = &view->groups->groups[i];

		if (strcmp(it->group, group) == 0 && view_group_reads(view, it, topic))
			return group_subscribes(it) || strcmp(it->state, "dropped") == 0;
	}
	return false;
}

static inline bool overview_any_node(const struct stream_overview *mesh, const char *name,
				     bool (*claim)(const struct stream_topic_info *))
{
	for (size_t i = 0; i < mesh->n_nodes; i++) {
		const struct stream_topic_info *topic = view_topic(&mesh->nodes[i], name);

		if (topic && (!claim || claim(topic)))
			return true;
	}
	return false;
}

static inline bool topic_info_is_shared(const struct stream_topic_info *topic)
{
	return strcmp(topic->log, "embedded") != 0;
}

static inline bool topic_info_is_local(const struct stream_topic_info *topic)
{
	return topic->is_local;
}

static inline bool topic_info_had_own_messages(const struct stream_topic_info *topic)
{
	return !topic_info_is_shared(topic) && topic->end;
}

/* Whether some node has the topic. */
static inline bool overview_has(const struct stream_overview *mesh, const char *name)
{
	return overview_any_node(mesh, name, NULL);
}

/* Whether some node has it in the replicated log, or in a broker. */
static inline bool overview_is_shared(const struct stream_overview *mesh, const char *name)
{
	return overview_any_node(mesh, name, topic_info_is_shared);
}

/* Whether some node has it with replicate = "local". */
static inline bool overview_is_local(const struct stream_overview *mesh, const char *name)
{
	return overview_any_node(mesh, name, topic_info_is_local);
}

/* Whether it is not local, and no node has had messages of its own. */
static inline bool overview_is_new(const struct stream_overview *mesh, const char *name)
{
	return !overview_is_local(mesh, name) &&
	       !overview_any_node(mesh, name, topic_info_had_own_messages);
}
