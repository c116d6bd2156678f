/* Messages on one node, and a group on another that does not get them. Pure. */
#pragma once

#include <cell/internal/stream_overview.h>

struct stranding {
	const char *holder, *group, *group_node;
	uint64_t messages;
};

/* Find one in which the first node of MESH has a part. */
bool stranding_find(const struct stream_overview *mesh, const char *name,
		    struct stranding *ret_stranding);
