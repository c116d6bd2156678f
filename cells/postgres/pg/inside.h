/* Shared by the files of this folder: connections as libpq has them. */
#pragma once

#include "conf.h"
#include "pg.h"

#include <libpq-fe.h>

struct pg_waiter {
	struct pg_waiter *next;
	int event; /* an eventfd */
	bool is_long;
	bool is_woken; /* and no longer in the queue */
};

struct pg {
	char path[256];                 /* of the settings */
	const char *replica;            /* the name of this standby; NULL for the primary */
	struct inifile_warning warning; /* about that file; logged once */
	unsigned limit, wait_ms, pause_s;
	bool is_for_holds; /* then pause_s is the setting `hold` */
	unsigned open;     /* connections, and attempts at one */
	unsigned n_long;   /* of those taken */
	struct pg_session *idle;
	struct pg_waiter *waiters;
	uint64_t generation; /* statements of an older one are prepared anew */
	uint64_t epoch;      /* connections of an older one are not used again */
	uint64_t transaction_seen;
	struct pg_place {
		int64_t database; /* its oid */
		int64_t started;  /* the server, in microseconds */
	} place;
	uint64_t n_places;   /* how often that became another */
	unsigned backoff_ms; /* 0: the last attempt succeeded */
	uint64_t retry_at_ns;
	struct pg_status status;
};

/* A prepared statement: its name on the server is "s" and the number. */
struct pg_statement {
	char *text;
	uint32_t hash;
	uint32_t number;
	uint64_t types;
	uint64_t used; /* a clock of uses */
	bool is_due;   /* its preparation is on its way */
};

struct pg_pending {
	int statement; /* index, or -1; its preparation comes first if `prepares` */
	bool prepares;
	bool is_hidden; /* its answer is not given to whoever runs the trip */
};

#define PENDING_MAX (2 * PG_BATCH_MAX + 4)

/* What each session is set to; until the end of the transaction if IS_LOCAL. */
#define PG_SESSION_SETTINGS(is_local)                                                        \
	"pg_catalog.set_config('client_connection_check_interval', '2s', " is_local "), "    \
	"pg_catalog.set_config('client_min_messages', 'warning', " is_local "), "            \
	"pg_catalog.set_config('DateStyle', 'ISO', " is_local "), "                          \
	"pg_catalog.set_config('IntervalStyle', 'postgres', " is_local "), "                 \
	"pg_catalog.set_config('extra_float_digits', '1', " is_local "), "                   \
	"pg_catalog.set_config('lock_timeout', '2s', " is_local "), "                        \
	"pg_catalog.set_config('idle_in_transaction_session_timeout', '120s', " is_local     \
	"), "                                                                                \
	"pg_catalog.set_config('cursor_tuple_fraction', '0.1', " is_local ")"

struct pg_session {
	struct pg *pg;
	struct pg_session *next; /* idle */
	PGconn *conn;
	bool is_long;
	bool is_broken;     /* to be closed, not used again */
	bool is_settling;   /* a ROLLBACK is on its way */
	bool commits_later; /* COMMIT takes its place */
	bool is_stale;      /* its statements are to be prepared anew */
	bool is_pooled;     /* a pooler is between: nothing that is prepared stays */
	bool lacks_standby; /* a commit of this trip has not waited for the standby */
	uint64_t generation, epoch;
	size_t n_statements;
	struct pg_statement statements[PG_STATEMENTS_MAX + PENDING_MAX];
	uint32_t next_number;
	uint64_t uses;
	size_t n_pending;
	struct pg_pending pending[PENDING_MAX];
	size_t n_forgets; /* statements that are taken from the server before those */
	int add_err;      /* -errno: something could not be added */
	size_t n_results;
	PGresult *results[PENDING_MAX];
	struct pg_fault fault;
};

/* CALL for one wait. A standby gets a deadline that leaves time to ask the primary. */
struct cell_call *pg_bounded(struct cell_call *call, const struct pg *pg);

/* --- connect.c: one connection, by the settings in the file ----------------- */

int pg_settings(const char *path, struct conf *ret, struct cell_error *err);
/* Those of them that are the pool's. */
void pg_apply(struct pg *pg, const struct conf *conf);
/* A connected, non-blocking PGconn in pipeline mode. Waits. */
int pg_connect(struct cell_call *call, struct pg *pg, PGconn **ret);

/* --- statement.c ------------------------------------------------------------ */

void pg_results_clear(struct pg_session *session);
void pg_statements_clear(struct pg_session *session);
/* Send ROLLBACK, without waiting; and take its answer. */
bool pg_settle_start(struct pg_session *session);
int pg_settle_end(struct cell_call *call, struct pg_session *session);

/* --- error.c ---------------------------------------------------------------- */

/* libpq's receiver of notices, for a struct pg_session. */
void pg_on_notice(void *userdata, const PGresult *notice);
/* The error in RESULT, or of the connection if it is NULL, as fault and in the call. */
int pg_failed(struct cell_call *call, struct pg_session *session, const PGresult *result);
/* Why there is no connection, in the call. */
int pg_refused(struct cell_call *call, const PGconn *conn);
