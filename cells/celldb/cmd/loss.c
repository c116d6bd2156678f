/* A struct may not hold all of an owner's row. The commands warn of each loss once. */
#include "cmd.h"

#include <cell/cell.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/table/nested.h>
#include <cell/internal/table/write_flags.h>

static void partial_warn(const struct db_table *table)
{
	static const struct table_table *warned;

	if (warned == table->schema->told)
		return;
	warned = table->schema->told;
	out_print(
		&table->command->err, OUT_PLAIN,
		"%s: warning: %s has columns or fields that its struct lacks, and these are left "
		"out; the database's own dump has them\n",
		table->command->name, table->info->name);
}

void db_row_flags_read(const struct db_table *table, struct cell_bytes row,
		       struct value *values)
{
	if (table->is_exported && table->has_owner &&
	    row_has_flag(row, WRITE_FLAG_PARTIAL, 0))
		partial_warn(table);
	for (size_t i = 0; table->engine && i < table->schema->n_columns; i++) {
		const struct schema_column *column = &table->schema->columns[i];

		if (db_list_is_empty(column, &values[i]) &&
		    row_has_flag(row, WRITE_FLAG_NULL_LIST, column->told->number))
			values[i] = (struct value){ .kind = VALUE_NULL };
		if (!db_has_sql_owner(table) && table->has_owner)
			values[i].has_lost_null =
				row_has_flag(row, WRITE_FLAG_LOST_NULL, column->told->number);
	}
}

void db_lost_nulls_warn(const struct db_table *table, const struct value *values)
{
	static const struct table_column *warned[SCHEMA_COLUMNS_MAX];

	for (size_t i = 0; i < table->schema->n_columns; i++) {
		const struct table_column *column = table->schema->columns[i].told;

		if (!values[i].has_lost_null || warned[i] == column)
			continue;
		warned[i] = column;
		out_print(&table->command->err, OUT_PLAIN,
			  "%s: warning: %s.%s has a null, which this does not keep; "
			  "mongodump keeps documents as they are\n",
			  table->command->name, table->info->name, column->name);
	}
}

/* Whether both are the same JSON, in any spelling. */
static bool json_is_same(const struct value *a, const struct value *b)
{
	const size_t flags = JSON_DECODE_ANY | JSON_DECODE_INT_AS_REAL;
	json_t *first = json_loadb((const char *)a->bytes, a->len, flags, NULL);
	json_t *second = json_loadb((const char *)b->bytes, b->len, flags, NULL);
	const bool is_same = json_equal(first, second);

	json_decref(first);
	json_decref(second);
	return is_same;
}

void db_normal_form_take(const struct db_table *table, const struct schema_column *column,
			 struct value *value)
{
	static bool has_warned[SCHEMA_COLUMNS_MAX];
	const size_t i = (size_t)(column - table->schema->columns);
	const struct value stored = *value;

	if (nested_finish(column->nested, value, NESTED_REFUSE, cell_arena(table->call),
			  NULL))
		return;
	if (has_warned[i] || !db_has_sql_owner(table) || json_is_same(&stored, value))
		return;
	has_warned[i] = true;
	out_print(
		&table->command->err, OUT_PLAIN,
		"%s: warning: %s.%s is read as its struct, which drops nulls and adds missing "
		"members; `cell db scan %s:%s/%s --csv` has the stored JSON\n",
		table->command->name, table->info->name, column->told->name,
		table->engine->name, table->info->store, table->info->name);
}

void db_document_warn(const struct db_table *table, size_t i, const struct value *given)
{
	static bool has_warned[SCHEMA_COLUMNS_MAX];
	const struct schema_column *column = &table->schema->columns[i];
	struct value normal = *given;

	if (has_warned[i])
		return;
	if (given->kind != VALUE_NULL &&
	    (!column->nested ||
	     nested_finish(column->nested, &normal, NESTED_REFUSE, cell_arena(table->call),
			   NULL) ||
	     json_is_same(given, &normal)))
		return;
	has_warned[i] = true;
	out_print(&table->command->err, OUT_PLAIN,
		  "%s: warning: a new document leaves out the nulls of %s.%s%s; "
		  "mongodump and mongorestore keep documents as they are\n",
		  table->command->name, table->info->name, column->told->name,
		  column->nested ? ", and has each member of its struct" : "");
}
