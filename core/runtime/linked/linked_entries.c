#include "linked_entries.h"

#include "../table-client/table_column.h"
#include "../table-client/tables.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <stdlib.h>

/*
 * A handler changes a map as plain memory. So we keep each row as it was loaded, and compare
 * afterwards.
 */

static int entry_decode(struct cell_call *call, const struct cell_table *table,
			struct cell_bytes row, void *entry)
{
	const struct table_row_type type = table_row_type_of(table);

	return table_row_decode(&type, entry, row.at, row.len, 0, cell_arena(call),
				cell_error_slot(call));
}

/* --- loading --- */

static int rows_read(struct cell_call *call, struct kept_map *map)
{
	const struct cell_table *table = map->record->table;
	struct cell_cursor all = cell_table_scan(call, table, &(struct cell_scan){ 0 });
	int r = 0, end;

	for (const void *row; r == 0 && (row = cell_cursor_next(&all));) {
		struct cell_bytes *was = array_push(cell_arena(call), map->was, map->n_was);

		if (was)
			r = table_row_bytes(call, table, row, cell_arena(call), &was->at,
					    &was->len);
		else
			r = no_memory(cell_error_slot(call), "the entries of %s",
				      table->name);
	}
	end = cell_cursor_end(&all);
	return r < 0 ? r : end;
}

static int map_load(struct cell_call *call, struct kept_map *map, void *state)
{
	const struct cell_table *table = map->record->table;
	void *member = column_member_of(map->column, state);
	uint8_t *entries;
	int r = rows_read(call, map);

	if (r < 0)
		return r;
	/* The state was renamed, moved or restored without this table. */
	if (*(const bool *)member && !map->n_was)
		return call_refuse(
			call, CELL_FAILED_PRECONDITION,
			"the map '%s' had entries, but table %s/%s has none: give "
			"entries(name =) the table that has them, or put them back",
			map->column->name, table->store, table->name);
	/* db::dropped has removed an earlier map of this name, but not its table. */
	if (!*(const bool *)member && map->n_was)
		return call_refuse(
			call, CELL_FAILED_PRECONDITION,
			"the map '%s' is empty, but its table has entries, perhaps of a dropped "
			"map; to delete them, run: cell db delete %s:%s/%s --where true",
			map->column->name, table->ref->cell, table->store, table->name);
	entries = cell_arena_calloc(cell_arena(call), map->n_was + 1, table->row_size);
	if (!entries)
		return no_memory(cell_error_slot(call), "the entries of %s", table->name);
	for (size_t i = 0; r == 0 && i < map->n_was; i++)
		r = entry_decode(call, table, map->was[i], entries + i * table->row_size);
	memcpy(member, &entries, sizeof entries);
	*column_count_in(map->column, state) = map->n_was;
	return r;
}

/* --- storing --- */

static int entry_order(const void *a, const void *b, void *table)
{
	return table_key_compare(table, 0, 1, *(const void *const *)a,
				 *(const void *const *)b);
}

/* The first of N ENTRIES whose key is not above the one before it; N if there is none. */
static size_t disorder_find(const struct cell_table *table, const void **entries, size_t n)
{
	for (size_t i = 1; i < n; i++)
		if (table_key_compare(table, 0, 1, entries[i - 1], entries[i]) >= 0)
			return i;
	return n;
}

static int entries_sort(struct cell_call *call, const struct kept_map *map,
			const void **entries, size_t n)
{
	const struct cell_table *table = map->record->table;
	char key[CELL_ERROR_TEXT_MAX];
	size_t twice;

	if (disorder_find(table, entries, n) == n)
		return 0;
	qsort_r(entries, n, sizeof *entries, entry_order, (void *)table);
	twice = disorder_find(table, entries, n);
	if (twice == n)
		return 0;
	return call_refuse(call, CELL_INVALID_ARGUMENT, "the map '%s' has the %s twice",
			   map->column->name,
			   table_key_print(table, 0, entries[twice], key, sizeof key));
}

struct merge {
	struct cell_call *call;
	const struct kept_map *map;
	size_t at; /* the next row of map->was */
	void *old; /* room for one entry */
};

/*
 * Delete the rows before ENTRY, and write it unless its row is the same. NULL stands behind
 * the last entry.
 */
static int merge_step(struct merge *it, const void *entry)
{
	const struct cell_table *table = it->map->record->table;
	struct cell_bytes is = { 0 };
	int r = 0;

	if (entry)
		r = table_row_bytes(it->call, table, entry, cell_arena(it->call), &is.at,
				    &is.len);
	for (; r == 0 && it->at < it->map->n_was; it->at++) {
		const struct cell_bytes was = it->map->was[it->at];
		int order;

		if (entry && was.len == is.len && memcmp(was.at, is.at, is.len) == 0) {
			it->at++;
			return 0;
		}
		r = entry_decode(it->call, table, was, it->old);
		if (r < 0)
			return r;
		order = entry ? table_key_compare(table, 0, 1, it->old, entry) : -1;
		if (order >= 0) {
			it->at += order == 0;
			break;
		}
		r = cell_table_delete(it->call, table, it->old);
	}
	return r == 0 && entry ? cell_table_put(it->call, table, entry) : r;
}

static int map_store(struct cell_call *call, const struct kept_map *map, void *state)
{
	const struct cell_table *table = map->record->table;
	const size_t n = column_count(map->column, state);
	const uint8_t *first = column_pointer(map->column, state);
	const void **entries = cell_arena_calloc(cell_arena(call), n + 1, sizeof *entries);
	struct merge merge = { .call = call,
			       .map = map,
			       .old = cell_arena_alloc(cell_arena(call), table->row_size) };
	int r;

	if (!entries || !merge.old)
		return no_memory(cell_error_slot(call), "the entries of %s", table->name);
	if (n && !first)
		return call_refuse(call, CELL_INVALID_ARGUMENT,
				   "the map '%s' is NULL, but its count is %zu",
				   map->column->name, n);
	for (size_t i = 0; i < n; i++)
		entries[i] = first + i * table->row_size;
	r = entries_sort(call, map, entries, n);
	for (size_t i = 0; r == 0 && i <= n; i++)
		r = merge_step(&merge, entries[i]);
	*(bool *)column_member_of(map->column, state) = n > 0;
	return r;
}

const struct cell_entries_steps cell_entries_steps = { .load = map_load, .store = map_store };
