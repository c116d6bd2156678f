/* What went wrong: by SQLSTATE and other fields that are the same in each language. */
#include "inside.h"

#include <cell/cell.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The status that stands for an SQLSTATE: "23505" → CELL_ALREADY_EXISTS. */
static int pg_status_of(const char *sqlstate)
{
	/* By the whole code, else by its class; the more special one stands first. */
	static const struct {
		const char *code;
		int status;
	} known[] = {
		{ "23505", CELL_ALREADY_EXISTS },
		{ "23", CELL_FAILED_PRECONDITION },
		{ "40", CELL_ABORTED },
		{ "55P03", CELL_ABORTED },
		{ "55", CELL_FAILED_PRECONDITION },
		{ "08", CELL_UNAVAILABLE },
		{ "57014", CELL_DEADLINE_EXCEEDED },
		{ "57", CELL_UNAVAILABLE },
		{ "53300", CELL_UNAVAILABLE },
		{ "53", CELL_RESOURCE_EXHAUSTED },
		{ "54", CELL_RESOURCE_EXHAUSTED },
		{ "22003", CELL_OUT_OF_RANGE },
		{ "22008", CELL_OUT_OF_RANGE },
		{ "22", CELL_INVALID_ARGUMENT },
		{ "42501", CELL_PERMISSION_DENIED },
		{ "42P01", CELL_FAILED_PRECONDITION },
		{ "42703", CELL_FAILED_PRECONDITION },
		{ "42704", CELL_NOT_FOUND },
		{ "42", CELL_INVALID_ARGUMENT },
		{ "28", CELL_UNAUTHENTICATED },
		{ "0A", CELL_FAILED_PRECONDITION },
		{ "25P03", CELL_ABORTED },
		{ "2BP01", CELL_FAILED_PRECONDITION },
		{ "25", CELL_FAILED_PRECONDITION },
		{ "3D", CELL_FAILED_PRECONDITION },
		{ "3F", CELL_FAILED_PRECONDITION },
		{ "P0", CELL_FAILED_PRECONDITION },
		{ "XX001", CELL_DATA_LOSS },
		{ "XX002", CELL_DATA_LOSS },
		{ "XX", CELL_INTERNAL },
		{ "58", CELL_UNAVAILABLE },
	};

	for (size_t i = 0; i < sizeof known / sizeof *known; i++)
		if (strncmp(sqlstate, known[i].code, strlen(known[i].code)) == 0)
			return known[i].status;
	return CELL_UNKNOWN;
}

const struct pg_fault *pg_fault(const struct pg_session *session)
{
	return &session->fault;
}

bool pg_fault_is(const struct pg_session *session, const char *sqlstate)
{
	return strncmp(session->fault.sqlstate, sqlstate, strlen(sqlstate)) == 0;
}

bool pg_fault_is_race(const struct pg_session *session)
{
	return pg_fault_is(session, "40") || session->fault.is_stale;
}

/* ---- answers ------------------------------------------------------------------------- */

static void field_copy(char *out, size_t size, const PGresult *result, int code)
{
	const char *text = PQresultErrorField(result, code);

	(void)snprintf(out, size, "%s", text ? text : "");
	for (char *at = out; *at; at++)
		if (*at == '\n' || *at == '\t')
			*at = ' ';
}

/*
 * The plan of a prepared statement gives other columns than it did, or somebody between us
 * and the server has thrown the statement away. 0A000 is said of much else, too: the function
 * of the server that says it is told with each error, and is never translated.
 */
static bool is_stale(const struct pg_fault *fault, const char *routine)
{
	return strcmp(fault->sqlstate, "26000") == 0 ||
	       (strcmp(fault->sqlstate, "0A000") == 0 && routine &&
		strcmp(routine, "RevalidateCachedQuery") == 0);
}

static void fault_fill(struct pg_fault *fault, const PGresult *result)
{
	const char *position = PQresultErrorField(result, PG_DIAG_STATEMENT_POSITION);
	const char *routine = PQresultErrorField(result, PG_DIAG_SOURCE_FUNCTION);

	field_copy(fault->sqlstate, sizeof fault->sqlstate, result, PG_DIAG_SQLSTATE);
	field_copy(fault->message, sizeof fault->message, result, PG_DIAG_MESSAGE_PRIMARY);
	field_copy(fault->detail, sizeof fault->detail, result, PG_DIAG_MESSAGE_DETAIL);
	field_copy(fault->hint, sizeof fault->hint, result, PG_DIAG_MESSAGE_HINT);
	field_copy(fault->constraint, sizeof fault->constraint, result,
		   PG_DIAG_CONSTRAINT_NAME);
	field_copy(fault->schema, sizeof fault->schema, result, PG_DIAG_SCHEMA_NAME);
	field_copy(fault->table, sizeof fault->table, result, PG_DIAG_TABLE_NAME);
	field_copy(fault->column, sizeof fault->column, result, PG_DIAG_COLUMN_NAME);
	fault->position = position ? strtoul(position, NULL, 10) : 0;
	fault->is_stale = is_stale(fault, routine);
	fault->lacks_partition = strcmp(fault->sqlstate, "23514") == 0 && routine &&
				 strcmp(routine, "ExecFindPartition") == 0;
	fault->hides_rows = strcmp(fault->sqlstate, "42501") == 0 && routine &&
			    strcmp(routine, "check_enable_rls") == 0;
	fault->mixes_types = routine && (strcmp(routine, "select_common_type") == 0 ||
					 strcmp(routine, "coerce_to_common_type") == 0);
}

/*
 * A commit whose wait for the synchronous standby is cancelled succeeds, with a warning. That
 * has no SQLSTATE of its own, so we know it by the server's function.
 */
void pg_on_notice(void *userdata, const PGresult *notice)
{
	const char *routine = PQresultErrorField(notice, PG_DIAG_SOURCE_FUNCTION);
	const char *severity = PQresultErrorField(notice, PG_DIAG_SEVERITY_NONLOCALIZED);
	struct pg_session *session = userdata;
	char text[256];

	if (routine && strcmp(routine, "SyncRepWaitForLSN") == 0 && severity &&
	    strcmp(severity, "WARNING") == 0)
		session->lacks_standby = true;
	cell_log(CELL_LOG_DEBUG, "pg", "notice", "text=\"%s\"",
		 cell_log_quote(text, sizeof text, PQresultErrorMessage(notice)));
}

static bool is_on(const PGconn *conn, const char *parameter)
{
	const char *value = PQparameterStatus(conn, parameter);

	return value && strcmp(value, "on") == 0;
}

/* Why a server refuses to write, where that is why; "" if it is not. */
static const char *why_read_only(const struct pg_session *session)
{
	bool is_write = pg_fault_is(session, "25006");

	/* SERIALIZABLE is "not supported" there, and a number for a transaction "invalid". */
	if (is_on(session->conn, "in_hot_standby") &&
	    (is_write || pg_fault_is(session, "0A000") || pg_fault_is(session, "25000")))
		return "the server is a standby, which only reads: name the primary as host in "
		       "postgres.conf, or all of them and target_session_attrs = read-write";
	if (is_write && is_on(session->conn, "default_transaction_read_only"))
		return "default_transaction_read_only is on in PostgreSQL's settings: nothing is written";
	return "";
}

int pg_failed(struct cell_call *call, struct pg_session *session, const PGresult *result)
{
	struct pg_fault *fault = &session->fault;
	const char *why;

	memset(fault, 0, sizeof *fault);
	fault->statement = session->n_results;
	if (result)
		fault_fill(fault, result);
	if (!*fault->sqlstate) {
		session->is_broken = true;
		(void)snprintf(fault->message, sizeof fault->message, "%s",
			       PQerrorMessage(session->conn));
		fault->message[strcspn(fault->message, "\n")] = '\0';
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "the connection to PostgreSQL broke: %s",
				   *fault->message ? fault->message : "end of file");
	}
	if (fault->is_stale) {
		session->is_stale = true;
		return cell_refuse(call, CELL_ABORTED, "%s", fault->message);
	}
	if (pg_fault_is(session, "57P") || pg_fault_is(session, "08") ||
	    pg_fault_is(session, "25P03"))
		session->is_broken = true;
	if (pg_fault_is(session, "25P03"))
		return cell_refuse(
			call, CELL_ABORTED,
			"the reader paused for longer than %u s, and PostgreSQL ended the "
			"transaction: begin again, or raise '%s' in postgres.conf",
			session->pg->pause_s, session->pg->is_for_holds ? "hold" : "pause");
	/* Only the server's message names the table. */
	if (fault->hides_rows)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "this needs every row: %s; first run `ALTER ROLE \"%s\" "
				   "BYPASSRLS` as a superuser",
				   fault->message, PQuser(session->conn));
	if (pg_fault_is(session, "54000"))
		(void)snprintf(fault->detail, sizeof fault->detail,
			       "if an index is to hold long text, give it long = true");
	why = why_read_only(session);
	if (*why) {
		(void)snprintf(fault->message, sizeof fault->message, "%s", why);
		fault->detail[0] = '\0';
	}
	return cell_refuse(call, pg_status_of(fault->sqlstate), "%s%s%s", fault->message,
			   *fault->detail ? ": " : "", fault->detail);
}

/* ---- connections that are refused ---------------------------------------------------- */

/*
 * Before a connection is there libpq gives nothing but text. In its verbose form that has the
 * code behind the severity, which is translated: "FATAL:  28P01: …".
 */
static const char *find_sqlstate(const char *text, char ret[6])
{
	for (const char *at = text; (at = strstr(at, ":  ")); at++) {
		size_t n = 0;

		while (n < 5 && (isupper((unsigned char)at[3 + n]) ||
				 isdigit((unsigned char)at[3 + n])))
			n++;
		if (n < 5 || strncmp(at + 8, ": ", 2) != 0)
			continue;
		memcpy(ret, at + 3, 5);
		ret[5] = '\0';
		return at + 3;
	}
	ret[0] = '\0';
	return NULL;
}

int pg_refused(struct cell_call *call, const PGconn *conn)
{
	const char *text = PQerrorMessage(conn);
	char line[200], sqlstate[6];
	const char *code = find_sqlstate(text, sqlstate);
	size_t n = 0;

	/* The code is left out; the lines behind the message are of the server's source. */
	for (const char *at = text; *at && n < sizeof line - 1; at++) {
		if (at == code)
			at += strlen("28P01: ");
		if (*at == '\n' && (code || !at[1]))
			break;
		line[n++] = *at == '\n' || *at == '\t' ? ' ' : *at;
	}
	line[n] = '\0';
	return cell_refuse(call,
			   *sqlstate                         ? pg_status_of(sqlstate)
			   : PQconnectionNeedsPassword(conn) ? CELL_UNAUTHENTICATED
							     : CELL_UNAVAILABLE,
			   "%s", line);
}
