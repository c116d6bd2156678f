/* The parameters and the rows of a statement. The rows are printed as those of a table. */
#include "sql.h"

#include <cell/cell.h>
#include <cell/codec.h>
#include <cell/internal/encode.h>
#include <cell/internal/table/personal.h>
#include <cell/personal.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

/* Of a parameter's tag, and of its length or number. */
#define HEAD_MAX 16

/* ---- parameters ---- */

/*
 * The time or enum that TEXT is COMPARED with, if there is one. Else the first type that it
 * is a literal of. 007 and +49 are text.
 */
static int parameter_parse(const struct db_table *table, const char *text,
			   const struct table_column *compared, struct table_column *column,
			   struct value *ret)
{
	static const enum table_column_type types[] = { TABLE_COLUMN_TYPE_INT64,
							TABLE_COLUMN_TYPE_DOUBLE,
							TABLE_COLUMN_TYPE_BOOL,
							TABLE_COLUMN_TYPE_TIME };
	const char *digits = text + (*text == '-');
	bool is_text = *text == '"' || *text == '+' ||
		       (digits[0] == '0' && isdigit((unsigned char)digits[1]));
	bool is_whole = *digits && !digits[strspn(digits, "0123456789")];
	struct cell_error err;

	if (compared && column_is_exact(compared)) {
		column->type = compared->type;
		return db_value_parse(table, column, text, ret);
	}
	if (compared && !compared->repeated && !is_whole &&
	    (compared->type == TABLE_COLUMN_TYPE_TIME ||
	     compared->type == TABLE_COLUMN_TYPE_ENUM)) {
		struct table_column like = *compared;

		like.nullable = true;
		column->type = TABLE_COLUMN_TYPE_INT64;
		return db_value_parse(table, &like, text, ret);
	}
	column->type = TABLE_COLUMN_TYPE_BYTES;
	if (strncmp(text, "0x", 2) == 0)
		return db_value_parse(table, column, text, ret);
	for (size_t i = 0; !is_text && i < sizeof types / sizeof *types; i++) {
		column->type = types[i];
		if (value_parse(ret, text, column, cell_arena(table->call), &err) == 0)
			return 0;
		if (is_whole)
			return command_fail(table->command, CELL_OUT_OF_RANGE,
					    "%s: %s; as text it is '\"%s\"'", column->name,
					    err.text, text);
	}
	column->type = TABLE_COLUMN_TYPE_TEXT;
	return db_value_parse(table, column, text, ret);
}

static int parameter_hash(const struct db_table *table, const struct sql_use *use,
			  const char *text, struct value *ret)
{
	int r = db_value_parse(table, use->column, text, ret);

	if (r < 0 || ret->kind == VALUE_NULL)
		return r;
	return personal_value_hash(table->call, use->table, use->column, ret, ret);
}

int db_sql_parameter(const struct db_table *table, const struct sql_personal *personal,
		     const struct query_description *description, uint32_t number,
		     const struct table_column *assigned, struct table_column *ret_type,
		     struct value *ret)
{
	const char *text = command_arg(table->command, number);
	const struct table_column *like = assigned;
	const struct sql_use *use = sql_personal_use(personal, SQL_USE_COMPARED, number);

	*ret_type = (struct table_column){
		.number = number,
		.name = cell_arena_printf(cell_arena(table->call), "$%u", number) ?: "$",
		.type = TABLE_COLUMN_TYPE_TEXT,
		.nullable = true,
	};
	if (use) {
		ret_type->type = TABLE_COLUMN_TYPE_BYTES;
		return parameter_hash(table, use, text, ret);
	}
	if (assigned && assigned->type == TABLE_COLUMN_TYPE_TEXT)
		return db_value_parse(table, ret_type, text, ret);
	if (!like && number <= description->n_compared)
		like = description->compared[number - 1].origin;
	return parameter_parse(table, text, like, ret_type, ret);
}

/* The wire type of protobuf for a value of KIND. */
static uint32_t wire_type_of(enum value_kind kind)
{
	if (kind == VALUE_REAL)
		return 1; /* fixed64 */
	if (kind > VALUE_REAL)
		return 2; /* with a length */
	return 0;         /* varint */
}

static int parameters_read(const struct db_table *table, const struct sql_personal *personal,
			   struct query_request *request,
			   const struct query_description *description)
{
	const struct command *command = table->command;
	size_t n = command->opts.n_args ? command->opts.n_args - 1 : 0, size = 0;
	struct table_column *columns = db_take(table->call, n, sizeof *columns);
	uint8_t *end;

	for (size_t i = 1; i <= n; i++)
		size += HEAD_MAX + CELL_PERSONAL_HASH_BYTES + strlen(command_arg(command, i));
	request->parameters = end = db_take(table->call, size, 1);
	for (uint32_t i = 1; i <= n; i++) {
		struct table_column *column = &columns[i - 1];
		struct value value;
		int r = db_sql_parameter(table, personal, description, i, NULL, column,
					 &value);

		if (r < 0)
			return r;
		if (value.kind == VALUE_NULL)
			continue;
		end = cell_encode_varint(end, i << 3 | wire_type_of(value.kind));
		end = db_item_encode(column->type, &value, end);
	}
	request->n_parameters = (size_t)(end - request->parameters);
	request->parameter_types = columns;
	request->n_parameter_types = n;
	return 0;
}

/* ---- rows ---- */

/* On one line. JSON needs names that differ, so a second "id" becomes "id:2". */
static const char *name_of(const struct db_table *table, const struct query_item *item,
			   size_t i)
{
	const char *name = item->columns[i].name;
	size_t n = 1;

	for (size_t k = 0; k < i; k++)
		n += strcmp(item->columns[k].name, name) == 0;
	name = db_sql_shown(table->call, name, strlen(name));
	if (n == 1)
		return name;
	return cell_arena_printf(cell_arena(table->call), "%s:%zu", name, n) ?: name;
}

/* The personal column whose envelopes the result I has; or NULL. */
static const struct table_column *sealed_origin(const struct sql_personal *personal, size_t i)
{
	const struct sql_use *use =
		sql_personal_use(personal, SQL_USE_RESULT, (uint32_t)i + 1);

	return use ? use->column : NULL;
}

/* A schema that has only columns, which is all that printing reads. ITEM is the first. */
static void schema_make(struct db_table *table, const struct sql_personal *personal,
			const struct query_item *item)
{
	struct schema_column *columns =
		db_take(table->call, item->n_columns, sizeof *columns);

	for (size_t i = 0; i < item->n_columns; i++) {
		const struct table_column *origin =
			sealed_origin(personal, i) ?: item->columns[i].origin;
		bool is_number = i < item->n_values &&
				 (item->values[i].kind == QUERY_VALUE_KIND_INTEGER ||
				  item->values[i].kind == QUERY_VALUE_KIND_REAL);
		const struct table_column computed = {
			.type = is_number ? TABLE_COLUMN_TYPE_DOUBLE : TABLE_COLUMN_TYPE_TEXT
		};
		struct table_column *column =
			message_clone(cell_arena(table->call), &table_column_type,
				      origin ?: &computed);

		if (!column)
			abort();
		column->name = name_of(table, item, i);
		columns[i].told = column;
	}
	table->schema = db_take(table->call, 1, sizeof *table->schema);
	table->schema->n_columns = item->n_columns;
	table->schema->columns = columns;
}

struct value db_sql_value(const struct query_value *value, const struct table_column *column)
{
	struct value bytes = { .kind = VALUE_BYTES,
			       .bytes = value->bytes ?: (const uint8_t *)"",
			       .len = value->n_bytes };

	switch (value->kind) {
	case QUERY_VALUE_KIND_INTEGER:
		if (column->type == TABLE_COLUMN_TYPE_BOOL && (uint64_t)value->integer <= 1)
			return (struct value){ .kind = VALUE_BOOL,
					       .boolean = value->integer };
		return (struct value){ .kind = VALUE_INT, .integer = value->integer };
	case QUERY_VALUE_KIND_REAL:
		return (struct value){ .kind = VALUE_REAL, .real = value->real };
	case QUERY_VALUE_KIND_TEXT:
		bytes.kind =
			cell_text_is_valid(bytes.bytes, bytes.len) ? VALUE_TEXT : VALUE_BYTES;
		return bytes;
	case QUERY_VALUE_KIND_BLOB:
		bytes.kind = column->repeated ? VALUE_LIST : VALUE_BYTES;
		return bytes;
	default: return (struct value){ .kind = VALUE_NULL };
	}
}

static int item_print(struct db_rows *rows, const struct sql_personal *personal,
		      const struct query_item *item)
{
	const struct db_table *table = rows->table;
	size_t n = table->schema->n_columns;
	int r = 0;

	for (size_t at = 0; r == 0 && n && at + n <= item->n_values; at += n) {
		struct cell_arena_mark mark = cell_mark(table->call);
		struct value *values = db_row_new(table);

		for (size_t i = 0; r == 0 && i < n; i++) {
			const struct table_column *column = table->schema->columns[i].told;

			values[i] = db_sql_value(&item->values[at + i], column);
			if (sealed_origin(personal, i))
				r = personal_value_open(table->call, column, &values[i],
							&values[i]);
		}
		if (r == 0)
			r = db_rows_add(rows, values);
		cell_rewind(table->call, mark);
	}
	return r;
}

int db_sql_run(struct command *command, const struct sql_personal *personal,
	       struct query_request *request, const struct query_description *description,
	       bool is_csv)
{
	struct db_table table = { .command = command, .call = db_call(command, true) };
	struct db_rows rows = { .n = 0 };
	struct query_queries_run_cursor cursor;
	const struct query_item *item;
	int r = parameters_read(&table, personal, request, description), end;

	if (r < 0)
		return r;
	cursor = query_queries_run(table.call, request);
	while (r == 0 && (item = query_queries_run_next(&cursor))) {
		if (!table.schema) {
			schema_make(&table, personal, item);
			db_rows_begin(&rows, &table, is_csv);
		}
		r = item_print(&rows, personal, item);
	}
	end = query_queries_run_end(&cursor);
	if (r == 0)
		r = end;
	end = table.schema ? db_rows_end(&rows) : 0;
	if (r == 0 && rows.n == 0)
		command_note(command, "no rows");
	return r ? r : end;
}
