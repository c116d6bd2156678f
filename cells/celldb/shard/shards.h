/*
 * Sharded tables: a fixed number of raft databases, each with some rows of every table.
 *
 * Shard 0 always exists. It gets a table last and loses it last, so it answers for all which
 * tables there are. It also keeps the number of shards, serial numbers, the points of
 * watches, and the migration that is under way.
 *
 * A table with `home` is declared in these common shards too. But its rows are in further
 * shards, which each belong to one region: see homes.h.
 */
#pragma once

#include "../database.h"
#include "place.h"

struct celldb_shards;
struct replica;
struct replicas;
struct shards;

/* NULL without memory. */
struct shards *shards_new(struct context *context, struct replicas *replicas);
/* Finish what a lone node's last process left. Before cell_loop_run(). */
void shards_start(struct shards *shards);
/* After the loop has ended; and after the root call is closed. NULL is fine. */
void shards_stop(struct shards *shards);
void shards_free(struct shards *shards);

/* DB was opened or written. If a migration stays pending there, this node may finish it. */
void shards_notice(struct shards *shards, struct database *db);

/* As replica_exists(): whether there may be sharded tables. */
int shards_exist(struct shards *shards, struct cell_call *call);

/* Carry out REQUEST wherever its rows are. Commits are split before: see split/. */
int shards_serve(struct shards *shards, struct cell_call *call,
		 const struct request *request);

/* OP_SCAN, which may leave out rows with another home than VALUE; or else shard key. */
int shards_scan_at(struct shards *shards, struct cell_call *call,
		   const struct request *request, const struct value *value);

/* All shards that there are now. It may wait, and fail as replica_serve(). */
int shards_map(struct shards *shards, struct cell_call *call, struct shard_map *ret);
/* The same, for a read that may be stale. */
int shards_map_aged(struct shards *shards, struct cell_call *call, uint32_t max_age_ms,
		    struct shard_map *ret);
/* The same from memory, so the newest homes may be missing. */
int shards_map_known(struct shards *shards, struct cell_call *call, uint32_t max_age_ms,
		     struct shard_map *ret);
/* Admin.ChooseShards. */
int shards_choose(struct shards *shards, struct cell_call *call, uint32_t count,
		  struct celldb_shards *ret);

/* The version of a table that REF names; it lives as long as SHARDS. It may wait. */
int shards_schema(struct shards *shards, struct cell_call *call,
		  const struct catalog_peer *peer, const struct table_table_ref *ref,
		  const struct schema **ret);

/* As replicas_get(). */
int shards_replica(struct shards *shards, struct cell_call *call, const struct shard_map *map,
		   uint32_t shard, struct replica **ret);
/* replica_serve() on one shard. */
int shards_ask(struct shards *shards, struct cell_call *call, const struct shard_map *map,
	       uint32_t shard, const struct request *request);
/* The same on shard 0. */
int shards_ask_first(struct shards *shards, struct cell_call *call,
		     const struct request *request);
