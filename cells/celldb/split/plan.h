/* Which database gets which reads and writes of a commit. Pure. */
#pragma once

#include "../shard/place.h"

#include <cell/internal/table/mode.h>
#include <string.h>

/*
 * The databases. Every transaction prepares them in this order. The local one comes late, so
 * its row of a fence is still free when another database reports a newer token.
 */
enum {
	PLACE_RAFT,
	PLACE_SHARDS, /* and the shard's number */
	PLACE_LOCAL = PLACE_SHARDS + SHARDS_ALL_MAX,
	PLACE_GOSSIP,
	PLACE_END
};

/* The table in which holders of locks claim their tokens; see fence.h. */
#define FENCE_TABLE "cell_fence"

/* It is a local table, also before it exists. */
static inline bool table_is_fence(const struct table_table_ref *ref)
{
	return !ref->version && strcmp(ref->name, FENCE_TABLE) == 0;
}

/* What is known of each of a commit's tables. */
struct plan_table {
	enum table_mode mode;
	const struct schema *schema; /* if it is sharded */
};

/* One database's part. */
struct piece {
	uint32_t place;
	struct table_commit_request commit;
	size_t n_origins;
	size_t *origins; /* the number of each write in the whole */
};

struct plan {
	size_t n_pieces; /* at least 1, in the order of their places */
	struct piece *pieces;
	/* Reads of FENCE_TABLE. The raft database and the shards check their tokens. */
	size_t n_fences;
	struct table_row_read *fences;
	/* It has read where a further home could have rows. So the map must still be whole.
	 */
	bool needs_all_homes;
	struct value new_home; /* for PLAN_NEW_HOME */
};

/* A write is for a region that has no shards. */
#define PLAN_NEW_HOME 1

/*
 * Split IN. *ret lives in ARENA, and points into IN. A commit that writes other tables is not
 * checked against what it read of gossip tables. MAY_PREPARE: the pieces may be stored.
 *
 * Returns 0, PLAN_NEW_HOME, -ENOMEM, CELL_INVALID_ARGUMENT, or CELL_FAILED_PRECONDITION if IN
 * writes gossip tables and others.
 */
int plan_make(struct plan *ret, const struct table_commit_request *in,
	      const struct plan_table *tables, const struct shard_map *map, bool may_prepare,
	      struct cell_arena *arena, struct cell_error *err);

/* Whether PLACE follows a log once there is a cluster. */
static inline bool place_is_replica(uint32_t place)
{
	return place < PLACE_LOCAL;
}

/* The name of such a place, or "" for the local one. The result may be in OUT. */
const char *place_name(const struct shard_map *map, uint32_t place,
		       char out[static SHARD_NAME_SIZE]);

/* Fail: PIECE writes gossip tables, so it cannot be in one transaction with OTHER. */
int plan_refuse_gossip(const struct piece *piece, const char *other, struct cell_error *err);
