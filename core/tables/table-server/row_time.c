#include "row_time.h"

#include <cell/cell.h>
#include <cell/internal/table/time_form.h>
#include <cell/internal/table/time_round.h>
#include <cell/internal/table/time_unit.h>

bool time_names_a_row(const struct schema *schema, size_t i)
{
	const struct table_table *table = schema->told;

	for (size_t k = 0; k < table->n_references; k++)
		if (table->references[k].column == schema->columns[i].told->number)
			return true;
	for (const struct schema_key *key = schema->keys; key < schema->keys + schema->n_keys;
	     key++)
		for (size_t k = 0; key->is_unique && k < key->n; k++)
			if (key->columns[k] == i)
				return true;
	return false;
}

static bool is_finer(struct value value, const struct table_column *column, int64_t unit_us)
{
	struct value item;

	if (value.kind == VALUE_INT)
		return time_unit_floor(unit_us, value.integer) != value.integer;
	while (value.kind == VALUE_LIST && value_next(&value, column->type, &item))
		if (time_unit_floor(unit_us, item.integer) != item.integer)
			return true;
	return false;
}

int row_time_round(const struct schema *schema, size_t i, struct value *value,
		   struct cell_error *err)
{
	const struct table_column *column = schema->columns[i].told;
	const int64_t unit_us = time_unit_of(column);

	if (unit_us == 1 || !is_finer(*value, column, unit_us))
		return 0;
	if (column->repeated || time_names_a_row(schema, i))
		return cell_fail(err, CELL_OUT_OF_RANGE,
				 "%s.%s: round the time to a multiple of %lld microseconds",
				 schema->told->name, column->name, (long long)unit_us);
	value->integer = time_unit_floor(unit_us, value->integer);
	return 0;
}
