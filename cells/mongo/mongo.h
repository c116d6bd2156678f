/* The state of the cell, and its functions for struct driver_ops. */
#pragma once

#include "catalog.h"
#include "document/document.h"
#include "external/witness.h"
#include "head.h"
#include "server/server.h"

#include <cell/internal/batcher.h>
#include <cell/internal/driver/external.h>

/* Reads trust the copy of the catalog for so long. A migration waits that out. */
#define CATALOG_LEASE_MS 1000

struct mongo {
	struct driver driver;
	struct server server;
	struct catalog catalog; /* any wait may replace it */
	uint64_t lease_ends_ms;
	uint64_t wanted_until_ms; /* a program has asked in vain, so settings are needed */
	struct task_lock provisioning;
	int64_t unclaimed_generation; /* of the catalog, when there last was no claim */
	struct witnesses *witnesses;  /* of the external collections */

	struct batcher commits; /* that wait for the next batch */
	uint64_t n_batches;
};

static inline struct mongo *mongo_of(const struct driver_session *s)
{
	return cell_container_of(s->driver, struct mongo, driver);
}

/* ---- session.c ---- */

/* A session takes its link when it first needs one. */
int session_link(struct driver_session *s, struct link **ret);
void session_close(struct driver_session *s);
int session_list(struct driver_session *s, const struct driver_filter *filter,
		 struct driver_record **ret, size_t *ret_n);
/* The `own` of a view is its struct layout. */
int session_bind(struct driver_session *s, struct driver_view *view);
/* After a read: CELL_ABORTED if another instance may have changed the table before it. */
int session_check(struct driver_session *s, const struct driver_view *view);

/* Read CATALOG again, unless it has the generation of HEAD. */
int catalog_load(struct link *link, const struct head *head, struct catalog *catalog);
/* The same for the cell's copy. A change drops the cached views. */
int catalog_follow(struct link *link, const struct head *head, struct mongo *mongo);
/* CELL_ABORTED unless VIEW is the current one of its table. */
int catalog_check(const struct catalog *catalog, const struct driver_view *view,
		  struct cell_error *err);

/* ---- read.c ---- */

/* Give SINK the rows that the command FIND gives, and free that. */
int rows_find(struct link *link, const struct layout *layout, bson_t *find,
	      struct driver_sink *sink);
int rows_scan(struct link *link, const struct driver_scan *scan, struct driver_sink *sink);
/* *ret lives in the link's call; it is NULL if there is no such row. */
int rows_get(struct link *link, const struct driver_view *view, const struct schema_key *key,
	     const struct value *values, struct value **ret);

int read_get(struct driver_session *s, const struct driver_view *view,
	     const struct schema_key *key, const struct value *values,
	     struct driver_row *ret);
int read_scan(struct driver_session *s, const struct driver_scan *scan,
	      struct driver_sink *sink);
int read_count(struct driver_session *s, const struct driver_scan *scan, uint64_t *ret);

/* ---- commit/queue.c ---- */

int queue_commit(struct driver_session *s, struct driver_commit *commit);

/* ---- log.c ---- */

/* Store the replies and the changes of N commits, in the open transaction. */
int log_append(struct link *link, struct driver_commit *const *commits, size_t n);
int log_replied(struct driver_session *s, const struct driver_commit *commit,
		struct cell_bytes *ret_reply, uint64_t *ret_version);
int log_bounds(struct driver_session *s, const struct driver_view *view, uint64_t *ret_now,
	       uint64_t *ret_pruned);
int log_read(struct driver_session *s, const struct driver_view *view, uint64_t after,
	     size_t limit, struct driver_logged **ret, size_t *ret_n);
int log_look(struct driver_session *s, const struct driver_view *view, uint64_t after,
	     struct reader_looked *out);
int log_prune(struct driver_session *s);

/* ---- serial.c ---- */

int serial_next(struct driver_session *s, const struct driver_view *view, size_t column,
		uint32_t n, int64_t *ret_first);
/* Raise all counters above the numbers that the documents have. */
int serial_adopt(struct link *link, const struct layout *layout);
int serial_raise(struct driver_session *s, const struct driver_view *view, size_t column,
		 int64_t first);

/* ---- external/describe.c ---- */

extern const struct driver_external_ops mongo_external;

/* ---- deployed.c ---- */

extern const struct driver_marks mongo_marks;

/* ---- macros.c and provision/provision.c ---- */

extern const struct cell_macro mongo_macros[];
int macros_native(struct cell_macro_work *work, const struct macro_member *member,
		  struct table_column *column);

extern const struct driver_provision_ops mongo_provision;
int mongo_expiry_start(struct driver_session *s, const struct driver_view *view);
