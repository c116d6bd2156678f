/* A node's region is its label `region`. Pure. */
#pragma once

#include <cell/arena.h>
#include <string.h>

/* The region among LABELS, as in NodeStatus. "" if there is none; NULL without memory. */
static inline const char *region_among(const char *labels, struct cell_arena *arena)
{
	static const char key[] = "region=";

	for (size_t len; *labels; labels += len + strspn(labels + len, " \t")) {
		len = strcspn(labels, " \t");
		if (strncmp(labels, key, strlen(key)) == 0)
			return cell_arena_strndup(arena, labels + strlen(key),
						  len - strlen(key));
	}
	return "";
}
