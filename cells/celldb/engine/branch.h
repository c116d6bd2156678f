/*
 * A large commit that is checked and written beside the writing thread, by an engine of its
 * own, into a branch of the store. The caller keeps all other jobs away from its tables, from
 * before branch_base_read() until after branch_merge().
 */
#pragma once

#include "engine.h"

/* This commit must take the usual way. Nothing has changed. */
#define BRANCH_DECLINED DRAFT_OUTGROWN

/* Rows and the log of changes name the version. So it is chosen first, ahead of all others.
 */
#define BRANCH_VERSIONS_AHEAD 1000000

/* The writer's engine at the start. */
struct branch_base {
	uint64_t generation, version;
	int64_t now_us, expiry_us;
};

struct branch {
	struct branch_base base;
	struct seal *seal;
	struct engine *engine; /* its transaction is the branch */
	uint8_t id[LAYOUT_ID];
};

/* For the writer, within a transaction. */
struct branch_base branch_base_read(const struct engine *writer);

/*
 * Open BRANCH, which has its `base`, on the store of WRITER. KEYS is the key file. FN hears
 * of each change. Blocks. Call branch_close() also after an error.
 */
int branch_open(struct branch *branch, const struct engine *writer, const char *keys,
		cell_store_change_fn *fn, void *userdata, struct cell_error *err);
void branch_close(struct branch *branch);

/* As engine_commit(). `engine->is_dirty` tells whether there is anything to merge. */
int branch_commit(struct branch *branch, const struct catalog_peer *peer,
		  const struct table_commit_request *in, struct table_committed *out,
		  struct cell_arena *arena, struct cell_error *err);

/* For the writer: make BRANCH a part of its transaction, which must have no other commit. */
int branch_merge(struct branch *branch, struct engine *writer, struct cell_error *err);
