/*
 * One attempt of a commit: a SERIALIZABLE transaction of PostgreSQL.
 *
 * The first trip has BEGIN, statements that fail if a row has changed since it was read, and
 * the writes. Ranges are read again between the two. The last trip has the change log, the
 * reply under the commit's id, and COMMIT or PREPARE TRANSACTION.
 *
 * The functions return 0, or an error with its text in the call.
 */
#pragma once

#include "../postgres.h"
#include "../sql/sql.h"
#include "prepared.h"

#include <cell/internal/fnv.h>

/*
 * A small table costs less to read whole than by its index, and then all of it counts as
 * read: whoever writes another row is in the way. So each transaction begins with this
 * statement. A scan that has no index then looks so costly that the server would compile it.
 */
#define ATTEMPT_SETTINGS                                                                     \
	"SELECT set_config('enable_seqscan', 'off', true), set_config('jit', 'off', true)"

struct hold;
struct trip;

/* A commit's `own`. It lasts over all attempts. */
struct commit_plan {
	const char *end;                   /* NULL: COMMIT */
	const struct query_request *query; /* of commit_try(), with its rows */
	struct query_held *held;
	struct hold *hold;     /* that QUERY runs in; without HELD it only writes */
	struct pg_fault fault; /* of the last attempt */
	bool is_strict;        /* the server has refused the writes: see reorder.h */
};

struct committing {
	struct cell_call *call;
	struct driver_session *s;
	struct pg_session *session;
	struct driver_commit *commit;
	const struct table_commit_request *in;
	const char *end;
	uint64_t big_base;    /* restored.h adds it to numbers; big-endian */
	uint64_t lock;        /* the advisory lock that each try of this id holds */
	size_t n_logged;      /* changes that are sent */
	size_t n_forgotten;   /* of those, the ones that are no longer among those of `commit`
			       */
	size_t n_single;      /* the writes before this one need nothing more of whole.h */
	bool changes_others;  /* a write may change other rows: see adopted_effects_sql */
	bool server_cascades; /* see struct net_engine */
	bool cascades_fire;   /* a deletion may fire the triggers of other tables */
	struct doubts doubts;
	uint64_t *written; /* with doubts: the hash of each written key, sorted */
	/* From reorder.h: */
	const char *deferral;         /* the statement that defers references; or NULL */
	const struct net_step *steps; /* that the writes stand for; or NULL */
	bool is_strict;
	bool wants_strict; /* the next attempt must be */
	bool met_locker;   /* attempt_lock_writes() has failed; a new snapshot may do */
	bool needs_repeat; /* it has learnt what its statements should have heeded */
	bool is_as_given;  /* its one write is a lone insert, and the server has changed
			      nothing */
	/* For hold.h: */
	bool needs_version; /* even without writes */
	bool has_savepoint; /* the last one is from before this attempt */
};

static inline struct cell_error *slot(const struct committing *c)
{
	return cell_error_slot(c->call);
}

static inline uint64_t attempt_lock_of(const struct driver_commit *commit)
{
	return fnv64(FNV64_BASIS, commit->in->id, DRIVER_ID_SIZE);
}

static inline struct pg_value lock_value(const struct committing *c)
{
	return (struct pg_value){ .bytes = &c->lock, .len = 8, .oid = INT8_OID };
}

/* A hash of the number TABLE, and of the primary key in VALUES. */
int attempt_key_hash(uint32_t table, const struct driver_view *view,
		     const struct value *values, uint64_t *ret, struct cell_error *err);

/* Run the transaction once. After an error, the caller rolls it back. Waits. */
int attempt_commit(struct committing *c);
/* The same for QUERY: write, ask, and take the writes back. */
int attempt_query(struct committing *c, const struct query_request *query,
		  struct query_held *held);

/* The parts of these two, for a transaction that is open. TRIP may have statements. */
int attempt_check_reads(struct committing *c, struct trip *trip);
int attempt_write(struct committing *c);
int attempt_end(struct committing *c);
/* Behind the writes of a driver_commit_of_query(): see driver_returned_check(). */
int attempt_check_returned(struct committing *c);
/* All three. */
int attempt_finish(struct committing *c, struct trip *trip);
int attempt_ask(struct committing *c, const struct query_request *query,
		struct query_held *held);
/* commit.c: the attempt has failed with R. Keep the fault, and say whether to repeat it. */
void attempt_note_failure(struct committing *c, int r);

static inline bool query_is_held(const struct query_request *query)
{
	return query->origin && query->origin->n_id;
}

/* Make the writes in their order, and log their changes. No statement may be pending. */
int attempt_send(struct committing *c);

/* Make the partitions that the writes to table T need, all at once. Waits. */
int attempt_make_months(struct committing *c, size_t t);

/* locks.c: after the writes, lock the rows that were read of external tables. */
int attempt_lock_reads(struct committing *c);
/* Before the writes, lock their rows there. It fails if one was locked since the snapshot. */
int attempt_lock_writes(struct committing *c);
