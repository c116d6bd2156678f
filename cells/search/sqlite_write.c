/* A batch goes into an SQLite file, in one transaction. */
#include "sqlite.h"

#include <cell/cell.h>
#include <stdlib.h>
#include <string.h>

/* ?1 is the id, ?2 the key, ?3 to ?6 are the texts, and the filters follow. */
static int steps_prepare(struct job *job)
{
	static const char *const texts[STEPS] = {
		[FIND] = "SELECT id, t0 IS ?3 AND t1 IS ?4 AND t2 IS ?5 AND t3 IS ?6 "
			 "FROM docs JOIN texts USING (id) WHERE key = ?2",
		[UNINDEX] = "INSERT INTO fts (fts, rowid, t0, t1, t2, t3) "
			    "SELECT 'delete', * FROM texts WHERE id = ?1",
		[UNTEXT] = "DELETE FROM texts WHERE id = ?1",
		[REMOVE] = "DELETE FROM docs WHERE id = ?1",
		[INDEX] =
			"INSERT INTO fts (rowid, t0, t1, t2, t3) VALUES (?1, ?3, ?4, ?5, ?6)",
		[TEXT] = "INSERT INTO texts VALUES (?1, ?3, ?4, ?5, ?6)",
		[WORD] = "INSERT OR IGNORE INTO words VALUES (?1)",
	};
	struct strbuf put = strbuf_new(job->arena);
	struct file *file = job->file;
	int code = SQLITE_OK;

	strbuf_put(&put, "INSERT OR REPLACE INTO docs VALUES (?1, ?2");
	for (size_t i = 0; i <= job->copy->layout->n_filters; i++)
		strbuf_put(&put, ", ?%zu", 3 + CLASSES_MAX + i);
	strbuf_put(&put, ")");
	for (size_t i = 0; !code && i < STEPS; i++)
		if (!file->steps[i])
			code = put.failed ? SQLITE_NOMEM
					  : sqlite3_prepare_v2(file->db, texts[i] ?: put.text,
							       -1, &file->steps[i], NULL);
	return code;
}

/* Returns SQLITE_ROW with the statement still at that row, or SQLITE_OK, or an error. */
static int step_do(struct job *job, enum step step, int64_t id,
		   const struct document *document)
{
	sqlite3_stmt *statement = job->file->steps[step];
	int code = sqlite3_bind_int64(statement, 1, id);

	for (int i = 2; !code && i <= sqlite3_bind_parameter_count(statement); i++)
		code = sqlite3_bind_text(statement, i,
					 i == 2 ? document->key
					 : i < 3 + CLASSES_MAX
						 ? document->texts[i - 3]
						 : document->filters[i - 3 - CLASSES_MAX],
					 -1, NULL);
	if (!code && sqlite3_step(statement) == SQLITE_ROW)
		return SQLITE_ROW;
	return sqlite3_reset(statement) ?: code;
}

/* Remove the old row of DOCUMENT. If it has the same terms, it stays as *ret_id. */
static int old_remove(struct job *job, const struct document *document, int64_t *ret_id)
{
	sqlite3_stmt *find = job->file->steps[FIND];
	int code = step_do(job, FIND, 0, document);
	int64_t id;

	if (code != SQLITE_ROW)
		return code;
	id = sqlite3_column_int64(find, 0);
	*ret_id = sqlite3_column_int(find, 1) ? id : 0;
	code = sqlite3_reset(find);
	if (code || *ret_id)
		return code;
	job->n_rows--;
	job->n_terms -= length_of((uint8_t)id);
	return step_do(job, UNINDEX, id, document)
		       ?: step_do(job, UNTEXT, id, document) ?: step_do(job, REMOVE, id, document);
}

static int new_add(struct job *job, const struct document *document, int64_t id)
{
	if (id)
		return step_do(job, PUT, id, document);
	id = ++job->serial << 8 | document->length;
	job->n_rows++;
	job->n_terms += length_of(document->length);
	return step_do(job, PUT, id, document)
		       ?: step_do(job, TEXT, id, document) ?: step_do(job, INDEX, id, document);
}

static int words_add(struct job *job, const char *words)
{
	sqlite3_stmt *add = job->file->steps[WORD];
	int code = SQLITE_OK;

	for (size_t len; !code && words && *words; words += len + 1) {
		len = strcspn(words, " ");
		code = sqlite3_bind_text(add, 1, words, (int)len, NULL);
		if (!code && sqlite3_step(add) != SQLITE_ROW)
			code = sqlite3_reset(add);
	}
	return code;
}

static int on_serial(void *userdata, int, char **values, char **)
{
	*(int64_t *)userdata = values[0] ? strtoll(values[0], NULL, 10) >> 8 : 0;
	return 0;
}

/* FTS5 writes a segment whenever an id is not larger than the last. So new rows come last. */
static int run_write(struct job *job)
{
	const struct batch *batch = &job->copy->batch;
	int64_t *ids = cell_arena_calloc(job->arena, batch->n + 1, sizeof *ids);
	int code = !ids ? SQLITE_NOMEM
			: steps_prepare(job)
				   ?: sqlite3_exec(job->file->db, "BEGIN; SELECT max(id) FROM docs",
						   on_serial, &job->serial, NULL);

	for (size_t i = 0; !code && i < batch->n; i++)
		if (batch->documents[i].key)
			code = old_remove(job, &batch->documents[i], &ids[i]);
	for (size_t i = 0; !code && i < batch->n; i++)
		if (batch->documents[i].key && !batch->documents[i].is_gone)
			code = new_add(job, &batch->documents[i], ids[i]);
	job->text = cell_arena_printf(job->arena,
				      "UPDATE state SET point = '%s', n_rows = %" PRIu64
				      ", n_terms = %" PRIu64 "; COMMIT",
				      job->text, job->n_rows, job->n_terms);
	return code ?: words_add(job, batch->words.text) ?: job_run_script(job);
}

int sqlite_write(struct copy *copy, struct cell_call *call, const char *position)
{
	struct job job = { run_write, .text = position, .n_rows = copy->n_rows,
			   .n_terms = copy->n_terms };
	int r = job_do(&job, copy, call);

	if (r == 0) {
		copy->n_rows = job.n_rows;
		copy->n_terms = job.n_terms;
	}
	return r;
}
