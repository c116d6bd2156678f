/* A region's own shards are called "home-eu-0", "home-eu-1", and so on. Pure. */
#pragma once

#include <cell/internal/table/shard.h>
#include <cell/internal/text.h>

#define HOME_PREFIX "home-"
/* An empty file "held-eu" says that this node has had a shard of that region. */
#define HOME_HELD_PREFIX "held-"
/* Of the name of any raft database. */
#define SHARD_NAME_SIZE (sizeof HOME_PREFIX "-0" + HOME_NAME_MAX)

/* Folders, backups and txn take only these bytes in the name of a database. */
static inline bool home_is_valid(const void *region, size_t len)
{
	static const char allowed[] = "abcdefghijklmnopqrstuvwxyz0123456789-";
	const uint8_t *bytes = region;

	for (size_t i = 0; i < len; i++)
		if (!memchr(allowed, bytes[i], strlen(allowed)))
			return false;
	return len > 0 && len <= HOME_NAME_MAX;
}

/* Whether NAME is that of such a shard. If so, OUT gets its region. */
static inline bool home_of_name(const char *name, char out[static HOME_NAME_MAX + 1])
{
	const char *region = text_after(name, HOME_PREFIX);
	const char *dash = region ? strrchr(region, '-') : NULL;

	if (!dash || dash[1] < '0' || dash[1] >= '0' + HOME_SHARDS || dash[2] ||
	    !home_is_valid(region, (size_t)(dash - region)))
		return false;
	memcpy(out, region, (size_t)(dash - region));
	out[dash - region] = '\0';
	return true;
}
