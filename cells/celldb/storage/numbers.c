#include "numbers.h"

#include "walk.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>

int64_t numbers_value(const struct value *value)
{
	if (value->kind == VALUE_INT)
		return value->integer;
	if (value->kind == VALUE_UINT && value->natural <= INT64_MAX)
		return (int64_t)value->natural;
	return 0;
}

int64_t numbers_limit(const struct table_column *column)
{
	if (column->type == TABLE_COLUMN_TYPE_INT32)
		return INT32_MAX;
	if (column->type == TABLE_COLUMN_TYPE_UINT32)
		return UINT32_MAX;
	return INT64_MAX;
}

int numbers_find(const struct view *view, const struct catalog_peer *peer,
		 const struct table_next_request *in, const struct catalog_table **ret_table,
		 size_t *ret_column, struct cell_error *err)
{
	const struct catalog_version *version;
	int i, r = catalog_find(view->catalog, view->txn, in->table, peer, &version, err);

	if (r == 0)
		r = catalog_check_write(peer, version->table, err);
	if (r < 0)
		return r;
	i = schema_column_by_number(version->table->schema, in->column);
	if (i < 0 || !version->table->schema->columns[i].told->serial)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%s has no serial column %u",
				 version->table->name, in->column);
	*ret_table = version->table;
	*ret_column = (size_t)i;
	return 0;
}

/* The index that has rows in the order of COLUMN, and forbids two with one number. */
static size_t index_of(const struct catalog_table *table, size_t column)
{
	for (size_t i = 0; i < table->n_indexes; i++) {
		const struct schema_key *key = &table->indexes[i].key;

		if (key->n == 1 && key->columns[0] == column && (i == 0 || key->is_unique))
			return i;
	}
	return table->n_indexes;
}

bool numbers_are_unique(const struct catalog_table *table, size_t column)
{
	return index_of(table, column) < table->n_indexes;
}

/* All rows, or those at and behind FROM. */
static int range_make(struct range *range, const struct catalog_table *table, size_t column,
		      const int64_t *from, struct cell_arena *arena, struct cell_error *err)
{
	const struct schema_key *key = &table->indexes[range->index].key;
	struct layout_key *least = key->descending ? &range->high : &range->low;
	struct value *values = rows_values(table, arena);
	size_t len;
	int r;

	if (!values)
		return no_memory(err, "a number");
	if (range->index == 0)
		layout_rows(&range->low, table->id);
	else
		layout_index(&range->low, table->id, table->indexes[range->index].id);
	range->high = range->low;
	if (!from)
		return 0;
	values[column] =
		value_kind_of(table->schema->columns[column].told->type) == VALUE_UINT
			? (struct value){ .kind = VALUE_UINT, .natural = (uint64_t)*from }
			: (struct value){ .kind = VALUE_INT, .integer = *from };
	r = row_key(table->schema, key, values, 1, false, least->bytes + least->len,
		    sizeof least->bytes - least->len, &len, err);
	least->len += r == 0 ? len : 0;
	return r;
}

int numbers_taken(const struct view *view, const struct catalog_table *table, size_t column,
		  int64_t from, bool is_last, int64_t *ret, struct cell_arena *arena,
		  struct cell_error *err)
{
	struct range range = { .table = table, .index = index_of(table, column) };
	struct value *values = rows_values(table, arena);
	struct walk_row row;
	size_t n;
	struct walk walk;
	int r;

	if (range.index == table->n_indexes)
		return CELL_STORE_ABSENT;
	if (values)
		r = range_make(&range, table, column, is_last ? NULL : &from, arena, err);
	else
		r = no_memory(err, "a number");
	if (r == 0)
		r = walk_open(&walk, view->txn, &range,
			      is_last != schema_key_descends(&table->indexes[range.index].key,
							     0),
			      err);
	if (r < 0)
		return r;
	r = walk_next(&walk, view, 1, &row, &n, err);
	if (r == 0)
		r = row_decode(table->stored, row.row.bytes.at, row.row.bytes.len, values,
			       arena, err);
	if (r == 0)
		*ret = numbers_value(&values[column]);
	walk_close(&walk);
	return r;
}
