/* What sqlite.c, sqlite_read.c and sqlite_write.c share. */
#pragma once

#include "copy.h"

#include <sqlite3.h>

struct ranking;

/* The statements of a write. */
enum step { FIND, UNINDEX, UNTEXT, REMOVE, INDEX, TEXT, PUT, WORD, STEPS };

struct file {
	sqlite3 *db;
	sqlite3_stmt *steps[STEPS];
	struct job *job; /* that runs */
};

struct job {
	int (*run)(struct job *job); /* returns a code of SQLite */
	struct copy *copy;
	struct file *file;
	struct cell_arena *arena;
	uint64_t ends_ns;
	const char *text; /* a script, a position or a word */
	const struct sql *sql;
	struct ranking *ranking;
	unsigned typos;
	struct answer *answer;
	uint64_t n_rows, n_terms;
	int64_t serial;
};

/* Run JOB on a thread, until CALL's deadline. A transaction that it leaves open is undone. */
int job_do(struct job *job, struct copy *copy, struct cell_call *call);

/* These are for that thread. The first three return a code of SQLite. */
int job_run_script(struct job *job);
int job_run_sql(struct job *job);
/* The job's `sql`, with its values. Finalize *RET also after an error. */
int job_prepare(struct job *job, sqlite3_stmt **ret);
/* Add column I to the answer. False without memory. */
bool job_take(struct job *job, sqlite3_stmt *statement, int i);

/* The function score() of SQL. Its user data is the file. */
void sqlite_on_score(const Fts5ExtensionApi *api, Fts5Context *row, sqlite3_context *result,
		     int n, sqlite3_value **values);

/* For struct engine. */
int sqlite_rank(struct copy *copy, struct cell_call *call, const struct query *query,
		struct answer *ret, uint64_t *ret_total);
int sqlite_near(struct copy *copy, struct cell_call *call, const char *word, unsigned typos,
		struct answer *ret);
int sqlite_write(struct copy *copy, struct cell_call *call, const char *position);
