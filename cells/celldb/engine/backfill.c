#include "backfill.h"

#include "../storage/entries.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <string.h>

/* A slice also ends after so many bytes of rows. */
#define SLICE_BYTES ((size_t)1 << 20)
#define STAMP_BYTES 16

/* One backfill, in one transaction. */
struct work {
	struct engine *engine;
	struct record_backfill *backfill;
	struct cell_arena *arena;
};

static bool is_same(struct cell_store_bytes a, struct cell_store_bytes b)
{
	return a.len == b.len && (!a.len || memcmp(a.at, b.at, a.len) == 0);
}

static int copy(struct cell_arena *arena, struct cell_store_bytes from,
		struct cell_store_bytes *ret, struct cell_error *err)
{
	*ret = (struct cell_store_bytes){ arena_copy(arena, from.at, from.len), from.len };
	if (!ret->at)
		return no_memory(err, "a new index");
	return 0;
}

/* ---- the stamp ---- */

static void stamp_make(const struct record_meta *meta, uint8_t out[static STAMP_BYTES])
{
	cell_store_u64(out, meta->version);
	cell_store_u64(out + 8, meta->generation);
}

int backfill_stamp_read(struct engine *engine, struct cell_error *err)
{
	struct cell_store_bytes stored;
	uint8_t stamp[STAMP_BYTES];
	struct layout_key key;
	int r;

	/* Only this engine makes one, or it is reloaded. */
	if (engine->backfills == ENGINE_BACKFILLS_NONE)
		return 0;
	layout_backfill_stamp(&key);
	r = cell_store_get(&engine->txn, layout_bytes(&key), &stored, err);
	if (r < 0)
		return r;
	stamp_make(&engine->durable, stamp);
	if (r == CELL_STORE_ABSENT)
		engine->backfills = ENGINE_BACKFILLS_NONE;
	else if (is_same(stored, (struct cell_store_bytes){ stamp, sizeof stamp }))
		engine->backfills = ENGINE_BACKFILLS_CURRENT;
	else
		engine->backfills = ENGINE_BACKFILLS_STALE;
	return 0;
}

int backfill_stamp_write(struct engine *engine, struct cell_error *err)
{
	struct layout_key begin, key;
	struct entries all = { .txn = &engine->txn, .begin = &begin };
	uint8_t stamp[STAMP_BYTES];
	bool has_any = false;
	int r = 0;

	if (engine->backfills == ENGINE_BACKFILLS_NONE)
		return 0;
	layout_backfills(&begin);
	while (entries_step(&all, &r, err))
		has_any = true;
	layout_backfill_stamp(&key);
	stamp_make(&engine->meta, stamp);
	if (r == 0 && !has_any)
		r = cell_store_delete(&engine->txn, layout_bytes(&key), err);
	else if (r == 0 && engine->backfills == ENGINE_BACKFILLS_CURRENT)
		r = cell_store_put(&engine->txn, layout_bytes(&key),
				   (struct cell_store_bytes){ stamp, sizeof stamp }, err);
	return r < 0 ? engine_spoil(engine, r) : 0;
}

/* ---- records ---- */

static int save(const struct work *work, struct cell_error *err)
{
	struct engine *engine = work->engine;
	struct cell_store_bytes bytes;
	struct layout_key key;

	work->backfill->at_us = (uint64_t)engine->expiry_us;
	bytes = record_backfill_encode(work->backfill, work->arena);
	if (!bytes.at)
		return no_memory(err, "a new index");
	engine->is_dirty = true;
	if (engine->backfills == ENGINE_BACKFILLS_NONE)
		engine->backfills = ENGINE_BACKFILLS_CURRENT;
	layout_backfill(&key, work->backfill->table, work->backfill->index.id);
	return cell_store_put(&engine->txn, layout_bytes(&key), bytes, err);
}

int backfill_forget(struct engine *engine, const struct record_backfill *backfill,
		    struct cell_error *err)
{
	struct layout_key key;
	int r;

	engine->is_dirty = true;
	layout_backfill(&key, backfill->table, backfill->index.id);
	r = cell_store_delete(&engine->txn, layout_bytes(&key), err);
	return r < 0 ? r : 0;
}

static int give_up(const struct work *work, struct cell_error *err)
{
	work->backfill->state = BACKFILL_REMOVING;
	work->backfill->from = (struct cell_store_bytes){ .at = NULL };
	return save(work, err);
}

int backfill_give_up(struct engine *engine, uint32_t table, struct cell_arena *arena,
		     struct cell_error *err)
{
	struct backfills all;
	int r;

	if (engine->backfills == ENGINE_BACKFILLS_NONE)
		return 0;
	r = backfills_read(&engine->txn, table, arena, &all, err);
	for (size_t i = 0; r == 0 && i < all.n; i++) {
		const struct work work = { engine, &all.at[i], arena };

		if (backfill_is_live(work.backfill))
			r = give_up(&work, err);
	}
	return r;
}

int backfill_remove(struct engine *engine, uint32_t table, uint16_t index,
		    struct cell_arena *arena, struct cell_error *err)
{
	struct record_backfill backfill = { .table = table, .index.id = index };

	return give_up(&(struct work){ engine, &backfill, arena }, err);
}

static int stale_give_up(struct engine *engine, struct cell_arena *arena,
			 struct cell_error *err)
{
	if (engine->backfills != ENGINE_BACKFILLS_STALE)
		return 0;
	engine->backfills = ENGINE_BACKFILLS_CURRENT;
	return backfill_give_up(engine, 0, arena, err);
}

/* ---- the start ---- */

bool backfill_is_for(const struct record_backfill *backfill,
		     const struct backfill_request *request)
{
	const struct record_index *index = &backfill->index;

	return backfill->table == request->table && index->is_unique == request->is_unique &&
	       index->n == request->n &&
	       memcmp(index->columns, request->columns, index->n * sizeof *index->columns) ==
		       0;
}

/* The table's own record gives the id. So an earlier release never uses it either. */
static int id_take(struct engine *engine, uint32_t table, uint16_t *ret_id,
		   struct cell_arena *arena, struct cell_error *err)
{
	struct cell_store_bytes bytes;
	struct record_table record;
	struct layout_key key;
	int r;

	layout_table(&key, table);
	r = cell_store_get(&engine->txn, layout_bytes(&key), &bytes, err);
	if (r == CELL_STORE_ABSENT)
		return cell_fail(err, CELL_ABORTED, "the table was dropped meanwhile");
	if (r == 0)
		r = record_table_decode(&record, bytes, arena, err);
	if (r < 0)
		return r;
	if (record.next_index == UINT16_MAX)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED, "the table has had %u indexes",
				 UINT16_MAX);
	*ret_id = record.next_index++;
	bytes = record_table_encode(&record, arena);
	if (!bytes.at)
		return no_memory(err, "a new index");
	engine_alter(engine, table);
	return cell_store_put(&engine->txn, layout_bytes(&key), bytes, err);
}

int backfill_start(struct engine *engine, const struct backfill_request *request,
		   struct cell_arena *arena, struct cell_error *err)
{
	const struct catalog_table *table =
		catalog_by_id(engine->view.catalog, request->table);
	struct record_backfill backfill = { .table = request->table,
					    .index = { .is_unique = request->is_unique,
						       .n = request->n,
						       .columns = request->columns },
					    .state = BACKFILL_FILLING };
	struct backfills all;
	int r = stale_give_up(engine, arena, err);

	if (r == 0)
		r = backfills_read(&engine->txn, request->table, arena, &all, err);
	if (r < 0)
		return r;
	for (size_t i = 0; i < all.n; i++)
		if (backfill_is_live(&all.at[i]) && backfill_is_for(&all.at[i], request))
			return 0;
	if (table && request->n > table->schema->n_columns)
		return cell_fail(err, CELL_ABORTED, "the table has lost columns meanwhile");
	r = id_take(engine, request->table, &backfill.index.id, arena, err);
	if (r < 0)
		return r;
	engine->grows = true;
	return save(&(struct work){ engine, &backfill, arena }, err);
}

/* ---- entries ---- */

/* Give ENTRY to the row KEY. If another row has it, the backfill fails. */
static int entry_put(const struct work *work, const struct backfill_entry *entry,
		     struct cell_store_bytes key, struct cell_error *err)
{
	struct cell_store_bytes *duplicates = work->backfill->duplicates, holder;
	struct engine *engine = work->engine;
	int r = cell_store_get(&engine->txn, layout_bytes(&entry->place), &holder, err);

	if (r == CELL_STORE_ABSENT) {
		engine->meta.has_hashes |= entry->has_hash;
		return cell_store_put(&engine->txn, layout_bytes(&entry->place), key, err);
	}
	if (r < 0 || is_same(holder, key))
		return r;
	r = copy(work->arena, holder, &duplicates[0], err);
	if (r == 0)
		r = copy(work->arena, key, &duplicates[1], err);
	if (r < 0)
		return r;
	return give_up(work, err);
}

/* A row that no slice has read yet may have the same values as the row that holds ENTRY. */
static int entry_delete(const struct work *work, const struct backfill_entry *entry,
			struct cell_store_bytes key, struct cell_error *err)
{
	struct cell_store_txn *txn = &work->engine->txn;
	struct cell_store_bytes holder;
	int r = cell_store_get(txn, layout_bytes(&entry->place), &holder, err);

	if (r == 0 && is_same(holder, key))
		r = cell_store_delete(txn, layout_bytes(&entry->place), err);
	return r < 0 ? r : 0;
}

/* ---- commits ---- */

/* Delete the entry of ROW as it was, or put that of ROW as it IS_AFTER the commit. */
static int row_follow(const struct work *work, const struct draft_row *row, bool is_after,
		      struct cell_error *err)
{
	const struct value *values = is_after ? row->after : row->before;
	const struct record_index *index = &work->backfill->index;
	struct backfill_entry entry, other;
	int r;

	if (!values || !row->is_changed || row->table->id != work->backfill->table)
		return 0;
	r = backfill_entry_of(row->table, index, values, row->key, &entry, err);
	if (r == 0 && row->before && row->after) {
		r = backfill_entry_of(row->table, index, is_after ? row->before : row->after,
				      row->key, &other, err);
		if (r == 0 && backfill_entry_is_same(&entry, &other))
			return 0;
	}
	if (r < 0)
		return r;
	if (is_after)
		return entry_put(work, &entry, row->key, err);
	return entry_delete(work, &entry, row->key, err);
}

static int rows_follow(const struct work *work, const struct draft *draft, bool is_after,
		       struct cell_error *err)
{
	const struct draft_row *row = draft->first;
	int r = 0;

	for (; r == 0 && row && backfill_is_live(work->backfill); row = row->next)
		r = row_follow(work, row, is_after, err);
	return r;
}

int backfill_follow(struct engine *engine, const struct draft *draft, struct cell_error *err)
{
	struct backfills all;
	int r = backfills_read(&engine->txn, 0, draft->arena, &all, err);

	for (size_t i = 0; r == 0 && i < all.n; i++) {
		const struct work work = { engine, &all.at[i], draft->arena };

		/* All old entries go first: rows may swap unique values. */
		r = rows_follow(&work, draft, false, err);
		if (r == 0)
			r = rows_follow(&work, draft, true, err);
	}
	return r;
}

/* ---- slices ---- */

/* Copies of what the store has: writing moves that. */
struct slice {
	struct cell_store_bytes keys[BACKFILL_SLICE_ROWS], values[BACKFILL_SLICE_ROWS];
	size_t n, size_bytes;
	struct cell_store_bytes next; /* the key behind them; .at is NULL at the end */
};

static int slice_add(struct slice *slice, struct cell_store_bytes key,
		     struct cell_store_bytes value, struct cell_arena *arena,
		     struct cell_error *err)
{
	int r;

	if (slice->n == BACKFILL_SLICE_ROWS || slice->size_bytes >= SLICE_BYTES)
		return copy(arena, key, &slice->next, err);
	r = copy(arena, key, &slice->keys[slice->n], err);
	if (r == 0)
		r = copy(arena, value, &slice->values[slice->n], err);
	slice->n++;
	slice->size_bytes += value.len;
	return r;
}

/* The backfill's next slice of the entries whose keys begin with BEGIN. */
static int slice_read(const struct work *work, const struct layout_key *begin,
		      struct slice *slice, struct cell_error *err)
{
	struct cell_store_bytes from = work->backfill->from, key, value;
	struct cell_store_cursor cursor;
	int r = cell_store_cursor_open(&work->engine->txn, &cursor, err);

	if (r < 0)
		return r;
	if (!from.at)
		from = layout_bytes(begin);
	r = cell_store_seek(&cursor, from, false, &key, &value, err);
	while (r == 0 && !slice->next.at && layout_begins(key, begin)) {
		r = slice_add(slice, key, value, work->arena, err);
		if (r == 0)
			r = cell_store_next(&cursor, false, &key, &value, err);
	}
	cell_store_cursor_close(&cursor);
	return r < 0 ? r : 0;
}

/* An indexed column is not encrypted, so no key is needed. */
static int row_fill(const struct work *work, const struct catalog_table *table,
		    struct cell_store_bytes place, struct cell_store_bytes value,
		    struct cell_error *err)
{
	const struct cell_store_bytes key = { (const uint8_t *)place.at + LAYOUT_ROWS_SIZE,
					      place.len - LAYOUT_ROWS_SIZE };
	struct value *values = rows_values(table, work->arena);
	struct backfill_entry entry;
	struct rows_row row;
	int r;

	if (!values)
		return no_memory(err, "a new index");
	r = rows_split(value, &row, err);
	if (r == 0)
		r = row_decode(table->stored, row.bytes.at, row.bytes.len, values,
			       work->arena, err);
	if (r == 0)
		r = backfill_entry_of(table, &work->backfill->index, values, key, &entry,
				      err);
	if (r < 0)
		return r;
	return entry_put(work, &entry, key, err);
}

static int slice_fill(const struct work *work, struct slice *slice, struct cell_error *err)
{
	struct record_backfill *backfill = work->backfill;
	const struct catalog_table *table =
		catalog_by_id(work->engine->view.catalog, backfill->table);
	struct layout_key begin;
	int r;

	if (!table)
		return give_up(work, err);
	work->engine->grows = true;
	layout_rows(&begin, table->id);
	r = slice_read(work, &begin, slice, err);
	for (size_t i = 0; r == 0 && i < slice->n && backfill_is_live(backfill); i++)
		r = row_fill(work, table, slice->keys[i], slice->values[i], err);
	if (r < 0 || !backfill_is_live(backfill))
		return r;
	backfill->rows += slice->n;
	backfill->from = slice->next;
	if (!slice->next.at)
		backfill->state = BACKFILL_READY;
	return save(work, err);
}

static int slice_remove(const struct work *work, struct slice *slice, struct cell_error *err)
{
	struct record_backfill *backfill = work->backfill;
	struct layout_key begin;
	int r;

	layout_index(&begin, backfill->table, backfill->index.id);
	r = slice_read(work, &begin, slice, err);
	for (size_t i = 0; r >= 0 && i < slice->n; i++)
		r = cell_store_delete(&work->engine->txn, slice->keys[i], err);
	if (r < 0)
		return r;
	if (!slice->next.at && !backfill->duplicates[0].at)
		return backfill_forget(work->engine, backfill, err);
	backfill->from = slice->next;
	if (!slice->next.at)
		backfill->state = BACKFILL_FAILED;
	return save(work, err);
}

/* One that fills comes first: a migration may wait for it. */
static struct record_backfill *due_find(const struct backfills *all, uint64_t now_us)
{
	struct record_backfill *due = NULL;

	for (size_t i = 0; i < all->n; i++) {
		if (all->at[i].state == BACKFILL_FILLING)
			return &all->at[i];
		if (!due && backfill_is_due(&all->at[i], now_us))
			due = &all->at[i];
	}
	return due;
}

int backfill_step(struct engine *engine, bool *ret_is_idle, struct cell_arena *arena,
		  struct cell_error *err)
{
	struct slice *slice = cell_arena_calloc(arena, 1, sizeof *slice);
	struct work work = { .engine = engine, .arena = arena };
	struct backfills all;
	int r;

	if (!slice)
		return no_memory(err, "a new index");
	r = stale_give_up(engine, arena, err);
	if (r == 0)
		r = backfills_read(&engine->txn, 0, arena, &all, err);
	if (r < 0)
		return r;
	work.backfill = due_find(&all, (uint64_t)engine->expiry_us);
	*ret_is_idle = !work.backfill;
	if (!work.backfill)
		return 0;
	if (work.backfill->state == BACKFILL_FILLING)
		return slice_fill(&work, slice, err);
	if (work.backfill->state == BACKFILL_REMOVING)
		return slice_remove(&work, slice, err);
	if (work.backfill->state == BACKFILL_READY)
		return give_up(&work, err);
	return backfill_forget(engine, work.backfill, err);
}
