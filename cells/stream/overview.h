/* What an Overview of proto/stream.proto says of one topic. Pure. `cell deploy` uses it, too.
 */
#pragma once

#include "stream.cell.h"

/* NULL if that node lacks the topic, or has not answered. */
const struct stream_topic_info *view_topic(const struct stream_node_view *view,
					   const char *name);
/* Whether its cell has run on that node, and still wants the messages. */
bool group_subscribes(const struct stream_group_info *group);
/* Whether that node delivers its messages of TOPIC to GROUP, or has dropped the group. */
bool view_has_group(const struct stream_node_view *view, const char *topic,
		    const char *group);

/* Whether some node has the topic. */
bool overview_has(const struct stream_overview *mesh, const char *name);
/* Whether some node has it in the replicated log, or in a broker. */
bool overview_is_shared(const struct stream_overview *mesh, const char *name);
/* Whether some node has it with replicate = "local". */
bool overview_is_local(const struct stream_overview *mesh, const char *name);
/* Whether it is not local, and no node has had messages of its own. */
bool overview_is_new(const struct stream_overview *mesh, const char *name);

/* Messages on one node, and a group on another that does not get them. */
struct stranding {
	const char *holder, *group, *group_node;
	uint64_t messages;
};

/* Find one in which the first node of MESH has a part. */
bool overview_find_stranding(const struct stream_overview *mesh, const char *name,
			     struct stranding *ret_stranding);
