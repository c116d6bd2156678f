/* Numbers of serial columns. */
#include "engine.h"
#include "../storage/numbers.h"
#include "../storage/entries.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>

static int column_of(const struct catalog_table *table, uint32_t number, size_t *ret,
		     struct cell_error *err)
{
	int i = schema_column_by_number(table->schema, number);

	if (i < 0 || !table->schema->columns[i].told->serial)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%s has no serial column %u",
				 table->name, number);
	*ret = (size_t)i;
	return 0;
}

/* The largest number in the column: where it begins if the table had rows before it counted. */
static int largest(struct engine *engine, const struct catalog_table *table, size_t column,
		   int64_t *ret, struct cell_arena *arena, struct cell_error *err)
{
	struct layout_key begin;
	struct entries all = { .txn = &engine->txn, .begin = &begin };
	int r = 0;

	*ret = 0;
	layout_rows(&begin, table->id);
	while (entries_step(&all, &r, err)) {
		struct cell_arena_mark mark = cell_arena_mark(arena);
		struct value *values = rows_values(table, arena);
		struct rows_row row = { 0 };

		r = values ? rows_split(all.value, &row, err) : no_memory(err, "a row");
		if (r == 0)
			r = row_decode(table->stored, row.bytes.at, row.bytes.len, values, arena, err);
		if (r == 0 && numbers_value(&values[column]) > *ret)
			*ret = numbers_value(&values[column]);
		cell_arena_rewind(arena, mark);
	}
	return r;
}

static int64_t limit_of(const struct table_column *column)
{
	if (column->type == TABLE_COLUMN_TYPE_INT32)
		return INT32_MAX;
	if (column->type == TABLE_COLUMN_TYPE_UINT32)
		return UINT32_MAX;
	return INT64_MAX;
}

/*
 * Move *FIRST on until N numbers from there are nobody's: behind the largest that a row has,
 * or, if that leaves too few up to LIMIT, into the next gap, with steps that grow.
 */
static int skip_taken(struct engine *engine, const struct catalog_table *table, size_t column,
		      uint32_t n, int64_t limit, int64_t *first, struct cell_arena *arena,
		      struct cell_error *err)
{
	int64_t taken, last = 0, step = 1;

	while (*first <= limit - (int64_t)n) {
		int r = numbers_taken(&engine->view, table, column, *first, false, &taken,
				      arena, err);

		if (r < 0)
			return r;
		if (r == CELL_STORE_ABSENT || taken - *first >= (int64_t)n)
			return 0;
		if (!last)
			r = numbers_taken(&engine->view, table, column, 0, true, &last, arena,
					  err);
		if (r < 0)
			return r;
		if (last < limit - (int64_t)n) {
			*first = last + 1;
			return 0;
		}
		*first = taken > limit - step ? limit : taken + step;
		step = step > limit / 2 ? limit : step * 2;
	}
	return 0;
}

int engine_next(struct engine *engine, const struct catalog_peer *peer,
		const struct table_next_request *in, uint32_t n, int64_t *ret_first,
		struct cell_arena *arena, struct cell_error *err)
{
	const struct catalog_version *version;
	struct cell_store_bytes bytes;
	struct layout_key key;
	uint8_t next[8];
	size_t column = 0;
	int64_t limit, first = 1;
	int r = catalog_find(engine->view.catalog, &engine->txn, in->table, peer, &version, err);

	if (r == 0)
		r = column_of(version->table, in->column, &column, err);
	if (r < 0)
		return r;
	layout_sequence(&key, version->table->id, in->column);
	r = cell_store_get(&engine->txn, layout_bytes(&key), &bytes, err);
	if (r == 0 && bytes.len == sizeof next) {
		first = (int64_t)cell_load_u64(bytes.at);
	} else if (r >= 0) {
		r = largest(engine, version->table, column, &first, arena, err);
		first++;
	}
	limit = limit_of(version->table->schema->columns[column].told);
	if (r >= 0)
		r = skip_taken(engine, version->table, column, n, limit, &first, arena, err);
	if (r < 0)
		return r;
	if (first > limit - (int64_t)n)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED, "%s.%s has no numbers left",
				 version->table->name,
				 version->table->schema->columns[column].told->name);
	cell_store_u64(next, (uint64_t)first + n);
	engine->is_dirty = engine->grows = true;
	r = cell_store_put(&engine->txn, layout_bytes(&key),
			   (struct cell_store_bytes){ next, sizeof next }, err);
	if (r == 0)
		*ret_first = first;
	return r;
}
