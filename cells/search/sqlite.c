/*
 * The embedded back end: one SQLite file for each copy, with FTS5 over our terms.
 *
 * The id of a row is a serial number and then one byte of its length, so a score needs no
 * lookup. FTS5 stores no text. It needs the old terms to delete a row, and `texts` has them.
 * A write is not synced: a power loss takes the position back together with the rows.
 * All work runs on a thread.
 */
#include "sqlite.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <cell/internal/sqlite_paths.h>
#include <cell/internal/state.h>
#include <cell/internal/thread.h>
#include <stdlib.h>

static const char *path_of(const struct copy *copy, struct cell_call *call, const char *end)
{
	return cell_arena_printf(cell_arena(call), "%s/cell-index/%s.db%s",
				 cell_state_folder(), copy->name, end)
		       ?: "";
}

/* ---- jobs ---- */

static int on_progress(void *userdata)
{
	const struct file *file = userdata;

	return file->job && cell_now_ns() > file->job->ends_ns;
}

static int status_of(int code)
{
	switch (code) {
	case SQLITE_CORRUPT:
	case SQLITE_NOTADB: return CELL_DATA_LOSS;
	case SQLITE_FULL:
	case SQLITE_NOMEM: return CELL_RESOURCE_EXHAUSTED;
	case SQLITE_INTERRUPT: return CELL_DEADLINE_EXCEEDED;
	default: return CELL_INTERNAL;
	}
}

static int job_main(void *userdata)
{
	struct job *job = userdata;

	return job->run(job);
}

int job_do(struct job *job, struct copy *copy, struct cell_call *call)
{
	struct file *file = copy->handle;
	int code;

	job->copy = copy;
	job->file = file;
	job->arena = cell_arena(call);
	if (__builtin_add_overflow(cell_now_ns(), cell_call_left_ns(call), &job->ends_ns))
		job->ends_ns = UINT64_MAX;
	file->job = job;
	code = thread_run(call, job_main, job) & 0xff;
	file->job = NULL;
	if (code == SQLITE_OK)
		return 0;
	(void)cell_refuse(call, status_of(code), "%s: %s", path_of(copy, call, ""),
			  sqlite3_errcode(file->db) == code ? sqlite3_errmsg(file->db)
							    : sqlite3_errstr(code));
	if (!sqlite3_get_autocommit(file->db))
		(void)sqlite3_exec(file->db, "ROLLBACK", NULL, NULL, NULL);
	return status_of(code);
}

int job_run_script(struct job *job)
{
	return job->text ? sqlite3_exec(job->file->db, job->text, NULL, NULL, NULL)
			 : SQLITE_NOMEM;
}

bool job_take(struct job *job, sqlite3_stmt *statement, int i)
{
	const unsigned char *text = sqlite3_column_text(statement, i);

	return answer_add(job->answer, job->arena, text,
			  (size_t)sqlite3_column_bytes(statement, i));
}

int job_prepare(struct job *job, sqlite3_stmt **ret)
{
	int code = sqlite3_prepare_v2(job->file->db, job->sql->text.text, -1, ret, NULL);

	for (size_t i = 0; !code && i < job->sql->n_values; i++)
		code = sqlite3_bind_text(*ret, (int)i + 1, job->sql->values[i], -1, NULL);
	return code;
}

int job_run_sql(struct job *job)
{
	sqlite3_stmt *statement;
	int code = job_prepare(job, &statement);

	while (!code && sqlite3_step(statement) == SQLITE_ROW)
		for (int i = 0; !code && i < sqlite3_column_count(statement); i++)
			code = job_take(job, statement, i) ? SQLITE_OK : SQLITE_NOMEM;
	return sqlite3_finalize(statement) ?: code;
}

static int ask(struct copy *copy, struct cell_call *call, const struct sql *sql, size_t,
	       struct answer *ret)
{
	return job_do(&(struct job){ job_run_sql, .sql = sql, .answer = ret }, copy, call);
}

/* ---- files ---- */

static int run_open(struct job *job)
{
	struct file *file = job->file;
	sqlite3_stmt *statement = NULL;
	fts5_api *fts = NULL;
	int code = sqlite3_open_v2(job->text, &file->db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX, NULL)
			   ?: sqlite3_exec(file->db,
					   "PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; "
					   "PRAGMA synchronous = NORMAL; PRAGMA temp_store = MEMORY; "
					   "PRAGMA mmap_size = 2000000000; PRAGMA wal_autocheckpoint = 8000",
					   NULL, NULL, NULL)
			   ?: sqlite3_prepare_v2(file->db, "SELECT fts5(?1)", -1, &statement, NULL)
			   ?: sqlite3_bind_pointer(statement, 1, (void *)&fts, "fts5_api_ptr", NULL);

	if (code == SQLITE_OK)
		(void)sqlite3_step(statement);
	code = sqlite3_finalize(statement) ?: code;
	if (code || !fts)
		return code ?: SQLITE_ERROR;
	sqlite3_progress_handler(file->db, 10000, on_progress, file);
	return fts->xCreateFunction(fts, "score", file, sqlite_on_score, NULL);
}

static int file_open(struct copy *copy, struct cell_call *call)
{
	(void)sqlite_keep_paths(cell_state_folder());
	copy->handle = calloc(1, sizeof(struct file));
	return copy->handle
		       ? job_do(&(struct job){ run_open, .text = path_of(copy, call, "") },
				copy, call)
		       : no_memory(cell_error_slot(call), "an index");
}

static int file_find(struct copy *copy, struct cell_call *call)
{
	struct sql sql = sql_new(copy, call);
	struct answer tables;

	if (!path_exists(path_of(copy, call, "")))
		return 0;
	sql_put(&sql, "SELECT name FROM sqlite_master WHERE name = 'state'");
	return file_open(copy, call) ?: sql_ask(&sql, copy, call, 1, &tables) ?: tables.n_texts > 0;
}

static int file_create(struct copy *copy, struct cell_call *call)
{
	struct strbuf script = strbuf_new(cell_arena(call));

	strbuf_put(&script,
		   "BEGIN; CREATE TABLE docs (id INTEGER PRIMARY KEY, key TEXT UNIQUE");
	for (size_t i = 0; i <= copy->layout->n_filters; i++)
		strbuf_put(&script, ", f%zu TEXT", i);
	strbuf_put(
		&script,
		"); CREATE TABLE texts (id INTEGER PRIMARY KEY, t0, t1, t2, t3); "
		"CREATE VIRTUAL TABLE fts USING fts5 (t0, t1, t2, t3, content = '', "
		"columnsize = 0, tokenize = ascii); "
		"CREATE TABLE words (word TEXT PRIMARY KEY) WITHOUT ROWID; "
		"CREATE TABLE state (format, declaration, point, n_rows, n_terms, n_writes); "
		"COMMIT");
	return file_open(copy, call)
		       ?: job_do(&(struct job){ job_run_script,
						.text = strbuf_text(&script) },
				 copy, call);
}

static void file_close(struct copy *copy)
{
	struct file *file = cell_steal(&copy->handle);

	if (!file)
		return;
	for (size_t i = 0; i < STEPS; i++)
		(void)sqlite3_finalize(file->steps[i]);
	(void)sqlite3_close(file->db);
	free(file);
}

/* The log goes last, but SQLite ignores one whose database is gone. */
static int file_drop(struct copy *copy, struct cell_call *call)
{
	return path_remove(path_of(copy, call, ""), cell_error_slot(call))
		       ?: path_remove(path_of(copy, call, "-wal"), cell_error_slot(call));
}

static void place_put(struct sql *)
{
}

static void match_put(struct sql *sql, const char *expression, bool has_filters)
{
	sql_put(sql,
		has_filters ? " FROM fts CROSS JOIN docs ON id = fts.rowid" : " FROM fts");
	sql_put(sql, " WHERE fts MATCH ?", expression);
}

const struct engine sqlite_engine = {
	.max_terms = SIZE_MAX,
	.value_mark = '?',
	.quote = "\"",
	.prefix = " *",
	.any = " OR ",
	.all = " AND ",
	.next = " + ",
	.items_open = "json_each(",
	.items_close = ")",
	.item = "value",
	.put_place = place_put,
	.put_match = match_put,
	.open = file_find,
	.create = file_create,
	.drop = file_drop,
	.close = file_close,
	.ask = ask,
	.write = sqlite_write,
	.near = sqlite_near,
	.rank = sqlite_rank,
};
