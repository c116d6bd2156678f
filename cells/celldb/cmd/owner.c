/* What a put leaves to the owner of a table that Cell did not make: defaults and NULL lists.
 */
#include "cmd.h"

#include "database.cell.h"

#include <cell/cell.h>
#include <cell/internal/table/database_default.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/table/row.h>
#include <cell/internal/table/write_flags.h>
#include <string.h>

int db_owner_read(struct db_table *table)
{
	struct database_status_report report;
	int r;

	/* MongoDB has no defaults, but for a key. */
	if (!table->engine || strcmp(table->engine->name, "mongo") == 0)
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
	return table->has_owner && !column->is_key &&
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
	for (size_t i = 0; r == 0 && i < schema->n_columns; i++)
		if (db_is_left(table, is_given, i) && is_in_scope(&schema->columns[i], scope))
			values[i] = defaults[i];
	return r;
}

size_t db_flags_bound(const struct db_table *table)
{
	return table->has_owner ? table->schema->n_columns * WRITE_FLAG_BYTES_MAX : 0;
}

uint8_t *db_flags_encode(const struct db_table *table, const bool *is_given,
			 const struct value *values, bool is_new, uint8_t *out)
{
	for (size_t i = 0; table->has_owner && i < table->schema->n_columns; i++) {
		const struct table_column *column = table->schema->columns[i].told;

		if (values[i].kind != VALUE_NULL)
			continue;
		if (is_new && db_is_left(table, is_given, i))
			out = write_flag_encode(out, WRITE_FLAG_DEFAULT, column->number);
		else if (is_given[i] && column->repeated)
			out = write_flag_encode(out, WRITE_FLAG_NULL_LIST, column->number);
	}
	return out;
}
