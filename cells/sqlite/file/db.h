/*
 * A connection to a file. Its functions block, so they run on a worker; one at a time uses
 * it. They return 0 or an error, with its text in `env.err`. Results live in `env.arena`.
 *
 * Nothing here waits for another program's lock. That is -EBUSY, and the loop tries again.
 */
#pragma once

#include "../layout.h"

#include <cell/cell.h>
#include <cell/internal/driver/view.h>
#include <cell/internal/list.h>
#include <cell/internal/memory.h>
#include <query.cell.h>
#include <sqlite3.h>
#include <stdatomic.h>
#include <string.h>

#define DB_CACHED 251

struct db {
	sqlite3 *handle; /* NULL until it is opened */
	char *path;
	struct driver_env env;            /* of its present user */
	const atomic_bool *is_cancelled;  /* that user has given up; may be NULL */
	bool must_finish;                 /* nothing interrupts the statement */
	const struct query_tables *query; /* while a program's query runs */
	bool has_sandbox;
	bool is_guest;           /* it writes external tables: a read-only file is no fault */
	struct cell_error fault; /* the last one of the file or its disk */
	sqlite3_stmt *cached[DB_CACHED]; /* by the hash of their text */
	struct list link;                /* while it is idle */
};

/* Does not open the file yet. NULL without memory. */
struct db *db_new(const char *path);
/* It rolls an open transaction back. */
void db_free(struct db *db);
/* Does nothing if it is open. The file must exist. */
int db_open(struct db *db);
bool db_is_in_transaction(const struct db *db);

/* The error for a result CODE of SQLite. */
int db_fail(struct db *db, int code);
int db_no_memory(struct db *db);

/* ---- one row at a time ---- */

struct db_statement {
	struct db *db;
	sqlite3_stmt *handle;
	size_t slot;
};

enum { DB_ROW = 1 };

/* Take SQL from the cache, or prepare it. NULL stands for a text that found no memory. */
int db_prepare(struct db *db, const char *sql, struct db_statement *ret);
/* Give it back. It may be zeroed. */
void db_finish(struct db_statement *statement);
/* Parameters count from 1. The bytes must stay until db_finish(). */
int db_bind(struct db_statement *statement, int parameter, const struct query_value *value);
/* DB_ROW, 0 at the end, or an error. */
int db_step(struct db_statement *statement);
/* Copy VALUE. Its bytes get a NUL behind them. */
int db_value(struct db *db, sqlite3_value *value, struct query_value *ret);

/* ---- whole statements ---- */

struct db_args {
	const struct query_value *at;
	size_t n;
};

#define DB_ARGS(...)                                                                         \
	((struct db_args){ .at = (const struct query_value[]){ __VA_ARGS__ },                \
			   .n = sizeof((const struct query_value[]){ __VA_ARGS__ }) /        \
				sizeof(struct query_value) })
#define DB_NO_ARGS ((struct db_args){ 0 })

static inline struct query_value db_int(int64_t n)
{
	return (struct query_value){ .kind = QUERY_VALUE_KIND_INTEGER, .integer = n };
}

static inline struct query_value db_text(const char *text)
{
	return (struct query_value){ .kind = QUERY_VALUE_KIND_TEXT,
				     .bytes = (const uint8_t *)text,
				     .n_bytes = strlen(text) };
}

/* NULL if BYTES is. */
static inline struct query_value db_blob(const uint8_t *bytes, size_t len)
{
	return (struct query_value){ .kind = QUERY_VALUE_KIND_BLOB,
				     .bytes = bytes,
				     .n_bytes = len };
}

static inline const char *db_text_of(struct query_value value)
{
	return value.bytes ? (const char *)value.bytes : "";
}

static inline struct cell_bytes db_bytes_of(struct query_value value)
{
	return (struct cell_bytes){ .at = value.bytes, .len = value.n_bytes };
}

struct db_result {
	struct query_value **rows;
	size_t n;
};

/* Run SQL to its end. RET may be NULL. */
int db_run(struct db *db, const char *sql, struct db_args args, struct db_result *ret);
/* The same for a formatted statement, which nothing interrupts. */
int db_exec(struct db *db, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Run SQL, such as a rollback, and leave the error as it is. */
void db_undo(struct db *db, const char *sql);
