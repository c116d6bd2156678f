/*
 * Homes: the regions that have shards of their own, for the tables with `home`.
 *
 * A region becomes one with its first row. That is a migration of shard 0, so no table
 * changes meanwhile: the new shards get the declarations, and then shard 0 lists the region.
 * Consensus keeps their logs in the region, and a copy is only where its log is.
 */
#pragma once

#include "shards.h"

/*
 * Make the text REGION a home, unless it is one. *ret_map has all shards then.
 * CELL_FAILED_PRECONDITION: no member is there. CELL_INVALID_ARGUMENT: it is no valid name.
 */
int homes_add(struct shards *shards, struct cell_call *call, const struct value *region,
	      struct shard_map *ret_map);

/* Locator.ForgetHome. */
int homes_forget(struct shards *shards, struct cell_call *call, const char *region);

/* 1 if a backup of this node may have the rows of REGION, 0 if not, or an error. */
int homes_is_here(struct shards *shards, struct cell_call *call, const char *region);

/*
 * A table of this node cannot move into the cluster yet, for the reason WHY. Until a zeroed
 * WHY comes, homes_check_moved() fails. So no program here makes an empty table in its place.
 */
void homes_set_unmoved(struct shards *shards, const struct cell_error *why);
int homes_check_moved(const struct shards *shards, struct cell_call *call);
