/* What a put leaves to the owner of a table that Cell did not make: defaults and NULL lists.
 */
#include "cmd.h"

#include "database.cell.h"

#include <cell/cell.h>
#include <cell/internal/table/database_default.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/table/row.h>
#include <cell/internal/table/value_decimal.h>
#include <cell/internal/table/write_flags.h>
#include <string.h>

/* MongoDB has no defaults, but for a key. */
bool db_has_sql_owner(const struct db_table *table)
{
	return table->has_owner && strcmp(table->engine->name, "mongo") != 0;
}

int db_owner_read(struct db_table *table)
{
	struct database_status_report report;
	int r;

	if (!table->engine)
		return 0;
	r = database_status(table->call, &(struct database_status_request){ 0 }, &report);
	for (size_t i = 0; r == 0 && i < report.n_tables + report.n_external; i++) {
		const struct database_table *it = db_engine_table(&report, i);

		if (strcmp(it->store, table->info->store) == 0 &&
		    strcmp(it->name, table->info->name) == 0)
			table->has_owner = it->adopted || i >= report.n_tables;
	}
	return r;
}

bool db_is_left(const struct db_table *table, const bool *is_given, size_t i)
{
	const struct schema_column *column = &table->schema->columns[i];

	if (is_given[i] || column->computed || column->told->serial)
		return false;
	if (strcmp(column->told->fallback, FALLBACK_DATABASE) == 0)
		return true;
	return db_has_sql_owner(table) && !column->is_key &&
	       column->fallback == SCHEMA_FALLBACK_NONE;
}

bool db_is_number_key(const struct schema_column *column)
{
	return column->is_key && (column->told->type == TABLE_COLUMN_TYPE_INT32 ||
				  column->told->type == TABLE_COLUMN_TYPE_INT64);
}

static bool is_in_scope(const struct schema_column *column, enum db_scope scope)
{
	if (scope == DB_SCOPE_KEY)
		return column->is_key;
	if (scope == DB_SCOPE_REQUIRED)
		return !column->told->nullable && !column->told->repeated &&
		       !db_is_number_key(column);
	return true;
}

int db_defaults_fetch(const struct db_table *table, const bool *is_given, enum db_scope scope,
		      struct value *values)
{
	const struct schema *schema = table->schema;
	uint8_t *numbers = db_take(table->call, schema->n_columns, WRITE_FLAG_BYTES_MAX);
	struct table_get_request in = { .table = &table->ref, .key = numbers };
	struct value *defaults = db_row_new(table);
	struct table_get_reply out;
	uint8_t *end = numbers;
	int r;

	for (size_t i = 0; i < schema->n_columns; i++)
		if (db_is_left(table, is_given, i) && is_in_scope(&schema->columns[i], scope))
			end = cell_encode_varint(end, schema->columns[i].told->number);
	in.n_key = (size_t)(end - numbers);
	if (!in.n_key)
		return 0;
	r = database_defaults(table->call, &in, &out)
		    ?: row_decode(schema, out.row, out.n_row, defaults,
				  cell_arena(table->call), &table->command->error);
	if (r < 0)
		return r;
	db_row_flags_read(table, (struct cell_bytes){ .at = out.row, .len = out.n_row },
			  defaults);
	for (size_t i = 0; i < schema->n_columns; i++)
		if (db_is_left(table, is_given, i) && is_in_scope(&schema->columns[i], scope))
			values[i] = defaults[i];
	return 0;
}

bool db_list_is_empty(const struct schema_column *column, const struct value *value)
{
	return column->told->repeated && (value->kind == VALUE_NULL || !value->len);
}

static bool takes_default(const struct db_table *table, const struct db_change *change,
			  size_t i)
{
	if (!db_is_left(table, change->is_given, i) || (change->stored && change->keeps))
		return false;
	return change->values[i].kind == VALUE_NULL ||
	       db_list_is_empty(&table->schema->columns[i], &change->values[i]);
}

/* Whether the command decides the value of column I. */
static bool is_written(const struct db_table *table, const struct db_change *change, size_t i)
{
	return change->is_given[i] ||
	       (db_has_sql_owner(table) && change->stored && !change->keeps);
}

/* A NULL list reads as an empty one. So the engine sees no change, unless a patch names it.
 */
static bool is_hidden(const struct db_table *table, const struct db_change *change, size_t i)
{
	const struct schema_column *column = &table->schema->columns[i];

	return change->stored && is_written(table, change, i) &&
	       db_list_is_empty(column, &change->stored[i]) &&
	       db_list_is_empty(column, &change->values[i]);
}

/* PostgreSQL's cell ignores a generated column of a whole row, but not of a patch or an exec.
 */
static bool may_name_generated(const struct db_table *table, const struct db_change *change)
{
	return change->is_typed && strcmp(table->engine->name, "postgres") == 0;
}

/* An insert takes the 0 of an identity for "any number". */
static bool is_typed_zero(const struct db_table *table, const struct db_change *change,
			  size_t i)
{
	return !change->stored && may_name_generated(table, change) && change->is_given[i] &&
	       change->values[i].kind == VALUE_INT && !change->values[i].integer;
}

static bool needs_patch(const struct db_table *table, const struct db_change *change)
{
	if (change->stored && may_name_generated(table, change))
		return true;
	for (size_t i = 0; i < table->schema->n_columns; i++)
		if (is_hidden(table, change, i))
			return true;
	return false;
}

/* It has the key, and the columns that change. Returns its end. */
static uint8_t *patch_encode(const struct db_table *table, const struct db_change *change,
			     uint8_t *out)
{
	const struct schema *schema = table->schema;
	struct value *changed = db_row_new(table);

	increment_encode((struct increment){ 0 }, out);
	out += TABLE_INCREMENT_HEAD;
	for (size_t i = 0; i < schema->n_columns; i++) {
		const struct schema_column *column = &schema->columns[i];
		const struct value *value = &change->values[i];

		if (!column->is_key && !is_hidden(table, change, i) &&
		    (column->computed || value_is_same(value, &change->stored[i])))
			continue;
		changed[i] = *value;
		if (value->kind == VALUE_NULL || db_list_is_empty(column, value))
			out = write_flag_encode(out, TABLE_PATCH_NULL, column->told->number);
	}
	return row_encode(schema, changed, out);
}

/* JSON is merged with a stored row, as a struct's is. But NULL and CSV replace it. */
static uint32_t json_flag(const struct db_change *change, size_t i)
{
	if (change->is_csv || change->values[i].kind == VALUE_NULL)
		return WRITE_FLAG_VERBATIM;
	return WRITE_FLAG_TYPED;
}

void db_write_amend(const struct db_table *table, const struct db_change *change,
		    struct table_write *write)
{
	const struct schema *schema = table->schema;
	uint8_t *bytes, *end;

	if (!table->has_owner)
		return;
	bytes = db_take(table->call,
			TABLE_INCREMENT_HEAD + row_bound(schema, change->values) +
				4 * schema->n_columns * WRITE_FLAG_BYTES_MAX,
			1);
	if (needs_patch(table, change))
		write->kind = TABLE_WRITE_KIND_INCREMENT;
	/* Sealing needs the whole row. db_write_replace() makes the patch then. */
	if (write->kind == TABLE_WRITE_KIND_INCREMENT && !table->stored)
		end = patch_encode(table, change, bytes);
	else
		end = row_encode(schema, change->values, bytes);
	for (size_t i = 0; i < schema->n_columns; i++) {
		const struct table_column *column = schema->columns[i].told;

		if (!db_has_sql_owner(table) && !change->stored && change->is_given[i])
			db_document_warn(table, i, &change->values[i]);
		if (takes_default(table, change, i))
			end = write_flag_encode(end, WRITE_FLAG_DEFAULT, column->number);
		if (table->stored && write->kind == TABLE_WRITE_KIND_INCREMENT &&
		    db_list_is_empty(&schema->columns[i], &change->values[i]) &&
		    is_written(table, change, i))
			end = write_flag_encode(end, TABLE_PATCH_NULL, column->number);
		if (is_written(table, change, i) && column->repeated &&
		    change->values[i].kind == VALUE_NULL)
			end = write_flag_encode(end, WRITE_FLAG_NULL_LIST, column->number);
		else if (is_written(table, change, i) && schema->columns[i].nested &&
			 db_has_sql_owner(table))
			end = write_flag_encode(end, json_flag(change, i), column->number);
		if (is_typed_zero(table, change, i))
			end = write_flag_encode(end, WRITE_FLAG_ZERO, column->number);
	}
	if (!change->stored && may_name_generated(table, change))
		end = write_flag_encode(end, WRITE_FLAG_NAMED, 0);
	write->row = bytes;
	write->n_row = (size_t)(end - bytes);
}

void db_write_replace(const struct db_table *table, const struct value *values,
		      struct table_write *write)
{
	static const uint32_t flags[] = { WRITE_FLAG_DEFAULT, WRITE_FLAG_NULL_LIST,
					  WRITE_FLAG_ZERO,    WRITE_FLAG_VERBATIM,
					  WRITE_FLAG_TYPED,   TABLE_PATCH_NULL };
	const struct schema *schema = table->schema;
	const struct cell_bytes old = { .at = write->row, .len = write->n_row };
	const bool is_patch = write->kind == TABLE_WRITE_KIND_INCREMENT;
	uint8_t *bytes = db_take(table->call,
				 TABLE_INCREMENT_HEAD + row_bound(schema, values) +
					 (4 * schema->n_columns + 2) * WRITE_FLAG_BYTES_MAX,
				 1);
	uint8_t *end = bytes;

	if (is_patch) {
		increment_encode((struct increment){ 0 }, end);
		end += TABLE_INCREMENT_HEAD;
	}
	end = row_encode(schema, values, end);
	for (size_t i = 0; i < schema->n_columns; i++) {
		const struct schema_column *column = &schema->columns[i];
		const uint32_t number = column->told->number;

		for (size_t k = 0; k < sizeof flags / sizeof *flags; k++)
			if (row_has_flag(old, flags[k], number))
				end = write_flag_encode(end, flags[k], number);
		if (is_patch && values[i].kind == VALUE_NULL && !column->computed)
			end = write_flag_encode(end, TABLE_PATCH_NULL, number);
	}
	if (row_has_flag(old, WRITE_FLAG_KEEPS_NULLS, 0))
		end = write_flag_encode(end, WRITE_FLAG_KEEPS_NULLS, 0);
	if (row_has_flag(old, WRITE_FLAG_NAMED, 0))
		end = write_flag_encode(end, WRITE_FLAG_NAMED, 0);
	write->row = bytes;
	write->n_row = (size_t)(end - bytes);
}
