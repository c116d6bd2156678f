/*
 * Queries.Run. A worker fills one item, and the handler sends it. So a caller that reads
 * slowly holds no thread, and a small result costs two wake-ups.
 */
#include "query.h"
#include "statement.h"

#include "../request.h"

#include <cell/internal/error_mark.h>
#include <cell/defaults.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/specialize.h>
#include <cell/internal/table/sql_value.h>
#include <stdlib.h>

#define ITEM_BYTES     (64u << 10)
#define ROW_BYTES_MAX  (16u << 20)
#define CACHED_MAX     128
#define CACHED_BYTES   (256u << 10) /* of one statement */

struct run {
	const struct query_request *in;
	struct source *const *sources;
	struct statement *statement;
	struct schema parameters, columns;
	struct value *values; /* room for either */
	char date[CELL_DATE_TEXT_SIZE]; /* the parameter that is being bound */
	bool has_begun;
	bool blames_server; /* the parameters were good, so an error is not the request's */
	uint64_t n_rows;
	struct cell_arena arena; /* of the item */
	struct query_item item;
	struct cell_bytes *item_rows;
	struct query_value *item_values;
	size_t item_bytes;
};

/* ---- the cache ---- */

struct queries *queries_of(struct context *context)
{
	if (!context->queries && (context->queries = calloc(1, sizeof *context->queries))) {
		list_init(&context->queries->cache);
		context->queries->workers.timeout_ms = CELL_CALL_TIMEOUT_MS;
	}
	return context->queries;
}

/* A migration gives a table another version, and so its statements are prepared again. */
static bool is_for(const struct statement *statement, const struct run *run)
{
	if (statement->n_tables != run->in->n_tables ||
	    strcmp(statement->text, run->in->text) != 0)
		return false;
	for (size_t i = 0; i < statement->n_tables; i++)
		if (statement->tables[i].declared_version !=
			    run->sources[i]->declared->version ||
		    statement->tables[i].live_version !=
			    run->sources[i]->table->schema->version ||
		    statement->tables[i].n_indexes != run->sources[i]->n_indexes)
			return false;
	return true;
}

static struct statement *cache_take(struct queries *queries, const struct run *run)
{
	for (struct list *at = queries->cache.prev; at != &queries->cache; at = at->prev) {
		struct statement *statement = list_entry(at, struct statement, link);

		if (!is_for(statement, run))
			continue;
		list_unlink(at);
		queries->n_cached--;
		for (size_t i = 0; i < statement->n_tables; i++)
			statement->tables[i].source = run->sources[i];
		return statement;
	}
	return NULL;
}

static void cache_trim(struct queries *queries, size_t n)
{
	for (; queries->n_cached > n; queries->n_cached--) {
		struct list *oldest = queries->cache.next;

		list_unlink(oldest);
		statement_free(list_entry(oldest, struct statement, link));
	}
}

void query_close(struct context *context)
{
	if (!context->queries)
		return;
	workers_stop(&context->queries->workers);
	cache_trim(context->queries, 0);
	free(cell_steal(&context->queries));
}

/* ---- parameters ---- */

/* Decimals and dates become text. */
static int parameter_spell(struct run *run, const struct table_column *declaration,
			   struct value *value, struct cell_error *err)
{
	const struct column_ref *compared = &run->statement->encoded[declaration->number - 1];

	if (compared->table && compared->table->columns[compared->column].kind == VALUE_DECIMAL &&
	    value->kind != VALUE_NULL && value->kind != VALUE_DECIMAL)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "$%u stands for a decimal: pass a cell_decimal",
				 declaration->number);
	if (sql_value_spell(value, declaration, run->date) < 0)
		return cell_fail(err, CELL_OUT_OF_RANGE,
				 "$%u is not a date within the years 1 to 9999",
				 declaration->number);
	return 0;
}

static int parameter_bind(struct run *run, const struct table_column *declaration,
			  struct value *value, struct cell_error *err)
{
	sqlite3_stmt *stmt = run->statement->stmt;
	int slot = run->statement->slots[declaration->number - 1], code = SQLITE_OK;

	if (parameter_spell(run, declaration, value, err) < 0)
		return err->code;
	if (!sql_can_hold(value))
		return cell_fail(err, CELL_OUT_OF_RANGE, "$%u is %s, which SQL cannot hold",
				 declaration->number,
				 value->kind == VALUE_UINT ? "above 2^63 - 1" : "a NaN");
	if (late_check_parameter(run->statement, declaration, value, err) < 0)
		return err->code;
	if (!slot)
		return 0;
	switch (value->kind) {
	case VALUE_NULL: break;
	case VALUE_BOOL: code = sqlite3_bind_int64(stmt, slot, value->boolean); break;
	case VALUE_INT:
	case VALUE_UINT: code = sqlite3_bind_int64(stmt, slot, value->integer); break;
	case VALUE_REAL: code = sqlite3_bind_double(stmt, slot, value->real); break;
	case VALUE_TEXT:
		code = sqlite3_bind_text(stmt, slot, (const char *)value->bytes,
					 (int)value->len,
					 column_is_exact(declaration) ? SQLITE_TRANSIENT : NULL);
		break;
	default: code = sqlite3_bind_blob(stmt, slot, value->bytes, (int)value->len, NULL);
	}
	if (code)
		return statement_fail(run->statement, code, err);
	return 0;
}

static int begin(struct run *run, struct cell_error *err)
{
	const struct query_request *in = run->in;
	int32_t offset;
	size_t n;
	int r = 0;

	if (!run->statement)
		r = statement_new(&run->statement, in->text, run->sources, in->n_tables,
				  &offset, err);
	if (r < 0)
		return r;
	n = (size_t)sqlite3_column_count(run->statement->stmt);
	if (run->statement->n_parameters != in->n_parameter_types)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the statement has %u parameters, not %zu",
				 run->statement->n_parameters, in->n_parameter_types);
	if (in->n_column_types && in->n_column_types != n)
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "the statement gives %zu columns, not %zu: build it again",
				 n, in->n_column_types);
	r = row_decode(&run->parameters, in->parameters, in->n_parameters, run->values,
		       &run->arena, err);
	for (size_t i = 0; r == 0 && i < in->n_parameter_types; i++)
		r = parameter_bind(run, &in->parameter_types[i], &run->values[i], err);
	if (r < 0 || in->n_column_types)
		return r;
	run->item.n_columns = n;
	run->item.columns = statement_results(run->statement, &run->arena);
	if (!run->item.columns)
		return no_memory(err, "a query");
	return 0;
}

/* ---- rows ---- */

/* Column I of the current row. Its bytes are good until the next step. False: no memory. */
static bool result_read(const struct statement *statement, int i, struct query_value *ret)
{
	sqlite3_value *in = sqlite3_column_value(statement->stmt, i);
	int type = sqlite3_value_type(in);
	const struct value *deferred;

	*ret = (struct query_value){ .kind = (enum query_value_kind)type };
	switch (type) {
	case SQLITE_NULL: ret->kind = QUERY_VALUE_KIND_NONE; return true;
	case SQLITE_FLOAT: ret->real = sqlite3_value_double(in); return true;
	case SQLITE_INTEGER:
		ret->integer = sqlite3_value_int64(in);
		deferred = deferred_get(&statement->deferred, i, ret->integer);
		if (deferred)
			*ret = (struct query_value){ .kind = deferred->kind == VALUE_TEXT
								     ? QUERY_VALUE_KIND_TEXT
								     : QUERY_VALUE_KIND_BLOB,
						     .n_bytes = deferred->len,
						     .bytes = deferred->bytes };
		return true;
	default:
		ret->n_bytes = (size_t)sqlite3_value_bytes(in);
		ret->bytes = ret->n_bytes ? sqlite3_value_blob(in) : "";
		return ret->bytes;
	}
}

static int row_add(struct run *run, struct cell_error *err)
{
	struct cell_bytes *row = array_push(&run->arena, run->item_rows, run->item.n_rows);
	sqlite3_stmt *stmt = run->statement->stmt;
	uint8_t *bytes;

	for (size_t i = 0; i < run->columns.n_columns; i++) {
		const struct table_column *declaration = &run->in->column_types[i];
		struct query_value in;
		int r;

		if (!result_read(run->statement, (int)declaration->number - 1, &in))
			return statement_fail(run->statement, SQLITE_NOMEM, err);
		r = sql_value_take(&run->values[i], &in, declaration, &run->arena);
		if (r < 0)
			return cell_fail(err, r, "column '%s' is %s, which does not fit %s",
					 sqlite3_column_name(stmt,
							     (int)declaration->number - 1),
					 sql_value_kind_name(in.kind),
					 schema_type_print(declaration, &run->arena));
	}
	bytes = row ? cell_arena_alloc(&run->arena, row_bound(&run->columns, run->values))
		    : NULL;
	if (!bytes)
		return -ENOMEM;
	row->at = bytes;
	row->len = (size_t)(row_encode(&run->columns, run->values, bytes) - bytes);
	run->item_bytes += row->len + sizeof *row;
	return 0;
}

/* For a caller that names no types. */
static int values_add(struct run *run)
{
	for (int i = 0; i < sqlite3_column_count(run->statement->stmt); i++) {
		struct query_value *value =
			array_push(&run->arena, run->item_values, run->item.n_values);

		if (!value || !result_read(run->statement, i, value))
			return -ENOMEM;
		if (value->n_bytes) {
			value->bytes =
				array_copy(&run->arena, value->bytes, value->n_bytes, 0, 1);
			if (!value->bytes)
				return -ENOMEM;
		}
		run->item_bytes += value->n_bytes + sizeof *value;
	}
	return 0;
}

static int step(struct run *run, struct cell_error *err)
{
	int r, code = sqlite3_step(run->statement->stmt);

	run->item.done = code == SQLITE_DONE;
	/* A LIMIT that is no number comes from a parameter. */
	run->blames_server = code != SQLITE_MISMATCH;
	if (code != SQLITE_ROW && !run->item.done)
		return statement_fail(run->statement, code, err);
	if (code != SQLITE_ROW)
		return 0;
	if (run->in->limit && run->n_rows++ == run->in->limit)
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "the statement gives more than %llu row%s",
				 (unsigned long long)run->in->limit,
				 run->in->limit == 1 ? "" : "s");
	if (run->columns.n_columns)
		r = row_add(run, err);
	else
		r = values_add(run);
	if (r == -ENOMEM)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "a row of the result is too large: the limit is %u MiB",
				 ROW_BYTES_MAX >> 20);
	return r;
}

/* On a worker. */
static int item_fill(void *userdata, struct cell_error *err)
{
	struct run *run = userdata;
	int r = 0;

	budget_in_use = run->statement ? &run->statement->budget : NULL;
	if (!run->has_begun)
		r = begin(run, err);
	run->has_begun = true;
	while (r == 0 && !run->item.done && run->item_bytes < ITEM_BYTES)
		r = step(run, err);
	run->item.rows = run->item_rows;
	run->item.values = run->item_values;
	if (run->item.done)
		run->item.rows_read = run->statement->rows_read;
	if (r < 0 || run->item.done)
		statement_reset(run->statement);
	budget_in_use = NULL;
	return r;
}

int query_run(struct context *context, struct cell_call *call, const struct request *request,
	      struct source *const *sources)
{
	struct query_request specialized = *(const struct query_request *)request->in;
	const struct query_request *in = &specialized;
	struct queries *queries = queries_of(context);
	struct run run = { .in = in, .sources = sources };
	int r = sql_specialize_request(&specialized, SQL_SYNTAX_SQLITE, cell_arena(call),
				       cell_error_slot(call));

	if (r == 0)
		r = sql_value_schema(&run.parameters, "parameter", in->parameter_types,
				     in->n_parameter_types, cell_arena(call),
				     cell_error_slot(call));
	if (r == 0)
		r = sql_value_schema(&run.columns, "column", in->column_types,
				     in->n_column_types, cell_arena(call),
				     cell_error_slot(call));
	if (r < 0)
		return r;
	run.values = cell_arena_calloc(cell_arena(call),
				       in->n_parameter_types + in->n_column_types + 1,
				       sizeof *run.values);
	if (!queries || !run.values)
		return no_memory(cell_error_slot(call), "a query");
	/* Else each query that waits would need a statement of its own. */
	r = workers_await(&queries->workers, call);
	if (r < 0)
		return r;
	run.statement = cache_take(queries, &run);
	cell_arena_init(&run.arena, ROW_BYTES_MAX + 4 * ITEM_BYTES);
	while (r == 0 && !run.item.done) {
		cell_arena_reset(&run.arena);
		run.item = (struct query_item){ 0 };
		run.item_bytes = 0;
		r = workers_run(&queries->workers, call, item_fill, &run);
		if (r == 0)
			r = request->sink->send(request->sink, &run.item);
	}
	cell_arena_deinit(&run.arena);
	if (r < 0 || run.statement->budget.bytes > CACHED_BYTES) {
		statement_free(run.statement);
		if (run.blames_server && r != CELL_ABORTED)
			return error_blame_server(call, r);
		return r;
	}
	list_append(&queries->cache, &run.statement->link);
	queries->n_cached++;
	cache_trim(queries, CACHED_MAX);
	return 0;
}
