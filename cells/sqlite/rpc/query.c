#include "query.h"

#include "../file/rows.h"
#include "../file/session.h"
#include "../sql/shadow.h"
#include "../sqlite.h"
#include "places.h"
#include "triggers.h"

#include <cell/internal/array.h>
#include <cell/internal/clock.h>
#include <cell/internal/driver/by_key.h>
#include <cell/internal/error_mark.h>
#include <cell/internal/table/specialize.h>
#include <cell/internal/table/sql_value.h>
#include <cell/internal/table/write_flags.h>
#include <inttypes.h>
#include <math.h>
#include <sodium.h>
#include <stdio.h>

#define TABLES_MAX     64
#define ITEM_BYTES     (64u << 10)
#define HELD_BYTES_MAX (64u << 20)

/* Encoded rows on their way to the caller. */
struct query_batch {
	struct cell_arena arena;
	struct cell_bytes *rows;
	size_t n, bytes;
	bool has_bad_row;
};

struct run {
	crypto_generichash_state digest;
	const struct query_tables *tables;
	const struct query_request *in;
	struct query_batch *batch; /* NULL: the rows are not kept */
	size_t batch_bytes;        /* a batch ends when it has so many */
	struct db_statement statement;
	struct schema columns;
	uint64_t n_rows;
	bool is_done;
};

/* ---- on the worker ---- */

static int check_parameter(struct db *db, const char *text, const char *name,
			   const struct value *value)
{
	const bool is_large = value->kind == VALUE_UINT && value->natural > INT64_MAX;
	const bool is_nan = value->kind == VALUE_REAL && isnan(value->real);
	const struct sql_token *tokens;

	if (!is_large && !is_nan)
		return 0;
	tokens = sql_tokens(text, db->env.arena);
	if (!tokens)
		return db_no_memory(db);
	if (shadow_computes(tokens))
		return cell_fail(db->env.err, CELL_OUT_OF_RANGE, SHADOW_REFUSAL, name);
	return 0;
}

static int parameters_bind(struct db_statement *statement, const struct query_request *in)
{
	const struct driver_env *env = &statement->db->env;
	const struct query_value now = db_int((int64_t)clock_us(CLOCK_REALTIME));
	struct value *values =
		cell_arena_calloc(env->arena, in->n_parameter_types + 1, sizeof *values);
	struct schema schema;
	int r;

	if (!values)
		return db_no_memory(statement->db);
	r = sql_value_schema(&schema, "parameter", in->parameter_types, in->n_parameter_types,
			     env->arena, env->err)
		    ?: row_decode(&schema, in->parameters, in->n_parameters, values,
				  env->arena, env->err);
	for (size_t i = 0; !r && i < in->n_parameter_types; i++) {
		char name[16];

		(void)snprintf(name, sizeof name, "$%u", in->parameter_types[i].number);
		r = check_parameter(statement->db, in->text, name, &values[i])
			    ?: rows_parameter(statement,
					      sqlite3_bind_parameter_index(statement->handle,
									   name),
					      &in->parameter_types[i], &values[i]);
	}
	return r
		       ?: db_bind(statement,
				  sqlite3_bind_parameter_index(statement->handle, SHADOW_NOW),
				  &now);
}

/* "main.TABLE" would read past the shadow of that table. */
static int names_check(struct db *db, const char *text, const struct query_tables *tables)
{
	const struct sql_token *at;

	if (!strcasestr(text, "main"))
		return 0;
	at = sql_tokens(text, db->env.arena);
	if (!at)
		return db_no_memory(db);
	for (; at->kind != SQL_END; at++) {
		if (strcasecmp(at->text, "main") != 0 || !sql_token_is(at + 1, ".") ||
		    at[2].kind == SQL_END)
			continue;
		for (size_t i = 0; i < tables->n; i++)
			if (strcasecmp(at[2].text, ROWS_TABLE(tables->views[i])) == 0)
				return cell_fail(db->env.err, CELL_PERMISSION_DENIED,
						 "name the table '%s' without 'main.'",
						 at[2].text);
	}
	return 0;
}

static int run_begin(struct db *db, struct run *run)
{
	struct query_request in = *run->in;
	sqlite3_stmt *handle;
	int r = sql_specialize_request(&in, SQL_SYNTAX_SQLITE, db->env.arena, db->env.err);

	if (!r)
		r = names_check(db, in.text, run->tables);
	if (!r)
		r = places_check(db, run->in->text, run->tables);
	if (!r)
		r = db_prepare(db,
			       shadow_tables(in.text, run->tables->views, run->tables->n,
					     db->env.arena),
			       &run->statement);
	if (r)
		return r;
	handle = run->statement.handle;
	/* VACUUM and a few others ask no authorizer. */
	if (!sqlite3_stmt_readonly(handle) || sqlite3_stmt_isexplain(handle) ||
	    !sqlite3_column_count(handle))
		return cell_fail(db->env.err, CELL_PERMISSION_DENIED,
				 "a query is one SELECT");
	if ((size_t)sqlite3_column_count(handle) != in.n_column_types)
		return cell_fail(db->env.err, CELL_FAILED_PRECONDITION,
				 "the statement gives %d columns, not %zu",
				 sqlite3_column_count(handle), in.n_column_types);
	(void)crypto_generichash_init(&run->digest, NULL, 0, DRIVER_MARK_SIZE);
	return sql_value_schema(&run->columns, "column", in.column_types, in.n_column_types,
				db->env.arena, db->env.err)
		       ?: parameters_bind(&run->statement, &in);
}

static int batch_add(struct db *db, struct query_batch *batch, const uint8_t *bytes,
		     size_t len)
{
	const uint8_t *copy = arena_copy(&batch->arena, bytes, len);
	struct cell_bytes *row = array_push(&batch->arena, batch->rows, batch->n);

	if (!copy || !row)
		return db_no_memory(db);
	*row = (struct cell_bytes){ .at = copy, .len = len };
	batch->bytes += len + sizeof *row;
	return 0;
}

/* Tell each NULL list from an empty one. Returns the new END of the row. */
static uint8_t *null_lists_put(const struct run *run, uint8_t *end)
{
	for (size_t i = 0; i < run->in->n_column_types; i++) {
		const struct table_column *column = &run->in->column_types[i];
		const int at = (int)column->number - 1;

		if (column_is_optional_list(column))
			end = write_flag_encode(end, WRITE_FLAG_NULL_LIST, 0);
		else if (column->repeated &&
			 sqlite3_column_type(run->statement.handle, at) == SQLITE_NULL)
			end = write_flag_encode(end, WRITE_FLAG_NULL_LIST, column->number);
	}
	return end;
}

static int row_take(struct db *db, struct run *run)
{
	const struct query_request *in = run->in;
	struct value *values =
		cell_arena_calloc(db->env.arena, in->n_column_types, sizeof *values);
	uint8_t *bytes;
	size_t len;

	if (!values)
		return db_no_memory(db);
	if (in->limit && run->n_rows++ == in->limit)
		return cell_fail(db->env.err, CELL_FAILED_PRECONDITION,
				 "the statement gives more than %" PRIu64 " row%s", in->limit,
				 in->limit == 1 ? "" : "s");
	for (size_t i = 0; i < in->n_column_types; i++) {
		struct table_column column = in->column_types[i];
		const int at = (int)column.number - 1;
		int r;

		column.name = sqlite3_column_name(run->statement.handle, at) ?: "";
		r = rows_value(db, sqlite3_column_value(run->statement.handle, at), &column,
			       &values[i]);
		if (r)
			return r;
	}
	bytes = cell_arena_alloc(db->env.arena,
				 row_bound(&run->columns, values) +
					 in->n_column_types * WRITE_FLAG_BYTES_MAX);
	if (!bytes)
		return db_no_memory(db);
	len = (size_t)(null_lists_put(run, row_encode(&run->columns, values, bytes)) - bytes);
	if (in->joined) {
		(void)crypto_generichash_update(&run->digest, (const uint8_t *)&len,
						sizeof len);
		(void)crypto_generichash_update(&run->digest, bytes, len);
	}
	return run->batch ? batch_add(db, run->batch, bytes, len) : 0;
}

static int batch_fill(struct db *db, void *userdata)
{
	struct run *run = userdata;
	int r = sandbox_enter(db, run->tables);

	if (run->batch) {
		cell_arena_reset(&run->batch->arena);
		run->batch->n = run->batch->bytes = 0;
	}
	if (!r && !run->statement.handle)
		r = run_begin(db, run);
	while (!r && !run->is_done && (!run->batch || run->batch->bytes < run->batch_bytes)) {
		const struct cell_arena_mark mark = cell_arena_mark(db->env.arena);

		r = db_step(&run->statement);
		run->is_done = r == 0;
		if (r == DB_ROW)
			r = row_take(db, run);
		if (run->batch)
			run->batch->has_bad_row =
				r == CELL_FAILED_PRECONDITION || r == CELL_OUT_OF_RANGE;
		cell_arena_rewind(db->env.arena, mark);
	}
	sandbox_leave(db);
	return r;
}

int query_hold(struct db *db, const struct query_tables *tables, struct query_held *held)
{
	struct run run = { .tables = tables,
			   .in = held->in,
			   .batch = held->rows,
			   .batch_bytes = HELD_BYTES_MAX };
	int r = triggers_check_returning(db, held->in->text, tables) ?: batch_fill(db, &run);

	db_finish(&run.statement);
	if (r)
		return r;
	if (!run.is_done)
		return cell_fail(db->env.err, CELL_RESOURCE_EXHAUSTED,
				 "in a transaction, a query may give at most %u MiB",
				 HELD_BYTES_MAX >> 20);
	(void)crypto_generichash_final(&run.digest, held->mark, DRIVER_MARK_SIZE);
	return 0;
}

static int check_one_store(const struct query_tables *tables, struct cell_error *err)
{
	for (size_t i = 1; i < tables->n; i++)
		if (rows_store(tables->views[i]) != rows_store(tables->views[0]))
			return cell_fail(err, CELL_FAILED_PRECONDITION,
					 "a query cannot read both the stores '%s' and '%s'",
					 tables->views[0]->store, tables->views[i]->store);
	return 0;
}

static bool is_named(const struct table_commit_request *joined,
		     const struct table_table_ref *ref)
{
	for (size_t i = 0; joined && i < joined->n_tables; i++)
		if (joined->tables[i].version == ref->version)
			return true;
	return false;
}

int query_tables_of_commit(struct query_tables *ret, const struct query_request *in,
			   const struct driver_commit *commit)
{
	*ret = (struct query_tables){ 0 };
	/* The tables of a transaction keep their numbers. */
	for (size_t i = 0; i < in->n_tables && i < commit->in->n_tables; i++) {
		if (!is_named(in->joined, &in->tables[i]))
			continue;
		if (!array_push(commit->env.arena, ret->views, ret->n))
			return no_memory(commit->env.err, "a query");
		ret->views[ret->n - 1] = commit->known[i];
	}
	if (!ret->n)
		return cell_fail(commit->env.err, CELL_INVALID_ARGUMENT,
				 "the query names no table of its transaction");
	return check_one_store(ret, commit->env.err);
}

/* ---- on the loop ---- */

struct answering {
	struct driver_session session;
	struct query_tables tables;
	struct query_held held;
	struct query_item_sink *out;
};

static int stream(struct answering *a, struct store *store)
{
	cell_cleanup(lease_give) struct lease lease = { 0 };
	struct query_batch *batch = a->held.rows;
	struct run run = { .tables = &a->tables,
			   .in = a->held.in,
			   .batch = batch,
			   .batch_bytes = ITEM_BYTES };
	int r = lease_take(&lease, &a->session, store);

	while (!r && !run.is_done) {
		r = lease_run(&lease, batch_fill, &run);
		if (!r)
			r = query_item_send(a->out,
					    &(struct query_item){ .rows = batch->rows,
								  .n_rows = batch->n,
								  .done = run.is_done });
	}
	db_finish(&run.statement);
	return r;
}

static int hold(struct db *db, void *userdata)
{
	struct answering *a = userdata;

	return query_hold(db, &a->tables, &a->held);
}

static int tables_find(struct answering *a)
{
	const struct query_request *in = a->held.in;
	const struct table_table_ref *refs = in->joined ? in->joined->tables : in->tables;
	const size_t n = in->joined ? in->joined->n_tables : in->n_tables;

	if (n > TABLES_MAX)
		return cell_refuse(a->session.call, CELL_INVALID_ARGUMENT,
				   "a query of %zu tables, limit %d", n, TABLES_MAX);
	for (; a->tables.n < n; a->tables.n++) {
		int r = driver_view_find(&a->session, &refs[a->tables.n],
					 &a->tables.views[a->tables.n]);

		if (r)
			return r;
	}
	return check_one_store(&a->tables, cell_error_slot(a->session.call));
}

static int answer(struct answering *a)
{
	const struct query_request *in = a->held.in;
	const struct table_commit_request writes = driver_query_writes(in);
	struct driver_commit trial = { .in = &writes, .own = &a->held, .is_trial = true };
	struct driver_session *s = &a->session;
	int r;

	if (!a->tables.n)
		return stream(a, &stores_of(s->driver)->empty);
	if (!in->joined)
		return stream(a, rows_store(a->tables.views[0]));
	if (writes.n_writes)
		r = driver_commit_run(s->call, s->driver, &trial,
				      &(struct table_committed){ 0 });
	else
		r = session_run(s, rows_store(a->tables.views[0]), hold, a);
	return r
		       ?: driver_query_send(a->out, a->held.mark, a->held.rows->rows,
					    a->held.rows->n);
}

static int select_run(struct cell_call *call, void *self, const struct query_request *in,
		      struct query_item_sink *out)
{
	struct driver_view *views[TABLES_MAX];
	struct query_batch batch = { 0 };
	struct answering a = {
		.session = { .call = call, .driver = self },
		.tables.views = views,
		.held = { .in = in, .rows = &batch },
		.out = out,
	};
	int r = driver_open(&a.session) ?: tables_find(&a) ?: answer(&a);

	while (a.tables.n)
		driver_view_unref(views[--a.tables.n]);
	driver_close(&a.session);
	cell_arena_deinit(&batch.arena);
	/* A result that does not fit its struct is not the fault of a visitor. */
	if (batch.has_bad_row)
		return error_blame_server(call, r);
	return r;
}

static int read_run(struct cell_call *call, void *driver, const struct query_request *in,
		    struct driver_found *found)
{
	const struct table_commit_request writes = driver_query_writes(in);
	struct query_held held = { .in = in, .found = found };
	struct driver_commit trial = { .in = &writes, .own = &held, .is_trial = true };

	return driver_commit_run(call, driver, &trial, &(struct table_committed){ 0 });
}

static const char traits_sql[] =
	"SELECT EXISTS (WITH RECURSIVE below (name) AS (SELECT ?1 UNION SELECT c.name "
	"FROM below, sqlite_schema c, pragma_foreign_key_list(c.name) f WHERE c.type = 'table' "
	"AND f.\"table\" = below.name COLLATE NOCASE "
	"AND f.on_delete NOT IN ('NO ACTION', 'RESTRICT')) SELECT 1 FROM sqlite_schema "
	"WHERE type = 'trigger' AND tbl_name COLLATE NOCASE IN below), "
	"EXISTS (SELECT 1 FROM sqlite_schema WHERE type = 'table' AND name = ?1 COLLATE NOCASE "
	"AND sql LIKE '%COLLATE%'), "
	"coalesce(max(k.on_update NOT IN ('NO ACTION', 'RESTRICT') AND k.\"to\" NOT IN "
	"(SELECT name FROM pragma_table_info(?1) WHERE pk)), 0), "
	"coalesce(max(k.on_delete NOT IN ('NO ACTION', 'RESTRICT')), 0), "
	"EXISTS (SELECT 1 FROM pragma_foreign_key_list(?1) "
	"WHERE on_delete NOT IN ('NO ACTION', 'RESTRICT')), "
	"EXISTS (SELECT 1 FROM sqlite_schema WHERE type = 'trigger') "
	"FROM sqlite_schema t, pragma_foreign_key_list(t.name) k "
	"WHERE t.type = 'table' AND k.\"table\" = ?1 COLLATE NOCASE";

/* ROW is the answer to traits_sql. */
static void traits_take(const struct driver_view *view, const struct query_value *row,
			struct query_traits *traits)
{
	/* The triggers that a cascade fires count as the parent's. */
	traits->changes_rows = row[0].integer;
	traits->compares_loosely = row[1].integer;
	traits->changes_others = traits->changes_rows || row[2].integer;
	/* Cell itself follows the references of an adopted table that the file lacks. */
	traits->cascades = row[3].integer || !view->is_external;
	traits->changes_others |= !view->is_external && row[5].integer;
	traits->follows |= row[4].integer != 0;
}

/* A restore into the file raises its schema version. Another file is loaded anew. */
static int generation_read(struct driver_session *s, struct store *store, uint64_t *ret)
{
	struct db_result found;
	const int r = session_select(s, store, "PRAGMA schema_version", DB_NO_ARGS, &found);

	if (!r)
		*ret = store->loaded_us + (uint64_t)found.rows[0][0].integer;
	return r;
}

static int traits_read(struct driver_session *s, const struct driver_view *view,
		       struct query_traits *traits)
{
	struct db_result found;
	int r = triggers_read_traits(s, view, traits);

	if (r)
		return r;
	if (!view->is_adopted)
		return generation_read(s, rows_store(view), &traits->generation);
	r = session_select(s, rows_store(view), traits_sql,
			   DB_ARGS(db_text(ROWS_TABLE(view))), &found);
	if (!r)
		traits_take(view, found.rows[0], traits);
	return r;
}

int query_traits_check(struct db *db, const struct driver_view *view,
		       const struct driver_range *note)
{
	struct query_traits traits = { 0 };
	struct db_result found;
	const int r = db_run(db, traits_sql, DB_ARGS(db_text(ROWS_TABLE(view))), &found);

	if (r)
		return r;
	traits_take(view, found.rows[0], &traits);
	return driver_traits_check(note, view, &traits, db->env.err);
}

static int on_run(struct cell_call *call, void *self, const struct query_request *in,
		  struct query_item_sink *out)
{
	int r;

	if (in->asks_traits)
		return driver_traits_send(call, self, in->asks_traits, traits_read, out);
	if (driver_trial_is_read(in))
		return driver_trial_answer(call, self, in, read_run, out);
	r = by_key_run(call, self, SQL_SYNTAX_SQLITE, in, out);
	return r == BY_KEY_OTHER ? select_run(call, self, in, out) : r;
}

const struct query_queries_handlers sqlite_queries = { .run = on_run };
