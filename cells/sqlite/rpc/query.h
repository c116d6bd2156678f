/*
 * Queries.Run. SQLite does not say which rows a statement has read. So in a transaction a
 * query gives a digest of its rows, and the commit runs it again.
 */
#pragma once

#include "../file/sandbox.h"

#include <cell/internal/driver/trial.h>

extern const struct query_queries_handlers sqlite_queries;

struct query_held {
	const struct query_request *in;
	struct query_batch *rows; /* NULL: only the mark is wanted */
	uint8_t mark[DRIVER_MARK_SIZE];
	struct driver_found *found; /* in place of these, for a get or a scan */
};

/* Find the tables that IN reads among those of COMMIT. There is at least one. */
int query_tables_of_commit(struct query_tables *ret, const struct query_request *in,
			   const struct driver_commit *commit);

/* On a worker: run the query of HELD to its end. */
int query_hold(struct db *db, const struct query_tables *tables, struct query_held *held);

/* On a worker, within a commit: as driver_traits_check(), with the traits of the file. */
int query_traits_check(struct db *db, const struct driver_view *view,
		       const struct driver_range *note);
