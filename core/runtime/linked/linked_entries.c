#include "linked_entries.h"

#include "../table-client/table_column.h"
#include "../table-client/tables.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <stdlib.h>

/*
 * A handler changes a map as plain memory. So we keep each row as it was loaded, and compare
 * afterwards. Most entries stay the same and in their place. Those are neither sorted nor, if
 * their memory can be compared, encoded.
 */

static int map_no_memory(struct cell_call *call, const struct kept_map *map)
{
	return no_memory(cell_error_slot(call), "the entries of %s",
			 map->record->table->name);
}

static int entry_decode(struct cell_call *call, const struct cell_table *table,
			struct cell_bytes row, void *entry)
{
	const struct table_row_type type = table_row_type_of(table);

	return table_row_decode(&type, entry, row.at, row.len, 0, cell_arena(call),
				cell_error_slot(call));
}

/* --- loading --- */

static int row_keep(struct cell_call *call, struct kept_map *map, struct cell_bytes row)
{
	struct cell_arena *arena = cell_arena(call);

	row.at = arena_copy(arena, row.at, row.len);
	if (!row.at || !array_push(arena, map->was, map->n_was))
		return map_no_memory(call, map);
	map->was[map->n_was - 1] = row;
	/* Decoding in place may end a text behind its row. */
	map->lent_len += row.len + 1;
	return 0;
}

static int rows_read(struct cell_call *call, struct kept_map *map)
{
	struct cell_cursor all = table_scan_encoded(call, map->record->table);
	const struct cell_bytes *row;
	int r = 0, end;

	while (r == 0 && (row = cell_cursor_next(&all)))
		r = row_keep(call, map, *row);
	end = cell_cursor_end(&all);
	return r < 0 ? r : end;
}

static int entries_decode(struct cell_call *call, struct kept_map *map, uint8_t *entries)
{
	const struct table_row_type type = table_row_type_of(map->record->table);
	struct cell_arena *arena = cell_arena(call);
	struct cell_error *err = cell_error_slot(call);
	const struct cell_arena_mark mark = cell_arena_mark(arena);
	uint8_t *row = map->lent;

	for (size_t i = 0; i < map->n_was; i++) {
		const struct cell_bytes was = map->was[i];
		int r;

		memcpy(row, was.at, was.len);
		row[was.len] = 0;
		r = table_row_decode(&type, entries + i * type.size, row, was.len,
				     CELL_DECODE_IN_PLACE, arena, err);
		if (r < 0)
			return r;
		row += was.len + 1;
	}
	/* Lists and nested values have taken memory, whose changes no copy would show. */
	if (cell_arena_mark(arena).at != mark.at)
		return 0;
	map->lent_before = arena_copy(arena, map->lent, map->lent_len);
	map->entries_before = arena_copy(arena, entries, map->n_was * type.size);
	return map->lent_before && map->entries_before ? 0 : map_no_memory(call, map);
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
	map->lent = cell_arena_alloc(cell_arena(call), map->lent_len);
	if (!entries || !map->lent)
		return map_no_memory(call, map);
	r = entries_decode(call, map, entries);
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

/* A map after its handler. */
struct diff {
	struct cell_call *call;
	const struct kept_map *map;
	const void **same; /* the entries that equal the row of their place, by rising key */
	size_t n_same;
	const void **others;
	size_t n_others;
	struct cell_bytes *left; /* the rows that are not among SAME, by rising key */
	size_t n_left;
	size_t at; /* the next of LEFT */
	void *old; /* room for one entry */
};

/* 1 if ENTRY is encoded as ROW, else 0; or an error. */
static int entry_matches(const struct diff *it, const void *entry, struct cell_bytes row)
{
	const struct cell_arena_mark mark = cell_mark(it->call);
	struct cell_bytes is;
	int r = table_row_bytes(it->call, it->map->record->table, entry, cell_arena(it->call),
				&is.at, &is.len);

	if (r < 0)
		return r;
	r = is.len == row.len && memcmp(is.at, row.at, is.len) == 0;
	cell_rewind(it->call, mark);
	return r;
}

/* Fill the lists of IT from the N entries at FIRST. */
static int diff_make(struct diff *it, const uint8_t *first, size_t n)
{
	const struct kept_map *map = it->map;
	const size_t size = map->record->table->row_size;
	const bool is_lent_same =
		map->lent_before && memcmp(map->lent, map->lent_before, map->lent_len) == 0;

	for (size_t i = 0; i < n; i++) {
		const uint8_t *entry = first + i * size;
		int r = 0;

		if (i < map->n_was && is_lent_same)
			r = memcmp(entry, map->entries_before + i * size, size) == 0;
		else if (i < map->n_was)
			r = entry_matches(it, entry, map->was[i]);
		if (r < 0)
			return r;
		if (r) {
			it->same[it->n_same++] = entry;
			continue;
		}
		it->others[it->n_others++] = entry;
		if (i < map->n_was)
			it->left[it->n_left++] = map->was[i];
	}
	for (size_t i = n; i < map->n_was; i++)
		it->left[it->n_left++] = map->was[i];
	return 0;
}

/* The first of the sorted others whose key is among SAME too; n_others if there is none. */
static size_t twin_find(const struct diff *it)
{
	const struct cell_table *table = it->map->record->table;
	size_t low = 0;

	for (size_t i = 0; i < it->n_others; i++)
		for (size_t high = it->n_same; low < high;) {
			const size_t middle = low + (high - low) / 2;
			const int order = table_key_compare(table, 0, 1, it->same[middle],
							    it->others[i]);

			if (order == 0)
				return i;
			if (order < 0)
				low = middle + 1;
			else
				high = middle;
		}
	return it->n_others;
}

static int others_sort(struct diff *it)
{
	const struct cell_table *table = it->map->record->table;
	const size_t n = it->n_others;
	size_t twice = disorder_find(table, it->others, n);
	char key[CELL_ERROR_TEXT_MAX];

	if (twice < n) {
		qsort_r(it->others, n, sizeof *it->others, entry_order, (void *)table);
		twice = disorder_find(table, it->others, n);
	}
	if (twice == n)
		twice = twin_find(it);
	if (twice == n)
		return 0;
	return call_refuse(it->call, CELL_INVALID_ARGUMENT, "the map '%s' has the %s twice",
			   it->map->column->name,
			   table_key_print(table, 0, it->others[twice], key, sizeof key));
}

/*
 * Delete the rows before ENTRY, and write it unless its row is the same. NULL stands behind
 * the last entry.
 */
static int merge_step(struct diff *it, const void *entry)
{
	const struct cell_table *table = it->map->record->table;
	struct cell_bytes is = { 0 };
	int r = 0;

	if (entry)
		r = table_row_bytes(it->call, table, entry, cell_arena(it->call), &is.at,
				    &is.len);
	for (; r == 0 && it->at < it->n_left; it->at++) {
		const struct cell_bytes was = it->left[it->at];
		int order;

		if (entry && was.len == is.len && memcmp(was.at, is.at, is.len) == 0) {
			it->at++;
			return 0;
		}
		r = entry_decode(it->call, table, was, it->old);
		if (r < 0)
			return r;
		order = entry ? table_key_compare(table, 0, 1, it->old, entry) : -1;
		if (order > 0)
			break;
		/* The database may spell the row otherwise, or know more of its members. */
		if (order == 0)
			r = entry_matches(it, it->old, is);
		else
			r = cell_table_delete(it->call, table, it->old);
	}
	if (r)
		return r < 0 ? r : 0;
	return entry ? cell_table_put(it->call, table, entry) : 0;
}

static int map_store(struct cell_call *call, const struct kept_map *map, void *state)
{
	const size_t n = column_count(map->column, state);
	const uint8_t *first = column_pointer(map->column, state);
	struct cell_arena *arena = cell_arena(call);
	struct diff diff = {
		.call = call,
		.map = map,
		.same = cell_arena_alloc(arena, map->n_was * sizeof *diff.same),
		.others = cell_arena_calloc(arena, n + 1, sizeof *diff.others),
		.left = cell_arena_alloc(arena, map->n_was * sizeof *diff.left),
		.old = cell_arena_alloc(arena, map->record->table->row_size),
	};
	int r;

	if (!diff.same || !diff.others || !diff.left || !diff.old)
		return map_no_memory(call, map);
	if (n && !first)
		return call_refuse(call, CELL_INVALID_ARGUMENT,
				   "the map '%s' is NULL, but its count is %zu",
				   map->column->name, n);
	r = diff_make(&diff, first, n) ?: others_sort(&diff);
	for (size_t i = 0; r == 0 && i <= diff.n_others; i++)
		r = merge_step(&diff, diff.others[i]);
	*(bool *)column_member_of(map->column, state) = n > 0;
	return r;
}

const struct cell_entries_steps cell_entries_steps = { .load = map_load, .store = map_store };
