/*
 * A PostgreSQL server: a pool of connections, and statements on one of them. The one place
 *that sees libpq.
 *
 * Nothing here blocks the loop: what waits, waits as a call does, with its deadline, so it
 *must run in handlers and tasks. Errors are kept in the call, with PostgreSQL's own text.
 *
 *	pg_take → a session → pg_add, pg_add, … pg_run (one round trip) → pg_give
 */
#pragma once

#include <cell/call.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

struct pg;
struct pg_session;
struct pg_result;

/* Statements of one round trip. */
#define PG_BATCH_MAX 32
/* Prepared statements that a connection remembers; those not used for longest go. */
#define PG_STATEMENTS_MAX 256

/*
 * Read the settings (conf.h) in the file PATH; without that file libpq's defaults and the
 * environment count. It connects when first asked for a session; the file is read anew for
 * each connection. Returns 0, CELL_INVALID_ARGUMENT for a setting, CELL_PERMISSION_DENIED for
 * a file with a password that others may read, or -errno.
 */
int pg_open(struct pg **ret, const char *path, struct cell_error *err);
/*
 * A pool for the standby NAME, which must outlive it; NULL without memory. pg_take() tries
 * only once. It and pg_run() take at most the setting `wait`, or half of the call's time.
 */
struct pg *pg_open_replica(const struct pg *primary, const char *name);
void pg_close(struct pg *pg);
/*
 * Call it before the first session. The setting `hold` then takes the place of `pause`, and
 * `pool` limits only the idle connections.
 */
void pg_use_for_holds(struct pg *pg);
unsigned pg_pause_s(const struct pg *pg);

struct pg_status {
	unsigned limit, open, idle, waiting;
	uint64_t connected, failed, lost; /* connections since the start */
	int server_version;               /* 150020; 0 = never connected */
	char server[200];                 /* "host 127.0.0.1, port 5432, database shop" */
	char trouble[160];                /* why there is no connection; "" */
};
void pg_status(const struct pg *pg, struct pg_status *ret);
/* Whether a server is set, or has ever answered. */
bool pg_has_server(const struct pg *pg);

/* Built-in types that the cell's own statements use. */
#define BOOL_OID        16
#define BYTEA_OID       17
#define INT8_OID        20
#define INT4_OID        23
#define TEXT_OID        25
#define XID_OID         28
#define BYTEA_ARRAY_OID 1001
#define INT4_ARRAY_OID  1007
#define TEXT_ARRAY_OID  1009
#define INT8_ARRAY_OID  1016

/* One parameter of a statement. */
struct pg_value {
	const void *bytes; /* NULL = NULL */
	size_t len;
	uint32_t oid; /* of its type; 0: PostgreSQL finds out */
	bool is_text; /* in PostgreSQL's text format; with a NUL behind it */
};

static inline struct pg_value pg_text_value(const char *text)
{
	return (struct pg_value){ .bytes = text, .len = strlen(text), .oid = TEXT_OID };
}

static inline struct pg_value pg_bytes_value(const void *bytes, size_t len)
{
	return (struct pg_value){ .bytes = bytes, .len = len, .oid = BYTEA_OID };
}

/* An array of the type OID with N binary ITEMS, at least one, in ARENA. False without memory.
 */
bool pg_array(struct pg_value *ret, uint32_t oid, const struct pg_value *items, size_t n,
	      struct cell_arena *arena);

/*
 * A connection of one's own until pg_give(). IS_LONG: it will be held for as long as the
 * client likes; of these there is always one less than there may be connections, so that
 * commits go on. Returns 0, CELL_UNAVAILABLE if the server cannot be reached within the
 * setting `wait`, or CELL_RESOURCE_EXHAUSTED when all are in use until the call's deadline.
 */
int pg_take(struct cell_call *call, struct pg *pg, bool is_long, struct pg_session **ret);

/* Accepts NULL. A transaction that is open is rolled back; one whose answer is due is cut
 * off. */
void pg_give(struct pg_session *session);

/*
 * Add a statement to the next round trip. It is prepared once per connection. What VALUES
 * point to is copied. A failure shows in pg_run().
 */
void pg_add(struct pg_session *session, const char *text, const struct pg_value *values,
	    size_t n);

/* Add the BEGIN in TEXT. The statement LOCK, unless NULL, runs before the snapshot is taken.
 */
void pg_begin_locked(struct pg_session *session, const char *text, const char *lock);

/* The same as pg_add() for one that gets no result. Each statement may have one such before
 * it. */
void pg_add_hidden(struct pg_session *session, const char *text,
		   const struct pg_value *values, size_t n);

/* The same for one whose like will not come again, as it has a number in it: not prepared. */
void pg_add_once(struct pg_session *session, const char *text);

/*
 * Add TEXT, which begins a transaction in which the server may wait for a client that takes
 * its time: as long as the setting `pause`.
 */
void pg_begin_slow(struct pg_session *session, const char *text);

/* Whether SESSION can begin a SERIALIZABLE transaction: it is in none, and of no standby. */
bool pg_can_serialize(const struct pg_session *session);

/*
 * As pg_begin_slow(), for a SERIALIZABLE transaction that only reads. It waits for a snapshot
 * that no running transaction can contradict. If that takes too long, the trip fails with the
 * SQLSTATE 57014. It has one result.
 */
void pg_begin_deferrable(struct pg_session *session);

/* Let pg_give() commit the open transaction, which only reads. */
void pg_commit_later(struct pg_session *session);

/* End the transaction that has failed. The fault and the call's error stay. Waits. */
void pg_roll_back(struct cell_call *call, struct pg_session *session);

/*
 * Send what was added and wait for all answers. RET_RESULTS, if not NULL, gets one result for
 * each; they live until the next pg_run() or pg_give(). Without BEGIN they are one
 * transaction. The first one to fail ends it. Returns 0, or the status of the error: see
 * pg_fault().
 */
int pg_run(struct cell_call *call, struct pg_session *session,
	   const struct pg_result *const **ret_results);

/* One statement: pg_add() and pg_run(). RET may be NULL. Others may be pending. */
int pg_do(struct cell_call *call, struct pg_session *session, const char *text,
	  const struct pg_value *values, size_t n, const struct pg_result **ret);

size_t pg_rows(const struct pg_result *result);
/* The bytes of a value in binary format; NULL for NULL. */
const uint8_t *pg_cell(const struct pg_result *result, size_t row, size_t column,
		       size_t *ret_len);
uint32_t pg_column_oid(const struct pg_result *result, size_t column);
int32_t pg_column_modifier(const struct pg_result *result, size_t column);
/* How many rows the statement changed, or gave. */
uint64_t pg_changed(const struct pg_result *result);
/* Numbers in binary format of 1 to 8 bytes, by their length. 0 for NULL. */
int64_t pg_integer(const struct pg_result *result, size_t row, size_t column);
/* Text, NUL-terminated; "" for NULL. */
const char *pg_text(const struct pg_result *result, size_t row, size_t column);

/* What the server said of the last failure of SESSION. */
struct pg_fault {
	char sqlstate[6]; /* "" = the connection broke, or the wait ended */
	char message[512];
	char detail[256];
	char hint[256];
	char constraint[64];
	char schema[64];
	char table[64];
	char column[64];
	size_t statement;     /* which of those of the round trip failed */
	size_t position;      /* of the character in the statement, from 1; 0 = not known */
	bool is_stale;        /* the statement was prepared for other columns: run it again */
	bool lacks_partition; /* of TABLE, for a row */
	bool mixes_types;     /* the branches of a UNION, a CASE or the like have no common type */
	bool hides_rows;      /* a policy applies, and row_security is off */
};
const struct pg_fault *pg_fault(const struct pg_session *session);

/* Whether its SQLSTATE is this one, or of this class. */
bool pg_fault_is(const struct pg_session *session, const char *sqlstate);
/* Whether a run again may do: PostgreSQL calls it a lost race, or a statement was stale. */
bool pg_fault_is_race(const struct pg_session *session);

/*
 * Which database is at the other end: another number since another database was met there, or
 * the server was started anew. What is remembered of it may no longer be so.
 */
uint64_t pg_place(const struct pg *pg);

/* The number of the transaction that the server will give next, or a late one: see
 * rpc/rows.c. */
uint64_t pg_transaction_seen(const struct pg *pg);
void pg_saw_transaction(struct pg *pg, uint64_t number);

/* From now on all statements are prepared anew: a table is another than it was. */
void pg_forget_statements(struct pg *pg);
/* From now on only new connections are taken. */
void pg_reconnect(struct pg *pg);

/* --- what a statement takes and gives ------------------------------------------------------
 */

struct pg_described {
	size_t n_parameters;
	uint32_t *parameters; /* types */
	size_t n_columns;
	struct pg_described_column {
		const char *name;
		uint32_t oid;
		int32_t modifier;
		uint32_t table; /* that it comes from; 0 = none */
		int16_t column;
	} *columns;
};

/* Prepare and describe TEXT, without running it. *RET lives in CALL. As pg_run(). */
int pg_describe(struct cell_call *call, struct pg_session *session, const char *text,
		struct pg_described *ret);

/* Whether the server has said that SESSION's time zone is UTC. */
bool pg_zone_is_utc(const struct pg_session *session);

/* --- notifications
 * --------------------------------------------------------------------------- */

/* Whether SESSION can get any: behind a pooler LISTEN is nobody's. */
bool pg_can_listen(const struct pg_session *session);

/*
 * Wait until the server sends a notification that SESSION listens to, or MS pass. Returns 0
 * either way, or why the connection is gone.
 */
int pg_wait_notified(struct cell_call *call, struct pg_session *session, uint64_t ms);
