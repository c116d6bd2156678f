/* The files of this folder share these. MAP has the shards of the request's table. */
#pragma once

#include "shards.h"

#include <cell/internal/condition.h>
#include <cell/internal/hash.h>

struct celldb_table_list;
struct shard_change;
struct shard_state;

struct shards {
	struct context *context;
	struct replicas *replicas;
	struct replica *each[SHARDS_MAX]; /* NULL until it is used */
	struct hash schemas;              /* by their versions */
	struct shard_map map;             /* empty if it is not known, or not fixed yet */
	bool is_count_alone;              /* it is that of a node without a cluster */
	bool lacks_rows;                  /* of a region, when the map was last read */
	uint64_t counted_ms;
	struct task_lock migrating;
	struct task_lock adding; /* a home */
	ev_timer finish_timer;
	bool is_finishing, is_stopped;
	struct trouble trouble;        /* of a migration that cannot be finished */
	struct trouble backup_trouble; /* of a home */
	struct cell_error unmoved;     /* see homes_set_unmoved() */
};

/* shards.c: the state of shard 0, and the rows of all tables in LIST. */
int shards_state(struct shards *shards, struct cell_call *call, uint32_t max_age_ms,
		 struct shard_state *ret);
uint64_t shards_rows_in(const struct celldb_table_list *list);

/* merge.c. SCHEMA is the caller's version of the table. */
int merge_scan(struct shards *shards, struct cell_call *call, const struct request *request,
	       const struct schema *schema, const struct shard_map *map,
	       struct shard_span span);
int merge_count(struct shards *shards, struct cell_call *call, const struct request *request,
		const struct schema *schema, const struct shard_map *map,
		struct shard_span span);
/* OP_LIST and OP_DESCRIBE. */
int merge_tables(struct shards *shards, struct cell_call *call,
		 const struct request *request);
/* follow.c */
int follow_watch(struct shards *shards, struct cell_call *call, const struct request *request,
		 const struct shard_map *map, bool has_home);
/* serial.c */
int serial_next(struct shards *shards, struct cell_call *call, const struct request *request,
		const struct shard_map *map);
/* migrate.c */
int migrate_alter(struct shards *shards, struct cell_call *call,
		  const struct request *request);
int migrate_drop(struct shards *shards, struct cell_call *call,
		 const struct request *request);
/* CHANGE adds or forgets a home. */
int migrate_homes(struct shards *shards, struct cell_call *call,
		  const struct shard_change *change);
/* Create the shards of SPAN, and wait for their leaders. */
int migrate_create(struct shards *shards, struct cell_call *call, const struct shard_map *map,
		   struct shard_span span);
/* End the migration that is pending on shards which this node leads. */
int migrate_finish(struct shards *shards, struct cell_call *call);

/* homes.c: in the migration ID, give the shards of a new home their tables. */
int homes_seed(struct shards *shards, struct cell_call *call, const char *region,
	       uint64_t id);
/* Fail if the celldb of another node could not read a table with a home. */
int homes_check_releases(struct shards *shards, struct cell_call *call);
/* A home of STATE with a shard whose log was dropped, or NULL. */
const char *homes_find_lost(struct shards *shards, struct cell_call *call,
			    const struct shard_state *state);
/* OP_LIST of each shard of the home number I, as fan_ask(). It does not wait for long. */
int homes_list(struct shards *shards, struct cell_call *call, const struct shard_map *map,
	       uint32_t i, const struct request *request, const void **ret_replies);
