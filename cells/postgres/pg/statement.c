/* Statements: prepared once a connection, several in one round trip (libpq's pipeline mode).
 */
#include "inside.h"

#include <cell/cell.h>
#include <cell/internal/fnv.h>
#include <endian.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define VALUES_MAX 1600 /* columns of a table, PostgreSQL's own limit */

/* ---- the statements that a connection knows
 * ------------------------------------------------ */

/* The types of the parameters as one number: equal texts of other types are other statements.
 */
static uint64_t types_of(const Oid *oids, int n)
{
	return fnv64(FNV64_BASIS, oids, (size_t)n * sizeof *oids);
}

static int statement_find(const struct pg_session *session, const char *text, uint32_t hash,
			  uint64_t types)
{
	for (size_t i = 0; i < session->n_statements; i++)
		if (session->statements[i].hash == hash &&
		    session->statements[i].types == types &&
		    strcmp(session->statements[i].text, text) == 0)
			return (int)i;
	return -1;
}

/* The place of the statement that was not used for longest. */
static size_t statement_oldest(const struct pg_session *session)
{
	size_t oldest = 0;

	for (size_t i = 1; i < session->n_statements; i++)
		if (session->statements[i].used < session->statements[oldest].used)
			oldest = i;
	return oldest;
}

static void statement_name(char name[16], uint32_t number)
{
	(void)snprintf(name, 16, "s%u", number);
}

/* A place for TEXT, or -errno. */
static int statement_place(struct pg_session *session, const char *text, uint32_t hash,
			   uint64_t types)
{
	size_t place = session->n_statements;
	char *copy;

	if (place == sizeof session->statements / sizeof *session->statements)
		return -ENOBUFS;
	copy = strdup(text);
	if (!copy)
		return -ENOMEM;
	session->n_statements++;
	session->statements[place] =
		(struct pg_statement){ .text = copy,
				       .hash = hash,
				       .types = types,
				       .is_due = true,
				       .number = session->next_number++ };
	return (int)place;
}

/* Those whose preparation failed or never came about leave a hole: close it. */
static void statements_tidy(struct pg_session *session)
{
	size_t n = 0;

	for (size_t i = 0; i < session->n_statements; i++)
		if (session->statements[i].is_due)
			free(session->statements[i].text);
		else
			session->statements[n++] = session->statements[i];
	session->n_statements = n;
}

void pg_statements_clear(struct pg_session *session)
{
	for (size_t i = 0; i < session->n_statements; i++)
		free(session->statements[i].text);
	session->n_statements = 0;
}

/* ---- sending
 * --------------------------------------------------------------------------------- */

struct arguments {
	Oid types[VALUES_MAX];
	const char *values[VALUES_MAX];
	int lengths[VALUES_MAX];
	int formats[VALUES_MAX];
};

static bool send_plain(struct pg_session *session, const char *text)
{
	return PQsendQueryParams(session->conn, text, 0, NULL, NULL, NULL, NULL, 0) == 1;
}

/*
 * Before the first statement of a trip: the server forgets statements, so that those of the
 * trip have room here. Behind a sync of their own, as COMMIT PREPARED and BEGIN ISOLATION
 * LEVEL may have nothing before them in their transaction; it costs no trip.
 */
static int trip_begin(struct pg_session *session)
{
	PGTransactionStatusType status = PQtransactionStatus(session->conn);
	char text[32];
	int r = 0;

	if (session->is_pooled)
		return 0;
	if (session->is_stale && status == PQTRANS_IDLE) {
		pg_statements_clear(session);
		session->is_stale = false;
		session->n_forgets = 1;
		return send_plain(session, "DEALLOCATE ALL") && PQpipelineSync(session->conn)
			       ? 0
			       : -EIO;
	}
	/* A transaction that has failed takes nothing but its end. */
	if (session->n_statements <= PG_STATEMENTS_MAX || status == PQTRANS_INERROR)
		return 0;
	while (!r && session->n_statements > PG_STATEMENTS_MAX) {
		struct pg_statement *oldest = &session->statements[statement_oldest(session)];

		(void)snprintf(text, sizeof text, "DEALLOCATE s%u", oldest->number);
		free(oldest->text);
		*oldest = session->statements[--session->n_statements];
		session->n_forgets++;
		if (!send_plain(session, text))
			r = -EIO;
	}
	return r || !PQpipelineSync(session->conn) ? -EIO : 0;
}

/* Prepared and remembered; but not if IS_ONCE, nor behind a pooler. */
static int send_with(struct pg_session *session, const char *text, const struct arguments *a,
		     int n, bool is_once)
{
	uint32_t hash = fnv32_text(text);
	uint64_t types = types_of(a->types, n);
	struct pg_pending *pending = &session->pending[session->n_pending++];
	char name[16];
	int place;

	*pending = (struct pg_pending){ .statement = -1 };
	if (session->is_pooled || is_once)
		return PQsendQueryParams(session->conn, text, n, a->types, a->values,
					 a->lengths, a->formats, 1)
			       ? 0
			       : -EIO;
	place = statement_find(session, text, hash, types);
	pending->prepares = place < 0;
	if (place < 0)
		place = statement_place(session, text, hash, types);
	if (place < 0) {
		session->n_pending--;
		return place;
	}
	pending->statement = place;
	statement_name(name, session->statements[place].number);
	session->statements[place].used = ++session->uses;
	return (!pending->prepares ||
		PQsendPrepare(session->conn, name, text, n, a->types)) &&
			       PQsendQueryPrepared(session->conn, name, n, a->values,
						   a->lengths, a->formats, 1)
		       ? 0
		       : -EIO;
}

static int send(struct pg_session *session, const char *text, const struct pg_value *values,
		size_t n, bool is_once)
{
	struct arguments *a;
	int r;

	if (n > VALUES_MAX)
		return -E2BIG;
	if (session->n_pending == sizeof session->pending / sizeof *session->pending)
		return -ENOBUFS;
	r = session->n_pending ? 0 : trip_begin(session);
	if (r)
		return r;
	a = malloc(sizeof *a);
	if (!a)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++) {
		a->types[i] = values[i].oid;
		a->values[i] = values[i].bytes;
		a->lengths[i] = (int)values[i].len;
		a->formats[i] = !values[i].is_text;
	}
	r = send_with(session, text, a, (int)n, is_once);
	free(a);
	return r;
}

void pg_add_hidden(struct pg_session *session, const char *text,
		   const struct pg_value *values, size_t n)
{
	if (session->add_err)
		return;
	session->add_err = send(session, text, values, n, false);
	if (!session->add_err)
		session->pending[session->n_pending - 1].is_hidden = true;
}

static void add_hidden(struct pg_session *session, const char *text)
{
	pg_add_hidden(session, text, NULL, 0);
}

void pg_add(struct pg_session *session, const char *text, const struct pg_value *values,
	    size_t n)
{
	if (!session->add_err)
		session->add_err = send(session, text, values, n, false);
	/* Behind a pooler each transaction may be another session of the server. */
	if (session->is_pooled && strncmp(text, "BEGIN", 5) == 0)
		add_hidden(session, "SELECT " PG_SESSION_SETTINGS("true"));
}

void pg_begin_locked(struct pg_session *session, const char *text, const char *lock)
{
	if (!session->add_err)
		session->add_err = send(session, text, NULL, 0, false);
	/* Unlike a SELECT, this takes no snapshot. */
	if (session->is_pooled && lock)
		add_hidden(session, "SET LOCAL lock_timeout = '2s'");
	if (lock)
		add_hidden(session, lock);
	if (session->is_pooled)
		add_hidden(session, "SELECT " PG_SESSION_SETTINGS("true"));
}

void pg_add_once(struct pg_session *session, const char *text)
{
	if (!session->add_err)
		session->add_err = send(session, text, NULL, 0, true);
}

static void add_pause(struct pg_session *session)
{
	char pause[128];

	(void)snprintf(
		pause, sizeof pause,
		"SELECT pg_catalog.set_config('idle_in_transaction_session_timeout', '%us', true)",
		session->pg->pause_s);
	add_hidden(session, pause);
}

void pg_begin_slow(struct pg_session *session, const char *text)
{
	pg_add(session, text, NULL, 0);
	add_pause(session);
}

bool pg_can_serialize(const struct pg_session *session)
{
	const char *standby = PQparameterStatus(session->conn, "in_hot_standby");

	return !session->pg->replica && !session->n_pending &&
	       PQtransactionStatus(session->conn) == PQTRANS_IDLE &&
	       !(standby && strcmp(standby, "on") == 0);
}

/* The first SELECT waits for the snapshot. So none may come before the limit is set. */
void pg_begin_deferrable(struct pg_session *session)
{
	pg_add(session, "START TRANSACTION ISOLATION LEVEL SERIALIZABLE READ ONLY DEFERRABLE",
	       NULL, 0);
	add_hidden(session, "SET LOCAL statement_timeout = '100ms'");
	add_pause(session);
	add_hidden(session, "SET LOCAL statement_timeout TO DEFAULT");
	if (!session->is_pooled)
		return;
	add_hidden(session, "SELECT " PG_SESSION_SETTINGS("true"));
	add_pause(session);
}

void pg_commit_later(struct pg_session *session)
{
	session->commits_later = true;
}

/* ---- receiving
 * ------------------------------------------------------------------------------ */

/* The next result of CONN when it is there; NULL as PQgetResult() has it. Waits. */
static int pg_next_result(struct cell_call *call, PGconn *conn, PGresult **ret)
{
	while (PQisBusy(conn)) {
		int flushed = PQflush(conn);
		int r = flushed > 0 ? cell_wait_writable(call, PQsocket(conn))
				    : cell_wait_readable(call, PQsocket(conn));

		if (r)
			return r;
		/* A broken connection shows in the result. */
		if (!PQconsumeInput(conn))
			break;
	}
	*ret = PQgetResult(conn);
	return 0;
}

void pg_results_clear(struct pg_session *session)
{
	for (size_t i = 0; i < session->n_results; i++)
		PQclear(session->results[i]);
	session->n_results = 0;
}

static bool is_good(const PGresult *result)
{
	ExecStatusType status = PQresultStatus(result);

	return status == PGRES_COMMAND_OK || status == PGRES_TUPLES_OK;
}

/*
 * The answer to one message, and the NULL behind it. *ERR keeps the first failure; later ones
 * say only that the batch was given up.
 */
static int answer_take(struct cell_call *call, struct pg_session *session, PGresult **ret,
		       int *err)
{
	PGresult *result = NULL, *end = NULL;
	int r = pg_next_result(call, session->conn, &result);

	if (r)
		return r;
	if (!result || PQstatus(session->conn) == CONNECTION_BAD) {
		if (!*err)
			*err = pg_failed(call, session, result);
		PQclear(result);
		session->is_broken = true;
		return *err;
	}
	if (!is_good(result) && PQresultStatus(result) != PGRES_PIPELINE_ABORTED && !*err)
		*err = pg_failed(call, session, result);
	r = pg_next_result(call, session->conn, &end);
	PQclear(end);
	*ret = result;
	return r;
}

static int sync_take(struct cell_call *call, struct pg_session *session)
{
	PGresult *result = NULL;
	int r = pg_next_result(call, session->conn, &result);

	if (!r && PQresultStatus(result) != PGRES_PIPELINE_SYNC)
		session->is_broken = true;
	PQclear(result);
	return r;
}

/* What the server said of the statements that it had to forget: it matters to nobody. */
static int forgets_take(struct cell_call *call, struct pg_session *session)
{
	int err = 0, r = 0;

	if (!session->n_forgets)
		return 0;
	for (; !r && session->n_forgets; session->n_forgets--) {
		PGresult *result = NULL;

		r = answer_take(call, session, &result, &err);
		if (!r)
			PQclear(result);
	}
	return r ? r : sync_take(call, session);
}

/* Answers to all that was sent, up to the sync. */
static int answers_take(struct cell_call *call, struct pg_session *session, int *err)
{
	PGresult *result;
	int r = 0;

	for (size_t i = 0; !r && i < session->n_pending; i++) {
		const struct pg_pending *pending = &session->pending[i];

		if (pending->prepares) {
			r = answer_take(call, session, &result, err);
			if (r)
				break;
			if (is_good(result))
				session->statements[pending->statement].is_due = false;
			PQclear(result);
		}
		r = answer_take(call, session, &result, err);
		if (r)
			break;
		if (pending->is_hidden)
			PQclear(result);
		else
			session->results[session->n_results++] = result;
	}
	return r ? r : sync_take(call, session);
}

int pg_run(struct cell_call *call, struct pg_session *session,
	   const struct pg_result *const **ret_results)
{
	int err = 0, r = session->add_err;

	call = pg_bounded(call, session->pg);
	pg_results_clear(session);
	if (session->is_broken)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "the connection to PostgreSQL broke");
	if (r == -EIO)
		r = pg_failed(call, session, NULL);
	else if (r)
		r = cell_refuse(call, r, "a statement: %s", strerror(-r));
	if (!r && !PQpipelineSync(session->conn))
		r = pg_failed(call, session, NULL);
	r = r ? r : forgets_take(call, session);
	if (!r)
		memset(&session->fault, 0, sizeof session->fault);
	if (!r)
		r = answers_take(call, session, &err);
	if (!r && session->lacks_standby)
		r = cell_refuse(call, CELL_UNAVAILABLE,
				"PostgreSQL has committed, but its synchronous standby has "
				"not confirmed that");
	/* Answers that nobody took would be the next one's. */
	if (r)
		session->is_broken = true;
	statements_tidy(session);
	session->n_pending = 0;
	session->add_err = 0;
	if (!r && !err && ret_results)
		*ret_results = (const struct pg_result *const *)session->results;
	return r ? r : err;
}

int pg_do(struct cell_call *call, struct pg_session *session, const char *text,
	  const struct pg_value *values, size_t n, const struct pg_result **ret)
{
	bool is_alone =
		!session->n_pending && PQtransactionStatus(session->conn) == PQTRANS_IDLE;
	const struct pg_result *const *results;
	int r;

	pg_add(session, text, values, n);
	r = pg_run(call, session, &results);
	/* Nothing has happened, and now it is prepared anew. */
	if (r && is_alone && session->fault.is_stale) {
		pg_add(session, text, values, n);
		r = pg_run(call, session, &results);
	}
	if (!r && ret)
		*ret = results[session->n_results - 1];
	return r;
}

/* ---- the end of a transaction that was left open
 * --------------------------------------------- */

void pg_roll_back(struct cell_call *call, struct pg_session *session)
{
	const struct cell_error error = *cell_error(call);
	const struct pg_fault fault = session->fault;

	if (session->is_broken || PQtransactionStatus(session->conn) == PQTRANS_IDLE)
		return;
	(void)pg_do(call, session, "ROLLBACK", NULL, 0, NULL);
	session->fault = fault;
	*cell_error_slot(call) = error;
}

bool pg_settle_start(struct pg_session *session)
{
	session->is_settling =
		send_plain(session, session->commits_later ? "COMMIT" : "ROLLBACK") &&
		PQpipelineSync(session->conn) && PQflush(session->conn) >= 0;
	return session->is_settling;
}

int pg_settle_end(struct cell_call *call, struct pg_session *session)
{
	PGresult *result = NULL;
	int err = 0, r;

	session->is_settling = false;
	r = answer_take(call, session, &result, &err);
	if (!r)
		PQclear(result);
	result = NULL;
	r = r ? r : pg_next_result(call, session->conn, &result);
	PQclear(result);
	if (r || err)
		session->is_broken = true;
	return r ? r : err;
}

/* ---- results
 * ---------------------------------------------------------------------------------- */

static const PGresult *native(const struct pg_result *result)
{
	return (const PGresult *)result;
}

size_t pg_rows(const struct pg_result *result)
{
	return (size_t)PQntuples(native(result));
}

const uint8_t *pg_cell(const struct pg_result *result, size_t row, size_t column,
		       size_t *ret_len)
{
	if (PQgetisnull(native(result), (int)row, (int)column))
		return NULL;
	*ret_len = (size_t)PQgetlength(native(result), (int)row, (int)column);
	return (const uint8_t *)PQgetvalue(native(result), (int)row, (int)column);
}

uint32_t pg_column_oid(const struct pg_result *result, size_t column)
{
	return PQftype(native(result), (int)column);
}

int32_t pg_column_modifier(const struct pg_result *result, size_t column)
{
	return PQfmod(native(result), (int)column);
}

uint64_t pg_changed(const struct pg_result *result)
{
	/* libpq has no constness here, and changes nothing. */
	return strtoull(PQcmdTuples((PGresult *)native(result)), NULL, 10);
}

int64_t pg_integer(const struct pg_result *result, size_t row, size_t column)
{
	size_t len = 0;
	const uint8_t *bytes = pg_cell(result, row, column, &len);
	uint64_t n = 0;

	if (!bytes || !len || len > 8)
		return 0;
	n = bytes[0] & 0x80 ? UINT64_MAX : 0;
	if (len == 1)
		n = 0; /* a bool or "char" */
	for (size_t i = 0; i < len; i++)
		n = n << 8 | bytes[i];
	return (int64_t)n;
}

const char *pg_text(const struct pg_result *result, size_t row, size_t column)
{
	return PQgetvalue(native(result), (int)row, (int)column);
}

/* ---- describing
 * ---------------------------------------------------------------------------------- */

static int described(struct cell_call *call, const PGresult *result, struct pg_described *ret)
{
	struct cell_arena *arena = cell_arena(call);

	ret->n_parameters = (size_t)PQnparams(result);
	ret->n_columns = (size_t)PQnfields(result);
	ret->parameters =
		cell_arena_calloc(arena, ret->n_parameters + 1, sizeof *ret->parameters);
	ret->columns = cell_arena_calloc(arena, ret->n_columns + 1, sizeof *ret->columns);
	if (!ret->parameters || !ret->columns)
		return cell_refuse(call, -ENOMEM, "describing a statement");
	for (size_t i = 0; i < ret->n_parameters; i++)
		ret->parameters[i] = PQparamtype(result, (int)i);
	for (size_t i = 0; i < ret->n_columns; i++) {
		ret->columns[i] = (struct pg_described_column){
			.name = cell_arena_strdup(arena, PQfname(result, (int)i)),
			.oid = PQftype(result, (int)i),
			.modifier = PQfmod(result, (int)i),
			.table = PQftable(result, (int)i),
			.column = (int16_t)PQftablecol(result, (int)i),
		};
		if (!ret->columns[i].name)
			return cell_refuse(call, -ENOMEM, "describing a statement");
	}
	return 0;
}

int pg_describe(struct cell_call *call, struct pg_session *session, const char *text,
		struct pg_described *ret)
{
	PGresult *prepared = NULL, *description = NULL, *sync = NULL;
	int err = 0, r;

	pg_results_clear(session);
	if (!PQsendPrepare(session->conn, "", text, 0, NULL) ||
	    !PQsendDescribePrepared(session->conn, "") || !PQpipelineSync(session->conn))
		return pg_failed(call, session, NULL);
	r = answer_take(call, session, &prepared, &err);
	r = r ? r : answer_take(call, session, &description, &err);
	r = r ? r : pg_next_result(call, session->conn, &sync);
	if (r)
		session->is_broken = true;
	if (!r && !err)
		err = described(call, description, ret);
	PQclear(prepared);
	PQclear(description);
	PQclear(sync);
	return r ? r : err;
}

bool pg_zone_is_utc(const struct pg_session *session)
{
	const char *zone = PQparameterStatus(session->conn, "TimeZone");

	return zone && (strcmp(zone, "UTC") == 0 || strcmp(zone, "Etc/UTC") == 0);
}

/* ---- notifications
 * --------------------------------------------------------------------------------- */

bool pg_can_listen(const struct pg_session *session)
{
	return !session->is_pooled;
}

static bool notification_take(PGconn *conn)
{
	bool any = false;

	for (PGnotify *notify; (notify = PQnotifies(conn)); any = true)
		PQfreemem(notify);
	return any;
}

int pg_wait_notified(struct cell_call *call, struct pg_session *session, uint64_t ms)
{
	int r;

	if (notification_take(session->conn))
		return 0;
	r = cell_wait_readable(cell_within_ms(call, ms), PQsocket(session->conn));
	if (r == CELL_DEADLINE_EXCEEDED && cell_call_left_ns(call) > 0)
		return 0;
	if (r)
		return r;
	if (!PQconsumeInput(session->conn))
		return pg_failed(call, session, NULL);
	(void)notification_take(session->conn);
	return 0;
}
