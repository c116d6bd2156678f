/* Columns that the input leaves out: a stored row loses their values, or keeps them. */
#include "import.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/table/time_form.h>
#include <cell/internal/table/time_unit.h>
#include <cell/internal/table/value_decimal.h>
#include <cell/internal/table/write_flags.h>
#include <cell/internal/uuid.h>
#include <inttypes.h>
#include <sodium.h>
#include <string.h>

static bool is_gap(const struct db_gaps *gaps, size_t i)
{
	const struct schema_column *column = &gaps->table->schema->columns[i];

	return !gaps->is_given[i] && !column->is_key && !column->computed;
}

/* *RET is the stored row that VALUES replace, if they have a gap or it IS_NEEDED. Else NULL.
 */
static int stored_find(const struct db_gaps *gaps, const struct value *values, bool is_needed,
		       struct value **ret)
{
	const struct db_table *table = gaps->table;
	struct value *row = db_row_new(table);
	struct table_get_reply stored;
	bool has_gap = false;
	int r;

	*ret = NULL;
	for (size_t i = 0; i < table->schema->n_columns; i++) {
		const struct schema_column *column = &table->schema->columns[i];

		row[i] = values[i];
		if (row[i].kind == VALUE_NULL && column->fallback == SCHEMA_FALLBACK_VALUE)
			row[i] = column->value;
		if (column->is_key && row[i].kind == VALUE_NULL)
			return 0;
		has_gap |= is_gap(gaps, i);
	}
	if (!has_gap && !is_needed)
		return 0;
	r = (gaps->has_repeats ? db_stored_ask : db_stored_get)(table, 0, row, &stored);
	if (r < 0 || !stored.found)
		return r;
	*ret = db_row_new(table);
	return db_row_decode(table, stored.row, stored.n_row, *ret);
}

static struct value uuid_new(const struct db_table *table)
{
	uint8_t *bytes = db_take(table->call, UUID_BYTES, 1);

	randombytes_buf(bytes, UUID_BYTES);
	bytes[6] = (bytes[6] & 0x0f) | 0x40; /* version 4 */
	bytes[8] = (bytes[8] & 0x3f) | 0x80;
	return (struct value){ .kind = VALUE_BYTES, .bytes = bytes, .len = UUID_BYTES };
}

void db_gaps_default(const struct db_gaps *gaps, struct value *values)
{
	for (size_t i = 0; i < gaps->table->schema->n_columns; i++) {
		const struct schema_column *column = &gaps->table->schema->columns[i];

		if (!is_gap(gaps, i) || !column->told->nullable)
			continue;
		if (column->fallback == SCHEMA_FALLBACK_VALUE)
			values[i] = column->value;
		else if (column->fallback == SCHEMA_FALLBACK_UUID)
			values[i] = uuid_new(gaps->table);
		else if (column->fallback == SCHEMA_FALLBACK_NOW)
			values[i] = (struct value){
				.kind = VALUE_INT,
				.integer = time_unit_floor(time_unit_of(column->told),
							   (int64_t)clock_us(CLOCK_REALTIME))
			};
	}
}

bool db_gaps_need_nulls(const struct db_gaps *gaps, const struct value *values)
{
	for (size_t i = 0; i < gaps->table->schema->n_columns; i++)
		if (gaps->is_given[i] && values[i].kind == VALUE_NULL &&
		    gaps->table->schema->columns[i].fallback != SCHEMA_FALLBACK_NONE)
			return true;
	return false;
}

void db_gaps_keep_nulls(const struct db_gaps *gaps, struct table_write *write)
{
	uint8_t *bytes = db_take(gaps->table->call, write->n_row + WRITE_FLAG_BYTES_MAX, 1);
	const uint8_t *end =
		write_flag_encode(bytes + write->n_row, WRITE_FLAG_KEEPS_NULLS, 0);

	memcpy(bytes, write->row, write->n_row);
	write->row = bytes;
	write->n_row = (size_t)(end - bytes);
}

int db_gaps_fill(const struct db_gaps *gaps, struct value *values)
{
	struct value *stored;
	int r = stored_find(gaps, values, false, &stored);

	for (size_t i = 0; r == 0 && stored && i < gaps->table->schema->n_columns; i++)
		if (is_gap(gaps, i))
			values[i] = stored[i];
	return r;
}

bool db_gaps_need_stored(const struct db_gaps *gaps)
{
	for (size_t i = 0; gaps->table->has_owner && i < gaps->table->schema->n_columns; i++)
		if (db_is_left(gaps->table, gaps->is_given, i) ||
		    gaps->table->schema->columns[i].told->repeated)
			return true;
	return false;
}

int db_gaps_reset(const struct db_gaps *gaps, struct value *values, struct value **ret_stored)
{
	bool has_empty_list = false;
	int r;

	*ret_stored = NULL;
	if (!gaps->table->has_owner)
		return 0;
	for (size_t i = 0; i < gaps->table->schema->n_columns; i++)
		has_empty_list |=
			db_list_is_empty(&gaps->table->schema->columns[i], &values[i]);
	r = stored_find(gaps, values, has_empty_list, ret_stored);
	if (r < 0 || !*ret_stored)
		return r;
	if (gaps->keeps)
		return gaps->has_repeats ? db_gaps_fill(gaps, values) : 0;
	return db_defaults_fetch(gaps->table, gaps->is_given, DB_SCOPE_ALL, values);
}

/* Whether a row that leaves COLUMN out gets VALUE anyway. */
static bool is_default(const struct schema_column *column, const struct value *value)
{
	if (column->fallback == SCHEMA_FALLBACK_VALUE)
		return value_is_same(value, &column->value);
	if (column->told->nullable || value->kind == VALUE_NULL)
		return value->kind == VALUE_NULL;
	return value->kind == VALUE_LIST && !value->len;
}

int db_gaps_count(struct db_gaps *gaps, const struct value *values)
{
	const struct schema *schema = gaps->table->schema;
	struct value *stored, *defaults = db_row_new(gaps->table);
	int r = stored_find(gaps, values, false, &stored);

	if (r < 0 || !stored)
		return r;
	gaps->n_replaced++;
	r = db_defaults_fetch(gaps->table, gaps->is_given, DB_SCOPE_ALL, defaults);
	for (size_t i = 0; r == 0 && i < schema->n_columns; i++) {
		const bool is_owners_list = schema->columns[i].told->repeated &&
					    db_is_left(gaps->table, gaps->is_given, i);

		if (defaults[i].kind != VALUE_NULL || is_owners_list)
			gaps->is_reset[i] |= !value_is_same(&defaults[i], &stored[i]);
		else if (is_gap(gaps, i))
			gaps->is_reset[i] |= !is_default(&schema->columns[i], &stored[i]);
	}
	return r;
}

void db_gaps_tell(const struct db_gaps *gaps)
{
	const struct schema *schema = gaps->table->schema;
	const struct command *command = gaps->table->command;
	bool has_printed = false;

	for (size_t i = 0; i < schema->n_columns; i++) {
		if (!gaps->is_reset[i])
			continue;
		if (!has_printed)
			(void)fprintf(command->err.file,
				      "%s: warning: replacing %" PRIu64
				      " stored row%s resets ",
				      command->name, gaps->n_replaced,
				      gaps->n_replaced == 1 ? "" : "s");
		out_print(&command->err, OUT_PLAIN, "%s%s", has_printed ? ", " : "",
			  schema->columns[i].told->name);
		has_printed = true;
	}
	if (has_printed)
		(void)fputs("; --keep keeps the columns that the input leaves out\n",
			    command->err.file);
}
