#include "db.h"

#include "origin.h"

#include <cell/internal/array.h>
#include <cell/internal/hash.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/table/sqlite_decimal.h>
#include <cell/internal/table/sqlite_float.h>
#include <cell/internal/table/token.h>
#include <cell/internal/workers.h>

/* Steps of SQLite's machine between two looks at the deadline. */
#define STEPS_PER_LOOK 1000
#define ROW_BYTES_MAX  (128 << 20)
#define DISK_FULL      "the disk is full; make room"

struct db *db_new(const char *path)
{
	struct db *db = calloc(1, sizeof *db + strlen(path) + 1);

	if (db)
		db->path = strcpy((char *)(db + 1), path);
	return db;
}

void db_free(struct db *db)
{
	if (!db)
		return;
	for (size_t i = 0; i < DB_CACHED; i++)
		(void)sqlite3_finalize(db->cached[i]);
	(void)sqlite3_close_v2(db->handle);
	free(db);
}

int db_no_memory(struct db *db)
{
	return no_memory(db->env.err, "a statement of SQLite");
}

static int file_fail(struct db *db, int status, const char *text)
{
	(void)cell_fail(&db->fault, status, "%s: %s", db->path, text);
	*db->env.err = db->fault;
	return status;
}

int db_fail(struct db *db, int code)
{
	const char *text = sqlite3_errmsg(db->handle);
	struct cell_error *err = db->env.err;

	if (code == SQLITE_CONSTRAINT_PRIMARYKEY || code == SQLITE_CONSTRAINT_UNIQUE)
		return cell_fail(err, CELL_ALREADY_EXISTS, "%s", text);
	/* FILE-shm cannot grow. A commit may be in the log by then, so its outcome is open.
	 */
	if (code == SQLITE_IOERR_SHMSIZE)
		return file_fail(db, CELL_UNAVAILABLE, DISK_FULL);
	if (code == SQLITE_READONLY && db->is_guest)
		return cell_fail(err, CELL_PERMISSION_DENIED, "%s may only be read",
				 db->path);
	switch (code & 0xff) {
	case SQLITE_RANGE: return cell_fail(err, CELL_OUT_OF_RANGE, "%s", text);
	case SQLITE_BUSY:
		return cell_fail(err, -EBUSY, "another program has locked %s", db->path);
	case SQLITE_ERROR:
	case SQLITE_CONSTRAINT: return cell_fail(err, CELL_FAILED_PRECONDITION, "%s", text);
	case SQLITE_MISMATCH:
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"a rowid, LIMIT or OFFSET must be a whole number below 2^63");
	case SQLITE_AUTH: return cell_fail(err, CELL_PERMISSION_DENIED, "%s", text);
	case SQLITE_INTERRUPT:
		return cell_fail(err, CELL_CANCELLED, "the statement was stopped");
	case SQLITE_NOMEM:
	case SQLITE_TOOBIG:
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED, "SQLite: %s", text);
	case SQLITE_FULL: return file_fail(db, CELL_RESOURCE_EXHAUSTED, DISK_FULL);
	case SQLITE_CORRUPT:
	case SQLITE_NOTADB: return file_fail(db, CELL_DATA_LOSS, text);
	default: return file_fail(db, CELL_UNAVAILABLE, text);
	}
}

static int on_progress(void *userdata)
{
	const struct db *db = userdata;

	return (worker_is_cancelled() || (db->is_cancelled && *db->is_cancelled)) &&
	       !db->must_finish;
}

int db_open(struct db *db)
{
	const int flags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_EXRESCODE;
	int code, r;

	if (db->handle)
		return 0;
	code = sqlite3_open_v2(db->path, &db->handle, flags, NULL);
	/* Else a column that is gone would be read as its own name. */
	if (!code)
		code = sqlite3_db_config(db->handle, SQLITE_DBCONFIG_DQS_DML, 0, NULL);
	if (!code)
		code = sqlite3_db_config(db->handle, SQLITE_DBCONFIG_DEFENSIVE, 1, NULL);
	if (!code)
		code = sqlite_decimal_install(db->handle) ?: sqlite_float_install(db->handle) ?: origin_install(db->handle);
	if (!code)
		code = sqlite3_exec(db->handle,
				    "PRAGMA synchronous = FULL; PRAGMA foreign_keys = OFF; "
				    "PRAGMA journal_size_limit = 16777216",
				    NULL, NULL, NULL);
	if (code) {
		r = db_fail(db, code);
		(void)sqlite3_close(cell_steal(&db->handle));
		return r;
	}
	(void)sqlite3_limit(db->handle, SQLITE_LIMIT_LENGTH, ROW_BYTES_MAX);
	sqlite3_progress_handler(db->handle, STEPS_PER_LOOK, on_progress, db);
	return 0;
}

bool db_is_in_transaction(const struct db *db)
{
	return db->handle && !sqlite3_get_autocommit(db->handle);
}

int db_prepare(struct db *db, const char *sql, struct db_statement *ret)
{
	sqlite3_stmt **cached;
	const char *rest;
	int code;

	if (!sql)
		return db_no_memory(db);
	*ret = (struct db_statement){ .db = db, .slot = hash_text(0, sql) % DB_CACHED };
	cached = &db->cached[ret->slot];
	if (*cached && strcmp(sqlite3_sql(*cached), sql) == 0) {
		ret->handle = cell_steal(cached);
		return 0;
	}
	code = sqlite3_prepare_v2(db->handle, sql, -1, &ret->handle, &rest);
	if (code)
		return db_fail(db, code);
	if (ret->handle && !*sql_space_skip(SQL_SYNTAX_SQLITE, rest))
		return 0;
	db_finish(ret);
	return cell_fail(db->env.err, CELL_INVALID_ARGUMENT,
			 "a query is exactly one statement");
}

void db_finish(struct db_statement *statement)
{
	if (!statement->handle)
		return;
	(void)sqlite3_reset(statement->handle);
	(void)sqlite3_clear_bindings(statement->handle);
	(void)sqlite3_finalize(statement->db->cached[statement->slot]);
	statement->db->cached[statement->slot] = cell_steal(&statement->handle);
}

static int value_bind(sqlite3_stmt *to, int i, const struct query_value *value)
{
	switch (value->kind) {
	case QUERY_VALUE_KIND_INTEGER: return sqlite3_bind_int64(to, i, value->integer);
	case QUERY_VALUE_KIND_REAL: return sqlite3_bind_double(to, i, value->real);
	case QUERY_VALUE_KIND_TEXT:
		return sqlite3_bind_text64(to, i, (const char *)value->bytes, value->n_bytes,
					   SQLITE_STATIC, SQLITE_UTF8);
	case QUERY_VALUE_KIND_BLOB:
		return sqlite3_bind_blob64(to, i, value->bytes, value->n_bytes,
					   SQLITE_STATIC);
	default: return sqlite3_bind_null(to, i);
	}
}

int db_bind(struct db_statement *statement, int parameter, const struct query_value *value)
{
	int code = value_bind(statement->handle, parameter, value);

	/* A statement need not use all of its parameters. */
	if (code == SQLITE_OK || code == SQLITE_RANGE)
		return 0;
	return db_fail(statement->db, code);
}

int db_step(struct db_statement *statement)
{
	int code = sqlite3_step(statement->handle);

	if (code == SQLITE_ROW)
		return DB_ROW;
	return code == SQLITE_DONE ? 0 : db_fail(statement->db, code);
}

int db_value(struct db *db, sqlite3_value *value, struct query_value *ret)
{
	const char *bytes;

	*ret = (struct query_value){ .kind = QUERY_VALUE_KIND_NONE };
	switch (sqlite3_value_type(value)) {
	case SQLITE_NULL: return 0;
	case SQLITE_INTEGER: *ret = db_int(sqlite3_value_int64(value)); return 0;
	case SQLITE_FLOAT:
		ret->kind = QUERY_VALUE_KIND_REAL;
		ret->real = sqlite3_value_double(value);
		return 0;
	case SQLITE_TEXT:
		ret->kind = QUERY_VALUE_KIND_TEXT;
		bytes = (const char *)sqlite3_value_text(value);
		break;
	default:
		ret->kind = QUERY_VALUE_KIND_BLOB;
		bytes = sqlite3_value_bytes(value) ? sqlite3_value_blob(value) : "";
	}
	ret->n_bytes = (size_t)sqlite3_value_bytes(value);
	if (bytes)
		ret->bytes = (const uint8_t *)cell_arena_strndup(db->env.arena, bytes,
								 ret->n_bytes);
	return ret->bytes ? 0 : db_no_memory(db);
}

static int result_add(struct db_result *result, struct db_statement *statement)
{
	struct db *db = statement->db;
	int r = 0, n = sqlite3_column_count(statement->handle);
	struct query_value *row = cell_arena_calloc(db->env.arena, (size_t)n, sizeof *row);

	if (!row || !array_push(db->env.arena, result->rows, result->n))
		return db_no_memory(db);
	result->rows[result->n - 1] = row;
	for (int i = 0; !r && i < n; i++)
		r = db_value(db, sqlite3_column_value(statement->handle, i), &row[i]);
	return r;
}

int db_run(struct db *db, const char *sql, struct db_args args, struct db_result *ret)
{
	cell_cleanup(db_finish) struct db_statement statement = { 0 };
	struct db_result result = { 0 };
	int r = db_prepare(db, sql, &statement);

	for (size_t i = 0; !r && i < args.n; i++)
		r = db_bind(&statement, (int)i + 1, &args.at[i]);
	while (!r && (r = db_step(&statement)) == DB_ROW)
		r = result_add(&result, &statement);
	if (ret)
		*ret = result;
	return r;
}

static int run_whole(struct db *db, const char *sql)
{
	int r;

	db->must_finish = true;
	r = db_run(db, sql, DB_NO_ARGS, NULL);
	db->must_finish = false;
	return r;
}

int db_exec(struct db *db, const char *format, ...)
{
	const char *sql;
	va_list args;

	va_start(args, format);
	sql = cell_arena_vprintf(db->env.arena, format, args);
	va_end(args);
	return run_whole(db, sql);
}

void db_undo(struct db *db, const char *sql)
{
	const struct cell_error error = *db->env.err;

	/* A transaction with a part that cannot be taken back must never commit. */
	if (db_is_in_transaction(db) && run_whole(db, sql) < 0)
		(void)run_whole(db, "ROLLBACK");
	*db->env.err = error;
}
