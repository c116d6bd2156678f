/*
 * A hold is a SERIALIZABLE transaction that stays open for one transaction of a program. That
 * one has read behind triggers or defaults, which must not run a second time. So the hold
 * makes each write once, answers the later reads, and is then committed. See Origin in
 * query.proto. Its connection is of a pool of its own.
 *
 * The rules of Cell's own tables apply at the commit. So the hold postpones their writes from
 * the first one that cannot go in order. A read that needs those makes them, and takes them
 * back.
 *
 * The functions wait. They return 0, or an error with its text in the call.
 */
#pragma once

#include "attempt.h"

/* How far a hold has come. */
struct hold_point {
	uint64_t position; /* the caller's */
	size_t n_writes;   /* made or postponed */
	size_t n_postponed;
	size_t n_logged; /* changes */
	bool postpones;  /* all writes to Cell's own tables */
};

/* Further rows are found by the index. */
#define HOLD_ADDRESSES_MAX 64

struct hold_address {
	uint64_t key_hash;
	uint8_t tid[6];
	bool is_found;
};

struct hold {
	struct list node;
	uint8_t id[DRIVER_ID_SIZE];
	unsigned n_users;
	struct postgres *postgres;
	bool wants_place, has_place; /* in the pool */
	struct condition admitted;
	uint64_t deadline_ms; /* without one, its place in the queue */
	bool has_deadline;
	uint64_t began_ms, used_ms; /* on the monotonic clock */
	const char *program;        /* for health; NULL before its first writes */
	const char *table;          /* the first one that it has written */
	struct task_lock lock;      /* for all below */
	struct cell_error end;      /* with a code: each later request gets this */
	struct pg_session *session; /* NULL before its first writes, and at its end */
	struct cell_arena arena;
	struct doubts doubts;
	size_t n_queries; /* behind writes, that were checked at its begin */
	struct hold_point now;
	struct hold_point *saved; /* one for each savepoint, the oldest first */
	size_t n_saved, saved_room;
	struct table_write *postponed;
	size_t postponed_room;
	struct hold_address addresses[HOLD_ADDRESSES_MAX];
	size_t n_addresses;
};

/* ---- hold.c ---- */

/* Keep the hold of ORIGIN until CALL ends, or it is unused for too long. Then roll it back.
 */
int hold_keep(struct cell_call *call, struct postgres *postgres,
	      const struct query_origin *origin, struct query_item_sink *out);
/* Lock the hold of ORIGIN. CELL_ABORTED if it is lost. */
int hold_take(struct cell_call *call, struct postgres *postgres,
	      const struct query_origin *origin, struct hold **ret);
/* Accepts NULL. */
void hold_give(struct hold *hold);
/* Run IN, which has an origin with an id: its writes, or its read into HELD. */
int hold_request(struct cell_call *call, struct postgres *postgres,
		 const struct query_request *in, struct query_held *held);
/* For health: names the oldest hold if that has lasted some seconds. Otherwise NULL. */
const char *holds_trouble(struct cell_call *call, const struct postgres *postgres);

/* ---- hold_pool.c ---- */

/* Close S, and give HOLD its session. */
int hold_connect(struct driver_session *s, struct hold *hold);
/* Give that back, if it has one. An open transaction is rolled back. */
void hold_disconnect(struct hold *hold);
/* Roll back the youngest idle hold, unless it is the only one. */
void holds_abort_youngest(struct postgres *postgres);

/* ---- hold_address.c ---- */

/*
 * The view for the next statement of S, which names ROW by its primary key. In a hold, that
 * may be a copy of VIEW with `row_place`. It never fails.
 */
const struct driver_view *hold_locate(struct driver_session *s,
				      const struct driver_view *view,
				      const struct value *row);

/* ---- hold_attempt.c ---- */

/* One attempt of C in HOLD. It closes the session of C, and notes a failure in its commit. */
int hold_attempt(struct committing *c, struct hold *hold);
