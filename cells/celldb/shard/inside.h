/* What the files of this folder share. N is the number of shards. */
#pragma once

#include "shards.h"

#include <cell/internal/condition.h>
#include <cell/internal/hash.h>

struct shards {
	struct context *context;
	struct replicas *replicas;
	struct replica *each[SHARDS_MAX]; /* NULL until it is used */
	struct hash schemas;              /* by their versions */
	uint32_t count;                   /* 0 = not known, or not fixed yet */
	bool is_count_alone;              /* it is that of a node without a cluster */
	uint64_t counted_ms;
	struct task_lock migrating;
	ev_timer finish_timer;
	bool is_finishing, is_stopped;
	struct trouble trouble; /* of a migration that cannot be finished */
};

/* merge.c. SCHEMA is the caller's version of the table. */
int merge_scan(struct shards *shards, struct cell_call *call, const struct request *request,
	       const struct schema *schema, uint32_t n);
int merge_count(struct shards *shards, struct cell_call *call, const struct request *request,
		uint32_t n);
/* OP_LIST and OP_DESCRIBE. */
int merge_tables(struct shards *shards, struct cell_call *call,
		 const struct request *request);
/* follow.c */
int follow_watch(struct shards *shards, struct cell_call *call, const struct request *request,
		 uint32_t n);
/* serial.c */
int serial_next(struct shards *shards, struct cell_call *call, const struct request *request,
		uint32_t n);
/* migrate.c */
int migrate_alter(struct shards *shards, struct cell_call *call,
		  const struct request *request);
int migrate_drop(struct shards *shards, struct cell_call *call,
		 const struct request *request);
/* End the migration that is pending on shards which this node leads. */
int migrate_finish(struct shards *shards, struct cell_call *call);

/* shards.c: as shards_count(), for a read that may be stale. */
int shards_count_aged(struct shards *shards, struct cell_call *call, uint32_t max_age_ms,
		      uint32_t *ret_n);
