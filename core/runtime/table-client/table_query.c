#include "table_column.h"
#include "table_fence.h"
#include "table_warn.h"
#include "tables.h"
#include "txn_query.h"

#include <cell/nested.h>
#include <cell/internal/error_mark.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/table/write_flags.h>
#include <cell/stream.h>
#include <errno.h>
#include <query.cell.h>
#include <string.h>

/* The rows that a statement gives, one after the other. */
struct query {
	struct cursor cursor;
	const struct cell_query *told;
	const struct cell_statement *statement; /* NULL: it stands alone */
	struct query_request request;           /* of a statement */
	const struct table_updating *updating;  /* or NULL */
	bool may_provision;                     /* and ask again: no item has come */
	bool owes_reads; /* it has given rows, and the transaction lacks its reads */
	bool has_optional_lists;
	struct cell_stream *stream;
	struct table_query_rows item; /* the last one that came */
	size_t at;
	void *row;
	struct cell_arena arena;     /* the request */
	struct cell_arena row_arena; /* the row */
};

static enum table_column_type type_of(const struct cell_column *column)
{
	static const uint8_t types[] = {
		[CELL_COLUMN_BOOL] = TABLE_COLUMN_TYPE_BOOL,
		[CELL_COLUMN_INT32] = TABLE_COLUMN_TYPE_INT32,
		[CELL_COLUMN_UINT32] = TABLE_COLUMN_TYPE_UINT32,
		[CELL_COLUMN_INT64] = TABLE_COLUMN_TYPE_INT64,
		[CELL_COLUMN_UINT64] = TABLE_COLUMN_TYPE_UINT64,
		[CELL_COLUMN_FLOAT] = TABLE_COLUMN_TYPE_FLOAT,
		[CELL_COLUMN_DOUBLE] = TABLE_COLUMN_TYPE_DOUBLE,
		[CELL_COLUMN_ENUM] = TABLE_COLUMN_TYPE_ENUM,
		[CELL_COLUMN_TEXT] = TABLE_COLUMN_TYPE_TEXT,
		[CELL_COLUMN_CHARS] = TABLE_COLUMN_TYPE_TEXT,
		[CELL_COLUMN_BYTES] = TABLE_COLUMN_TYPE_BYTES,
		[CELL_COLUMN_BLOCK] = TABLE_COLUMN_TYPE_BYTES,
		[CELL_COLUMN_MESSAGE] = TABLE_COLUMN_TYPE_MESSAGE,
		[CELL_COLUMN_NESTED] = TABLE_COLUMN_TYPE_TEXT,
	};

	if (column->flags & CELL_COLUMN_TIME)
		return TABLE_COLUMN_TYPE_TIME;
	if (column_is_decimal(column))
		return TABLE_COLUMN_TYPE_DECIMAL;
	if (column_is_date(column))
		return TABLE_COLUMN_TYPE_DATE;
	return (enum table_column_type)types[column->kind];
}

/* What is said of columns: number, name and type. */
static const struct table_column *types_make(const struct cell_column *columns, size_t n,
					     struct cell_arena *arena)
{
	struct table_column *types = cell_arena_calloc(arena, n, sizeof *types);

	for (size_t i = 0; types && i < n; i++)
		types[i] = (struct table_column){
			.number = columns[i].number,
			.name = columns[i].name,
			.type = type_of(&columns[i]),
			.nullable = columns[i].has_offset != UINT32_MAX ||
				    columns[i].kind == CELL_COLUMN_NESTED,
			.repeated = columns[i].flags & CELL_COLUMN_REPEATED,
			.fixed = column_is_list_with_has(&columns[i]),
			.fallback = "",
			.computed = "",
			.native = "",
			.renamed_from = "",
		};
	return types;
}

static struct table_row_type parameters_type(const struct cell_query *told)
{
	return (struct table_row_type){ "parameter", told->parameters, told->n_parameters,
					0 };
}

static int request_make(struct query *query, const void *parameters, uint64_t limit,
			struct table_query_request *ret)
{
	const struct cell_query *told = query->told;
	struct cell_call *call = &query->cursor.call;
	struct table_row_type type = parameters_type(told);
	size_t bound = table_row_bound(&type, parameters);
	uint8_t *bytes = bound == SIZE_MAX ? NULL : cell_arena_alloc(&query->arena, bound);

	*ret = (struct table_query_request){
		.text = told->text,
		.n_parameter_types = told->n_parameters,
		.parameter_types =
			types_make(told->parameters, told->n_parameters, &query->arena),
		.n_column_types = told->n_columns,
		.column_types = types_make(told->columns, told->n_columns, &query->arena),
		.limit = limit,
	};
	query->row = cell_arena_calloc(&query->arena, 1, told->row_size);
	if (bound == SIZE_MAX)
		return call_refuse(call, CELL_INVALID_ARGUMENT,
				   "parameters of a query that cannot be encoded");
	if (!bytes || !ret->parameter_types || !ret->column_types || !query->row)
		return call_refuse(call, -ENOMEM, "a query");
	for (size_t i = 0; i < told->n_columns; i++)
		query->has_optional_lists |= column_is_list_with_has(&told->columns[i]);
	ret->parameters = bytes;
	ret->n_parameters = (size_t)(table_row_encode(&type, parameters, bytes) - bytes);
	return 0;
}

/* Only the default engine says which rows a statement has read. */
static bool is_replayed(const struct query *query)
{
	const char *cell = query->told->ref->cell;

	if (!query->statement || !query->cursor.is_of_txn)
		return false;
	return !query->statement->tables ||
	       (strcmp(cell, ENGINE_DEFAULT) != 0 && table_engine_of_cell(cell));
}

static void stream_open(struct query *query)
{
	query->stream = cell_stream_open(&query->cursor.call, query->told->ref,
					 &query_queries_methods[0], &query->request);
}

/* PLAIN is what the query would send if it stood alone. */
static int statement_open(struct query *query, const struct table_query_request *plain)
{
	const struct cell_statement *statement = query->statement;
	struct table_table_ref *tables =
		cell_arena_calloc(&query->arena, statement->n_tables, sizeof *tables);
	int r = 0;

	if (!tables)
		return call_refuse(&query->cursor.call, -ENOMEM, "a query");
	for (size_t i = 0; i < statement->n_tables; i++)
		tables[i] = table_ref_of(statement->tables[i]);
	query->request = (struct query_request){
		.text = plain->text,
		.n_tables = statement->n_tables,
		.tables = tables,
		.n_parameters = plain->n_parameters,
		.parameters = plain->parameters,
		.n_parameter_types = plain->n_parameter_types,
		.parameter_types = plain->parameter_types,
		.n_column_types = plain->n_column_types,
		.column_types = plain->column_types,
		.limit = plain->limit,
		.updated = query->updating ? &query->updating->table : NULL,
	};
	if (is_replayed(query))
		r = table_replay_join(&query->cursor.call, statement, (struct txn_gaps){ 0 },
				      &query->arena, &query->request);
	else if (query->cursor.is_of_txn)
		r = txn_query_writes(&query->cursor.call, statement, &query->arena,
				     &query->request.joined);
	if (r < 0)
		return r;
	query->may_provision = true;
	stream_open(query);
	return 0;
}

/* Take an ITEM of a statement. Returns 1 or an error. */
static int statement_take(struct query *query, const struct query_item *item)
{
	int r = 0;

	query->may_provision = false;
	query->item = (struct table_query_rows){ .n_rows = item->n_rows,
						 .rows = item->rows,
						 .done = item->done };
	if (query->updating && item->n_patch)
		return query->updating->on_patch(query->updating->userdata,
						 (struct cell_bytes){ .at = item->patch,
								      .len = item->n_patch },
						 item->patched_version)
			       ?: 1;
	if (is_replayed(query) && item->n_ranges)
		return table_replay_note(&query->cursor.call, query->told->ref,
					 &query->request, item->ranges)
			       ?: 1;
	if (query->request.joined && !is_replayed(query)) {
		r = txn_query_reads(&query->cursor.call, query->statement, item);
		query->owes_reads = r < 0 || !item->has_reads;
	}
	return r ?: 1;
}

/* 1: there is another item. */
static int item_receive(struct query *query)
{
	const void *item;
	int r;

	if (!query->stream)
		return 0;
	item = cell_stream_recv(query->stream);
	query->at = query->item.n_rows = 0;
	if (item && query->statement)
		return statement_take(query, item);
	if (item) {
		query->item = *(const struct table_query_rows *)item;
		if (query->item.changed)
			table_notice(&query->cursor.call, query->told->ref, NULL, 0, 0);
		return 1;
	}
	r = table_cursor_end_stream(&query->cursor, query->stream);
	query->stream = NULL;
	if (query->may_provision &&
	    provision_is_possible(&query->cursor.call, query->told->ref) &&
	    tables_provisioned(&query->cursor.call, query->told->ref,
			       (struct used_tables){ .all = query->request.tables,
						     .n = query->request.n_tables },
			       &r)) {
		query->may_provision = false;
		stream_open(query);
		return 1;
	}
	if (r < 0 && is_replayed(query))
		return table_replay_explain(&query->cursor.call, query->told->ref,
					    &query->arena, r);
	/* Only a statement writes, and so may break a rule. */
	if (r == CELL_FAILED_PRECONDITION && !query->statement)
		return error_blame_server(&query->cursor.call, r);
	if (r < 0 || query->item.done)
		return r;
	return call_refuse(&query->cursor.call, CELL_INTERNAL,
			   "the end of a query did not come");
}

/* The next row's bytes. 1, or 0 at the end. */
static int bytes_receive(struct query *query, const struct cell_bytes **ret)
{
	while (query->at == query->item.n_rows) {
		int r = item_receive(query);

		if (r <= 0)
			return r;
	}
	*ret = &query->item.rows[query->at++];
	if (query->has_optional_lists && !row_has_flag(**ret, WRITE_FLAG_NULL_LIST, 0))
		return call_refuse(&query->cursor.call, CELL_UNIMPLEMENTED,
				   "the cell %s is too old for a list with has_x: upgrade it",
				   query->told->ref->cell);
	return 1;
}

/* ROW goes into the program's struct. */
static void null_lists_warn(const struct cell_query *told, struct cell_bytes row)
{
	for (size_t i = 0; i < told->n_columns; i++) {
		const struct cell_column *column = &told->columns[i];

		if (column->flags & CELL_COLUMN_REPEATED && !column_is_list_with_has(column) &&
		    row_has_flag(row, WRITE_FLAG_NULL_LIST, column->number))
			table_warn_null_list(told->text, column->number);
	}
}

static void *query_next(struct cursor *cursor, int *err)
{
	struct query *query = cell_container_of(cursor, struct query, cursor);
	struct table_row_type type = { "result", query->told->columns, query->told->n_columns,
				       query->told->row_size };
	const struct cell_bytes *bytes = NULL;
	int r = bytes_receive(query, &bytes);

	if (r <= 0) {
		*err = r;
		return NULL;
	}
	null_lists_warn(query->told, *bytes);
	cell_arena_reset(&query->row_arena);
	*err = table_row_decode(&type, query->row, bytes->at, bytes->len,
				CELL_DECODE_IN_PLACE, &query->row_arena,
				&cursor->call.root->error);
	return *err ? NULL : query->row;
}

static int query_stop(struct cursor *cursor, bool counts)
{
	struct query *query = cell_container_of(cursor, struct query, cursor);
	int r = 0;

	/* The reads come last. Without them the transaction must not commit. */
	while (counts && query->owes_reads && (r = item_receive(query)) > 0)
		;
	if (query->owes_reads)
		call_txn(&cursor->call)->has_lost = true;
	if (query->stream)
		(void)table_cursor_end_stream(cursor, query->stream);
	cell_arena_deinit(&query->arena);
	cell_arena_deinit(&query->row_arena);
	return r < 0 ? r : 0;
}

static struct cell_cursor query_begin_as(struct cell_call *call,
					 const struct cell_query *told,
					 const struct cell_statement *statement,
					 const void *parameters, uint64_t limit,
					 const struct table_updating *updating)
{
	struct cursor *cursor = table_cursor_new(call, sizeof(struct query));
	struct table_query_request request;
	struct query *query;
	int r;

	if (!cursor)
		return table_cursor_failed(call, -ENOMEM);
	query = cell_container_of(cursor, struct query, cursor);
	query->told = told;
	query->statement = statement;
	query->updating = updating;
	cell_arena_init(&query->arena, 0);
	cell_arena_init(&query->row_arena, 0);
	r = request_make(query, parameters, limit, &request);
	if (r == 0 && call_is_fenced(call))
		r = fence_before_query(call, told->ref);
	if (r == 0 && statement)
		r = statement_open(query, &request);
	if (r < 0) {
		cell_arena_deinit(&query->arena);
		return table_cursor_drop(cursor, r);
	}
	cursor->next = query_next;
	cursor->stop = query_stop;
	if (statement)
		return table_cursor_begun(cursor);
	if (cursor->is_of_txn)
		table_warn_outside(told->text);
	cursor->is_of_txn = false;
	query->stream = cell_stream_open(call, told->ref, &table_tables_methods[TABLES_QUERY],
					 &request);
	return table_cursor_begun(cursor);
}

static struct cell_cursor query_begin(struct cell_call *call, const struct cell_query *told,
				      const struct cell_statement *statement,
				      const void *parameters, uint64_t limit)
{
	return query_begin_as(call, told, statement, parameters, limit, NULL);
}

struct cell_cursor table_query_open(struct cell_call *call, const struct cell_query *query,
				    const struct cell_statement *statement,
				    const void *parameters)
{
	return query_begin(call, query, statement, parameters, 0);
}

size_t table_query_ahead(struct cursor *cursor, const struct cell_bytes **ret_rows)
{
	const struct query *query = cell_container_of(cursor, struct query, cursor);

	*ret_rows = query->item.rows + query->at;
	return query->item.n_rows - query->at;
}

int cell_query_run(struct cell_call *call, const struct cell_query *told,
		   const void *parameters, uint64_t *ret_n)
{
	struct cell_cursor cursor = query_begin(call, told, NULL, parameters, 0);
	struct query *query = cursor.state;
	uint64_t changed = 0;
	int r;

	while (cell_cursor_next(&cursor))
		;
	if (query)
		changed = query->item.changed;
	r = cell_cursor_end(&cursor);
	if (r < 0)
		table_notice(call, told->ref, NULL, r, 0);
	if (r == 0 && ret_n)
		*ret_n = changed;
	return r;
}

/* A row that lives in the call: what it points to is copied. */
static int row_take(struct cell_call *call, struct query *query, void *to, bool *ret_is_there)
{
	struct table_row_type type = { "result", query->told->columns, query->told->n_columns,
				       query->told->row_size };
	const struct cell_bytes *bytes = NULL;
	int r = bytes_receive(query, &bytes);

	*ret_is_there = r > 0;
	if (r <= 0)
		return r;
	null_lists_warn(query->told, *bytes);
	return table_row_decode(&type, to, bytes->at, bytes->len, 0, cell_arena(call),
				cell_error_slot(call));
}

/* End CURSOR, which failed with ERR or did not. */
static int end_with(struct cell_call *call, struct cell_cursor *cursor, int err)
{
	struct cell_error error = *cell_error(call);
	int r = cell_cursor_end(cursor);

	if (!err)
		return r;
	*cell_error_slot(call) = error;
	return err;
}

static int take_one(struct cell_call *call, const struct cell_query *told,
		    struct cell_cursor cursor, void *ret_row)
{
	void *row = cell_arena_alloc(cell_arena(call), told->row_size);
	bool is_there = false, is_another = false;
	int r;

	if (!cursor.state)
		return cell_cursor_end(&cursor);
	r = row ? row_take(call, cursor.state, row, &is_there)
		: call_refuse(call, -ENOMEM, "a row of a query");
	if (r == 0 && is_there) {
		void *more = cell_arena_alloc(cell_arena(call), told->row_size);

		r = more ? row_take(call, cursor.state, more, &is_another)
			 : call_refuse(call, -ENOMEM, "a row of a query");
	}
	r = end_with(call, &cursor, r);
	if (r < 0)
		return r;
	if (!is_there)
		return call_refuse(call, CELL_NOT_FOUND, "the query found no row");
	if (is_another) {
		r = call_refuse(call, CELL_FAILED_PRECONDITION,
				"the query found several rows");
		return error_blame_server(call, r);
	}
	memcpy(ret_row, row, told->row_size);
	return 0;
}

int cell_query_one(struct cell_call *call, const struct cell_query *told,
		   const void *parameters, void *ret_row)
{
	return take_one(call, told, query_begin(call, told, NULL, parameters, 1), ret_row);
}

int cell_statement_one(struct cell_call *call, const struct cell_statement *statement,
		       const void *parameters, void *ret_row)
{
	const struct cell_query *told = statement->query;

	return take_one(call, told, query_begin(call, told, statement, parameters, 1),
			ret_row);
}

/* Room for one more row; what was outgrown stays in the arena. */
static int rows_reserve(struct cell_call *call, void **rows, size_t n, size_t *size,
			size_t row_size)
{
	size_t grown = *size ? *size * 2 : 16;
	void *bytes;

	if (n < *size)
		return 0;
	bytes = cell_arena_calloc(cell_arena(call), grown, row_size);
	if (!bytes)
		return call_refuse(call, -ENOMEM, "%zu rows of a query", grown);
	if (n)
		memcpy(bytes, *rows, n * row_size);
	*rows = bytes;
	*size = grown;
	return 0;
}

static int take_all(struct cell_call *call, const struct cell_query *told,
		    struct cell_cursor cursor, size_t *ret_n, void **ret_rows)
{
	size_t n = 0, size = 0;
	bool is_there = true;
	void *rows = NULL;
	int r = 0;

	if (!cursor.state)
		return cell_cursor_end(&cursor);
	while (r == 0 && is_there) {
		r = rows_reserve(call, &rows, n, &size, told->row_size);
		if (r == 0)
			r = row_take(call, cursor.state, (uint8_t *)rows + n * told->row_size,
				     &is_there);
		n += r == 0 && is_there;
	}
	r = end_with(call, &cursor, r);
	if (r < 0)
		return r;
	*ret_n = n;
	*ret_rows = rows;
	return 0;
}

int cell_query_all(struct cell_call *call, const struct cell_query *told,
		   const void *parameters, size_t *ret_n, void **ret_rows)
{
	return take_all(call, told, query_begin(call, told, NULL, parameters, 0), ret_n,
			ret_rows);
}

int cell_statement_all(struct cell_call *call, const struct cell_statement *statement,
		       const void *parameters, size_t *ret_n, void **ret_rows)
{
	const struct cell_query *told = statement->query;

	/* Rows without an end would take all memory. */
	if (statement->tables && cell_call_left_ns(call) == UINT64_MAX)
		call = cell_within_ms(call, call->root->rt->call_timeout_ns / 1000000);
	return take_all(call, told, query_begin(call, told, statement, parameters, 0), ret_n,
			ret_rows);
}

int table_statement_each(struct cell_call *call, const struct cell_statement *statement,
			 const void *parameters, uint64_t limit,
			 const struct table_updating *updating,
			 int (*fn)(void *userdata, struct cell_bytes row), void *userdata)
{
	struct cell_cursor cursor = query_begin_as(call, statement->query, statement,
						   parameters, limit, updating);
	const struct cell_bytes *row = NULL;
	int r = 0;

	while (cursor.state && r == 0 && (r = bytes_receive(cursor.state, &row)) > 0)
		r = fn(userdata, *row);
	return end_with(call, &cursor, r);
}

static void *take_next(struct cell_call *call, const struct cell_query *told,
		       const struct cell_statement *statement, const void *parameters,
		       struct cell_rows *rows)
{
	if (!rows->is_open) {
		rows->cursor = query_begin(call, told, statement, parameters, 0);
		rows->is_open = true;
	}
	return cell_cursor_next(&rows->cursor);
}

void *cell_query_next(struct cell_call *call, const struct cell_query *told,
		      const void *parameters, struct cell_rows *rows)
{
	return take_next(call, told, NULL, parameters, rows);
}

void *cell_statement_next(struct cell_call *call, const struct cell_statement *statement,
			  const void *parameters, struct cell_rows *rows)
{
	return take_next(call, statement->query, statement, parameters, rows);
}

int cell_rows_end(struct cell_rows *rows)
{
	if (!rows->is_open)
		return 0;
	return cell_cursor_end(&rows->cursor);
}
