/*
 * Writes the plan. Small commits come first, so that other writers get their turns. A commit
 * that is refused is put off, since its rows may need those of a later one. What is left then
 * goes into one commit, for rows that exchange unique values or refer to each other. If that
 * is refused, it is halved until the rows at fault are found.
 */
#include "rewind.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <sodium.h>

struct limits {
	size_t n_rows, size_bytes;
	bool halves;
};

static const struct limits small = { .n_rows = 1000, .size_bytes = 512 << 10 };
/* A commit is one message. */
static const struct limits large = { .n_rows = 100000,
				     .size_bytes = 12 << 20,
				     .halves = true };

/* Of the tags and numbers around a row's read and write. */
#define ROW_HEAD_BYTES 32

enum { COMMIT_REFUSED = 1 };

struct writer {
	struct rewind *rewind;
	struct table_table_ref *refs;
	uint64_t attempt;
	uint64_t n_settled; /* rows that are no longer due */
};

/* ---- one commit ---- */

/* Whether STATUS may be about a row of the commit, which then has not happened. */
static bool is_refusal(int status)
{
	return status == CELL_ABORTED || status == CELL_ALREADY_EXISTS ||
	       status == CELL_FAILED_PRECONDITION || status == CELL_INVALID_ARGUMENT ||
	       status == CELL_OUT_OF_RANGE;
}

static int request_send(struct writer *writer, struct table_commit_request request,
			struct table_committed *ret)
{
	uint8_t id[16];

	randombytes_buf(id, sizeof id);
	request.id = id;
	request.n_id = sizeof id;
	request.tables = writer->refs;
	request.n_tables = writer->rewind->n_tables;
	return celldb_admin_commit_restricted(db_call(writer->rewind->command, true),
					      &request, ret);
}

static void made_add(struct rewind *rewind, uint64_t commit)
{
	struct rewind_range *last = rewind->n_made ? &rewind->made[rewind->n_made - 1] : NULL;

	if (last && last->last + 1 >= commit)
		last->last = commit;
	else
		*rewind_push(rewind, rewind->made, rewind->n_made) =
			(struct rewind_range){ .first = commit, .last = commit };
}

/* An effect waits for its cause. Else it could come to refer to a new row with the same key.
 */
static bool is_ready(const struct writer *writer, const struct rewind_row *row)
{
	const struct rewind_row *cause = row->cause;

	if (row->state != REWIND_DUE)
		return false;
	if (!cause || cause->attempt == writer->attempt)
		return true;
	return cause->state == REWIND_DONE || cause->state == REWIND_SAME;
}

static struct table_commit_request request_make(struct writer *writer,
						struct rewind_row *const *rows, size_t n)
{
	struct cell_call *call = command_call(writer->rewind->command);
	struct table_row_read *reads = db_take(call, n, sizeof *reads);
	struct table_write *writes = db_take(call, n, sizeof *writes);
	size_t k = 0;

	writer->attempt++;
	for (size_t i = 0; i < n; i++) {
		struct rewind_row *row = rows[i];
		const struct cell_bytes bytes = row->target.at ? row->target : row->key;

		if (!is_ready(writer, row))
			continue;
		row->attempt = writer->attempt;
		reads[k] = (struct table_row_read){ .table = row->table,
						    .key = row->key.at,
						    .n_key = row->key.len,
						    .version = row->version };
		writes[k++] = (struct table_write){ .table = row->table,
						    .kind = row->target.at
								    ? TABLE_WRITE_KIND_PUT
								    : TABLE_WRITE_KIND_DELETE,
						    .row = bytes.at,
						    .n_row = bytes.len };
	}
	return (struct table_commit_request){
		.reads = reads, .n_reads = k, .writes = writes, .n_writes = k
	};
}

/* Returns 0, COMMIT_REFUSED with the reason in the call, or an error. */
static int rows_commit(struct writer *writer, struct rewind_row *const *rows, size_t n)
{
	struct table_commit_request request;
	struct table_committed done;
	/* A subject may have been forgotten while the user read the plan. */
	int r = rewind_mark_forgotten(writer->rewind, rows, n);

	if (r < 0)
		return r;
	request = request_make(writer, rows, n);
	if (!request.n_writes)
		return 0;
	r = request_send(writer, request, &done);
	if (is_refusal(r) || (r == CELL_RESOURCE_EXHAUSTED && n > small.n_rows))
		return COMMIT_REFUSED;
	if (r < 0)
		return r;
	made_add(writer->rewind, done.version);
	for (size_t i = 0; i < n; i++)
		if (rows[i]->attempt == writer->attempt)
			rows[i]->state = REWIND_DONE;
	writer->n_settled += request.n_writes;
	return 0;
}

/* ---- refusals ---- */

/* A commit of ROW alone was refused: by a rule, by a lock, or as the row has changed. */
static int refusal_note(struct writer *writer, struct rewind_row *row)
{
	struct rewind *rewind = writer->rewind;
	struct cell_call *call = db_call(rewind->command, false);
	const struct table_get_request get = { .table = &writer->refs[row->table],
					       .key = row->key.at,
					       .n_key = row->key.len };
	struct table_get_reply now;
	int r;

	row->refusal = rewind_must(cell_arena_strdup(&rewind->arena, cell_error(call)->text));
	if (cell_error(call)->code != CELL_ABORTED)
		return 0;
	r = table_tables_get(call, &get, &now);
	if (r == 0 && (now.found ? now.version : 0) != row->version) {
		row->state = REWIND_CHANGED;
		writer->n_settled++;
	}
	return r;
}

static int rows_write(struct writer *writer, struct rewind_row *const *rows, size_t n,
		      bool halves)
{
	struct cell_call *call = command_call(writer->rewind->command);
	const struct cell_arena_mark mark = cell_mark(call);
	int r = rows_commit(writer, rows, n);

	if (r == COMMIT_REFUSED && n == 1)
		r = refusal_note(writer, *rows);
	cell_rewind(call, mark);
	if (r != COMMIT_REFUSED)
		return r;
	if (!halves)
		return 0;
	return rows_write(writer, rows, n / 2, true)
		       ?: rows_write(writer, rows + n / 2, n - n / 2, true);
}

/* ---- all rows ---- */

/* How many of the N ROWS go into the next commit. */
static size_t slice_measure(struct rewind_row *const *rows, size_t n,
			    const struct limits *limits)
{
	size_t size_bytes = 0;

	for (size_t i = 0; i < n; i++) {
		size_bytes += ROW_HEAD_BYTES + 2 * rows[i]->key.len + rows[i]->target.len;
		if (i == limits->n_rows || (i > 0 && size_bytes > limits->size_bytes))
			return i;
	}
	return n;
}

/* DUE has room for all rows. */
static int pass(struct writer *writer, struct rewind_row **due, const struct limits *limits)
{
	struct rewind *rewind = writer->rewind;
	size_t n = 0;
	int r;

	rewind_mark_orphans(rewind);
	for (size_t i = 0; i < rewind->n_rows; i++)
		if (rewind->rows[i]->state == REWIND_DUE)
			due[n++] = rewind->rows[i];
	if (n == 0)
		return 0;
	/* An empty commit breaks no rule. If it fails, no row is at fault. */
	r = request_send(writer, (struct table_commit_request){ 0 },
			 &(struct table_committed){ 0 });
	while (r == 0 && n > 0) {
		const size_t k = slice_measure(due, n, limits);

		r = rows_write(writer, due, k, limits->halves);
		due += k;
		n -= k;
	}
	return r;
}

/* Pass over the rows as long as that helps. */
static int passes(struct writer *writer, struct rewind_row **due, const struct limits *limits)
{
	uint64_t n_before;
	int r;

	do {
		n_before = writer->n_settled;
		r = pass(writer, due, limits);
	} while (r == 0 && writer->n_settled > n_before);
	return r;
}

int rewind_write(struct rewind *rewind)
{
	struct rewind_row **due = rewind_take(rewind, rewind->n_rows * sizeof *due);
	struct writer writer = { .rewind = rewind };
	int r;

	writer.refs = rewind_take(rewind, rewind->n_tables * sizeof *writer.refs);
	for (size_t i = 0; i < rewind->n_tables; i++)
		writer.refs[i] = rewind->tables[i].ref;
	r = passes(&writer, due, &small) ?: passes(&writer, due, &large);
	writer.attempt++;
	for (size_t i = 0; r == 0 && i < rewind->n_rows; i++)
		if (rewind->rows[i]->state == REWIND_DUE &&
		    !is_ready(&writer, rewind->rows[i]))
			rewind->rows[i]->state = REWIND_ORPHANED;
	return r;
}
