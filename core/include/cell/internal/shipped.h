/* The cells that come with Cell, and those of users that have the same names. Pure. */
#pragma once

#include <stdbool.h>
#include <string.h>

/* Whether users may have had a cell NAME before Cell had one. Theirs then takes its place. */
static inline bool shipped_gives_way(const char *name)
{
	static const char *const late[] = { "cache",      "events", "jobs",   "kafka", "nats",
					    "resilience", "search", "stream", "test" };

	for (size_t i = 0; i < sizeof late / sizeof *late; i++)
		if (strcmp(late[i], name) == 0)
			return true;
	return false;
}

/* The same for a namespace of macros. The cell codegen is older than its namespace. */
static inline bool shipped_namespace_gives_way(const char *ns)
{
	return shipped_gives_way(ns) || strcmp(ns, "codegen") == 0;
}
