/* Encrypted columns, sealed anew with the newest key. */
#include "alter_rows.h"
#include "engine.h"
#include "../storage/entries.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <string.h>

static int row_reseal(struct engine *engine, const struct catalog_table *table,
		      struct cell_store_bytes key, struct cell_store_bytes value,
		      struct cell_arena *arena, struct cell_error *err)
{
	struct value *values = rows_values(table, arena);
	struct rows_row row;
	uint8_t *copy;
	int r;

	copy = cell_arena_alloc(arena, value.len);
	if (!values || !copy)
		return no_memory(err, "a row");
	memcpy(copy, value.at, value.len);
	r = rows_split((struct cell_store_bytes){ copy, value.len }, &row, err);
	if (r == 0)
		r = rows_decode(&engine->view, table, key, row.bytes, values, arena, err);
	if (r < 0)
		return r;
	return rows_rewrite(&engine->view, table, key, &row, values, arena, err);
}

static int table_reseal(struct engine *engine, const struct catalog_table *table,
			uint64_t *ret_rows, struct cell_arena *arena, struct cell_error *err)
{
	struct layout_key begin;
	struct entries all = { .txn = &engine->txn, .begin = &begin };
	int r = 0;

	layout_rows(&begin, table->id);
	while (entries_step(&all, &r, err)) {
		struct cell_arena_mark mark = cell_arena_mark(arena);
		uint8_t own[CELL_STORE_KEY_MAX];
		size_t len = all.key.len - LAYOUT_ROWS_SIZE;

		memcpy(own, (const uint8_t *)all.key.at + LAYOUT_ROWS_SIZE, len);
		r = row_reseal(engine, table, (struct cell_store_bytes){ own, len },
			       all.value, arena, err);
		cell_arena_rewind(arena, mark);
		*ret_rows += r >= 0;
	}
	return r;
}

int engine_forget_log(struct engine *engine, const struct catalog_table *table,
		      struct cell_arena *arena, struct cell_error *err)
{
	struct record_table record;
	struct cell_store_bytes bytes;
	struct layout_key key;
	int r;

	layout_table(&key, table->id);
	r = cell_store_get(&engine->txn, layout_bytes(&key), &bytes, err);
	if (r == CELL_STORE_ABSENT)
		return cell_fail(err, CELL_DATA_LOSS, "table '%s' is gone", table->name);
	if (r == 0)
		r = record_table_decode(&record, bytes, arena, err);
	if (r < 0)
		return r;
	record.log_from = engine->meta.version;
	bytes = record_table_encode(&record, arena);
	if (!bytes.at)
		return no_memory(err, "a table");
	return cell_store_put(&engine->txn, layout_bytes(&key), bytes, err);
}

int engine_may_reseal(const struct engine *engine, struct cell_error *err)
{
	size_t n = participants_count(engine->participants);

	if (n)
		return cell_fail(
			err, CELL_ABORTED,
			"%zu transaction%s prepared and not decided: `cell txn list`; try again "
			"when there is none",
			n, n == 1 ? " is" : "s are");
	return 0;
}

int engine_reseal(struct engine *engine, uint64_t *ret_rows, struct cell_error *err)
{
	const struct catalog_table *const *tables;
	struct cell_arena arena;
	size_t n;
	int r = engine_may_reseal(engine, err);

	*ret_rows = 0;
	tables = catalog_tables(engine->view.catalog, &n);
	cell_arena_init(&arena, 0);
	for (size_t i = 0; r == 0 && i < n; i++) {
		/*
		 * A rider may keep encrypted columns that the declaration here does not have.
		 */
		if (!tables[i]->has_sealed && engine->rider)
			engine_alter(engine, tables[i]->id);
		if (!tables[i]->has_sealed)
			continue;
		engine->grows = true;
		engine_alter(engine, tables[i]->id);
		r = alter_rows_expect(engine, tables[i], err);
		if (r == 0)
			r = backfill_give_up(engine, tables[i]->id, &arena, err);
		if (r == 0)
			r = table_reseal(engine, tables[i], ret_rows, &arena, err);
		/* What the log has is sealed with keys that will be forgotten. */
		if (r == 0)
			r = engine_forget_log(engine, tables[i], &arena, err);
		cell_arena_reset(&arena);
	}
	cell_arena_deinit(&arena);
	return r;
}
