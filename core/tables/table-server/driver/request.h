/*
 * Checks and decodes requests. Pure.
 *
 * KNOWN is the caller's version of a table. VIEW is the one that the engine reads through:
 * the same, or the newest.
 */
#pragma once

#include <cell/internal/driver/commit.h>

/* Index number INDEX of KNOWN, on the columns of VIEW. */
int request_index(const struct driver_env *env, const struct driver_view *known,
		  const struct driver_view *view, uint32_t index,
		  const struct schema_key **ret);
/* A row that has all columns of KEY. */
int request_key(const struct driver_env *env, const struct driver_view *view,
		const struct schema_key *key, struct cell_bytes bytes, struct value **ret);
int request_scan(const struct driver_env *env, const struct driver_view *known,
		 const struct driver_view *view, const struct table_scan_request *in,
		 struct driver_scan *ret);

/* Check the sizes and the table numbers. */
int request_check_commit(const struct table_commit_request *in, struct cell_error *err);
/* Fill in the reads, ranges and writes of COMMIT, which has its views. */
int request_commit(struct driver_commit *commit);
/* Whether IN ends a hold. It must wait for no turn: the others may wait for its rows. */
bool request_has_hold(const struct table_commit_request *in);
