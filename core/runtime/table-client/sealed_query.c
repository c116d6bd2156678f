/*
 * SQL over tables with personal data. The build has rewritten the statement for the hidden
 * columns: see table/personal_sql.h. No personal parameter leaves the program.
 */
#include "sealed.h"

#include <cell/internal/strbuf.h>
#include <cell/row.h>

/* Migrate the tables, and make a stored row of the PARAMETERS. */
static int query_prepare(struct cell_call *call, const struct cell_sealed_query *query,
			 const void *parameters, void **ret)
{
	const struct cell_sealed_row type = { .size = query->parameters_size,
					      .n_members = query->n_parameters };
	int r = 0;

	*ret = sealed_rows_new(call, &type, parameters, 1);
	if (!*ret)
		return -ENOMEM;
	for (size_t i = 0; r == 0 && query->tables[i]; i++)
		r = cell_sealed_migrate(call, query->tables[i]);
	for (size_t i = 0; r == 0 && i < query->n_parameters; i++) {
		const struct cell_sealed_parameter *it = &query->parameters[i];

		if (!it->is_assigned)
			r = sealed_hash(call, it->table, &it->column, parameters,
					sealed_value(type.size, *ret, i));
	}
	return r;
}

/* --- reading --- */

int cell_sealed_query_run(struct cell_call *call, const struct cell_sealed_query *query,
			  const void *parameters, uint64_t *ret_n)
{
	void *in;

	return query_prepare(call, query, parameters, &in)
		       ?: cell_query_run(call, query->query, in, ret_n);
}

int cell_sealed_query_one(struct cell_call *call, const struct cell_sealed_query *query,
			  const void *parameters, void *ret_row)
{
	void *in, *stored = sealed_rows_new(call, &query->results, NULL, 1);
	int r = stored ? query_prepare(call, query, parameters, &in) : -ENOMEM;

	if (r < 0)
		return r;
	if (query->statement)
		r = cell_statement_one(call, query->statement, in, stored);
	else
		r = cell_query_one(call, query->query, in, stored);
	if (r == 0)
		r = sealed_row_open(call, &query->results, stored, cell_arena(call));
	if (r == 0)
		memcpy(ret_row, stored, query->results.size);
	return r;
}

static int keys_prepare(struct cell_call *call, const struct cell_sealed_query *query,
			uint8_t *stored, size_t n_rows)
{
	const struct cell_sealed_row *type = &query->results;
	struct cell_bytes *envelopes =
		cell_arena_calloc(cell_arena(call), n_rows * type->n_members,
				  sizeof *envelopes);
	size_t n = 0;

	if (!envelopes)
		return no_memory(cell_error_slot(call), "the keys of a query");
	for (size_t i = 0; i < n_rows; i++, stored += query->query->row_size)
		for (size_t k = 0; k < type->n_members; k++) {
			const struct cell_sealed_value *value =
				sealed_value(type->size, stored, k);

			envelopes[n++] = (struct cell_bytes){ .at = value->envelope,
							      .len = value->n_envelope };
		}
	return cell_personal_prepare_open(call, envelopes, n);
}

/* Open the N stored ROWS, and make them an array of the user's structs. */
static int rows_open(struct cell_call *call, const struct cell_sealed_query *query,
		     uint8_t *rows, size_t n)
{
	const struct cell_sealed_row *type = &query->results;
	const size_t batch = CELL_PERSONAL_BATCH_MAX / MAX(type->n_members, 1);
	int r = 0;

	for (size_t i = 0; r == 0 && i < n; i++) {
		uint8_t *stored = rows + i * query->query->row_size;

		if (i % batch == 0)
			r = keys_prepare(call, query, stored, MIN(n - i, batch));
		if (r == 0)
			r = sealed_row_open(call, type, stored, cell_arena(call));
		memmove(rows + i * type->size, stored, type->size);
	}
	return r;
}

int cell_sealed_query_all(struct cell_call *call, const struct cell_sealed_query *query,
			  const void *parameters, size_t *ret_n, void **ret_rows)
{
	void *in, *rows;
	size_t n;
	int r = query_prepare(call, query, parameters, &in);

	if (r < 0)
		return r;
	if (query->statement)
		r = cell_statement_all(call, query->statement, in, &n, &rows);
	else
		r = cell_query_all(call, query->query, in, &n, &rows);
	if (r == 0)
		r = rows_open(call, query, rows, n);
	if (r < 0)
		return r;
	*ret_n = n;
	*ret_rows = rows;
	return 0;
}

static struct cell_cursor cursor_open(struct cell_call *call,
				      const struct cell_sealed_query *query,
				      const void *parameters)
{
	void *in;
	int r = query_prepare(call, query, parameters, &in);

	if (r < 0)
		return table_cursor_failed(call, r);
	return sealed_cursor_wrap(table_query_open(call, query->query, query->statement, in),
				  &query->results, table_query_ahead);
}

void *cell_sealed_query_next(struct cell_call *call, const struct cell_sealed_query *query,
			     const void *parameters, struct cell_rows *rows)
{
	if (!rows->is_open)
		rows->cursor = cursor_open(call, query, parameters);
	rows->is_open = true;
	return cell_cursor_next(&rows->cursor);
}

/* --- writing --- */

struct writing {
	const struct cell_sealed_query *query;
	const struct cell_sealed_table *sealed;
	const void *parameters;
	bool is_insert;
};

static int member_assign(struct cell_call *call, const struct writing *w,
			 const struct cell_sealed_parameter *it, void *stored)
{
	struct cell_bytes text = { 0 };
	int r = 0;

	if (it->column.name)
		r = sealed_text_encode(call, &it->column, w->parameters, &text);
	if (r == 0)
		r = sealed_member_set(call, w->sealed, it->member, text, stored);
	if (r < 0 || w->is_insert || !text.at)
		return r;
	return sealed_member_seal(call, w->sealed, it->member, 0, stored);
}

/* Whether the statement sets the hidden COLUMN. */
static bool is_set(const struct writing *w, const struct cell_column *column)
{
	for (size_t i = 0; i < w->query->n_parameters; i++) {
		const struct cell_sealed_parameter *it = &w->query->parameters[i];
		const struct cell_sealed_member *member = &it->table->row.members[it->member];

		if (it->is_assigned && (column->number == member->envelope_number ||
					column->number == member->hash_number))
			return true;
	}
	return w->is_insert;
}

static int hidden_put(struct cell_call *call, const struct writing *w, struct strbuf *write)
{
	const struct cell_table *table = w->sealed->table;
	void *stored = sealed_rows_new(call, &w->sealed->row, NULL, 1);
	int r;

	if (!stored)
		return -ENOMEM;
	r = cell_table_decode(call, table, (const uint8_t *)write->text, write->len, stored);
	for (size_t i = 0; r == 0 && i < w->query->n_parameters; i++)
		if (w->query->parameters[i].is_assigned)
			r = member_assign(call, w, &w->query->parameters[i], stored);
	if (r == 0 && w->is_insert)
		r = sealed_row_seal_new(call, w->sealed, stored);
	for (size_t i = 0; r == 0 && i < table->n_columns; i++) {
		const struct cell_column *column = &table->columns[i];
		struct cell_bytes field;

		if (column->offset < w->sealed->row.size || !is_set(w, column))
			continue;
		r = sealed_text_encode(call, column, stored, &field);
		if (field.at)
			strbuf_add(write, (const char *)field.at, field.len);
		else if (!w->is_insert)
			table_patch_put_null(write, column->number);
	}
	return r;
}

static int on_write(struct cell_call *call, const void *userdata, void *write)
{
	const struct cell_arena_mark mark = cell_mark(call);
	const int r = hidden_put(call, userdata, write);

	cell_rewind(call, mark);
	return r;
}

int cell_sealed_query_write(struct cell_call *call, const struct cell_sealed_query *query,
			    const void *parameters, const struct cell_table *table, int kind,
			    const uint32_t *columns, size_t n_columns, uint64_t *ret_n)
{
	struct writing w = { .query = query,
			     .parameters = parameters,
			     .is_insert = kind == TABLE_WRITE_KIND_INSERT };
	const struct table_write_hook hook = { .run = on_write, .userdata = &w };
	void *in;
	int r = query_prepare(call, query, parameters, &in);

	if (r < 0)
		return r;
	for (size_t i = 0; query->tables[i]; i++)
		if (query->tables[i]->table == table)
			w.sealed = query->tables[i];
	return table_statement_write(call, query->statement, in, table, kind, columns,
				     n_columns, w.sealed ? &hook : NULL, ret_n);
}
