/*
 * A commit as an engine gets it: checked, decoded, and with its tables. Pure, so an engine
 * may work on it in a thread while the handler waits.
 *
 * In one transaction, an engine
 *	1. checks the reads and makes the writes, with driver_apply() or in its own way;
 *	2. if there are writes: picks `version`, appends `changes` to its log under that, and
 *	   stores driver_commit_reply() under `in->id`. If it has that id, the attempt fails.
 */
#pragma once

#include <cell/internal/driver/scan.h>
#include <cell/internal/table/row.h>

#define DRIVER_ID_SIZE 16

struct query_request;

struct driver_read {
	const struct driver_view *view;
	struct value *key;
	uint64_t version; /* 0: the row was not there */
};

struct driver_range {
	struct driver_scan scan;
	const struct query_request
		*query; /* of an atomic query, which has no SCAN; or NULL */
	const uint8_t *mark;
};

struct driver_write {
	const struct table_write *told;
	const struct driver_view *view; /* the newest one for an increment */
	struct value *values;           /* as sent: neither finished nor sealed */
};

/* An entry of the change log. A side without a row has `at` NULL. */
struct driver_change {
	const struct driver_view *view;
	struct cell_bytes before, after;
};

struct driver_commit {
	const struct table_commit_request *in;
	void *own;     /* of the caller of driver_commit_run(), or of the engine */
	bool is_trial; /* the engine takes it back, as for an atomic query. It has no id */

	/* The rest is made anew for each attempt. */
	struct driver_env env;
	struct row_moment moment;
	int64_t entries_us; /* the time of its entries in an outbox, if that is later; or 0 */
	uint64_t n_forgets; /* the driver's, before the views were found */
	/* Those of IN. Without has_references, all that references join to them follow. */
	struct driver_view **views;
	size_t n_views;
	struct driver_view **known; /* those of IN, in the caller's versions */
	struct driver_read *reads;  /* these three: as many as IN has */
	/* The newest comes first. Check it last: its query's writes rest on the older ones.
	 */
	struct driver_range *ranges;
	struct driver_write *writes;

	struct driver_change *changes;
	size_t n_changes;
	struct cell_bytes *rows;               /* for the reply */
	struct table_violation violation;      /* the rule that a write has broken */
	const struct table_table_ref *misread; /* a trial has shown other values of it */

	/* The engine sets these. */
	uint64_t version;
	bool may_retry; /* it failed only because it lost a race */
	bool is_stale;  /* it failed because a table is no longer as its view says */
};

/* When a trigger fires. */
enum driver_firing {
	FIRING_INSERT = 1,
	FIRING_UPDATE = 2,
	FIRING_BEFORE_DELETE = 4,
	FIRING_AFTER_DELETE = 8,
	FIRING_DELETE = FIRING_BEFORE_DELETE | FIRING_AFTER_DELETE,
};

/*
 * An open transaction of an engine that only stores rows and keeps indexes unique. Its
 * functions may block. They return 0 or an error, and use the commit's `env`. The engine
 * must run such transactions one at a time.
 */
struct driver_txn {
	struct driver_commit *commit;
	/* For `write`: the request's write that it makes, or NULL. */
	const struct table_write *told;
	/* `write` may set it to the row as stored, if the engine can change a row. */
	struct value *stored;
	/* As those of struct driver_ops. They see the transaction's writes. */
	int (*get)(struct driver_txn *txn, const struct driver_view *view,
		   const struct schema_key *key, const struct value *values,
		   struct driver_row *ret);
	int (*scan)(struct driver_txn *txn, const struct driver_scan *scan,
		    struct driver_sink *sink);
	/*
	 * Insert (BEFORE is NULL), delete (AFTER is NULL) or update a row of a newest VIEW.
	 * CELL_ALREADY_EXISTS: a unique key is taken. Then set *ret_key, or leave it and
	 * `get` is used to find it.
	 */
	int (*write)(struct driver_txn *txn, const struct driver_view *view,
		     const struct value *before, const struct value *after,
		     const struct schema_key **ret_key);
	/* May be NULL. Whether the owner has put a trigger on VIEW. */
	int (*has_triggers)(struct driver_txn *txn, const struct driver_view *view,
			    bool *ret);
	/*
	 * With has_triggers. Whether those with one of FIRINGS may see TABLE, also through
	 * views and other triggers. If TABLE is NULL: whether there are such. A server
	 * gets no NULL. It counts the tables below TABLE too, but not one that they only
	 * update.
	 */
	int (*triggers_name)(struct driver_txn *txn, const struct driver_view *view,
			     unsigned firings, const struct driver_view *table, bool *ret);
	/* With has_triggers. False if no write of the commit can fire any trigger. */
	int (*changes_others)(struct driver_txn *txn, bool *ret);
	/* May be NULL. CELL_ABORTED unless RANGE's query still gives its mark. */
	int (*check_query)(struct driver_txn *txn, const struct driver_range *range);
};

/*
 * Check the commit's reads and ranges, and make its writes: with defaults, computed columns,
 * checks, increments, expiry, encryption, references and their cascades. It fills `changes`,
 * `rows` and `violation`. After an error, the engine rolls back.
 */
int driver_apply(struct driver_txn *txn);

/* Whether WRITE, which may be NULL, has a flag for the RETURNING of its exec. */
bool driver_write_is_returned(const struct table_write *write);
/*
 * Behind the writes of a trial, with `get` and `rows`. CELL_UNIMPLEMENTED if the last ones
 * are of an exec, and a trigger has changed what its RETURNING names.
 */
int driver_returned_check(struct driver_txn *txn);

/*
 * The reply to store: a table.v1.Committed without the version, which the engine stores
 * beside it. With encrypted columns, it is a zero byte and then that message, sealed.
 */
int driver_commit_reply(const struct driver_commit *commit, struct cell_bytes *ret);
/* The reverse. */
int driver_reply_read(const struct driver_commit *commit, struct cell_bytes reply,
		      struct table_committed *out);

/* The writes that QUERY must see, as the request of a trial. */
struct table_commit_request driver_query_writes(const struct query_request *query);
/* The writes that QUERY saw, as a trial on the tables of COMMIT. *RET needs no freeing. */
int driver_commit_of_query(const struct driver_commit *commit,
			   const struct query_request *query, struct driver_commit *ret);

/* Run QUERY after the writes that it saw, and take those back. */
typedef int driver_query_fn(void *userdata, const struct query_request *query,
			    uint8_t ret_mark[static DRIVER_MARK_SIZE]);
/* CELL_ABORTED unless the query of RANGE still gives its mark. */
int driver_query_check(const struct driver_range *range, driver_query_fn *run, void *userdata,
		       struct cell_error *err);

/* ---- for an engine that does without driver_apply() ---- */

static inline bool driver_write_deletes(const struct driver_write *write)
{
	return write->told->kind == TABLE_WRITE_KIND_DELETE ||
	       write->told->kind == TABLE_WRITE_KIND_REMOVE;
}

/* row_finish() for VALUES, the row that WRITE makes. */
int driver_write_finish(const struct driver_commit *commit, const struct driver_write *write,
			struct value *values);

/* "id 7", for messages. */
const char *driver_write_print(const struct driver_commit *commit,
			       const struct driver_write *write);

/*
 * Add a change of a newest VIEW. The rows are not sealed, and one may be NULL. WRITE made it,
 * and gets AFTER as its reply; it is NULL for a cascade.
 */
int driver_commit_record(struct driver_commit *commit, const struct driver_write *write,
			 const struct driver_view *view, const struct value *before,
			 const struct value *after);
