#include "backfill_work.h"

#include "../storage/entries.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <string.h>

#define STAMP_BYTES 16

static const struct catalog_table *stored_table(const struct work *work)
{
	return work->extended.schema ? &work->extended.table : work->table;
}

static bool is_same(struct cell_store_bytes a, struct cell_store_bytes b)
{
	return a.len == b.len && (!a.len || memcmp(a.at, b.at, a.len) == 0);
}

int work_copy(struct cell_arena *arena, struct cell_store_bytes from,
	      struct cell_store_bytes *ret, struct cell_error *err)
{
	*ret = (struct cell_store_bytes){ arena_copy(arena, from.at, from.len), from.len };
	if (!ret->at)
		return no_memory(err, "a new index");
	return 0;
}

/* ---- the stamp ---- */

struct stamp {
	bool has_backfills;
	uint8_t bytes[STAMP_BYTES + 1];
	size_t len;
};

static int has_entry(struct engine *engine, const struct layout_key *begin, bool *ret,
		     struct cell_error *err)
{
	struct entries all = { .txn = &engine->txn, .begin = begin };
	int r = 0;

	*ret = false;
	while (entries_step(&all, &r, err))
		*ret = true;
	return r;
}

/* One earlier release keeps only indexes right. A further byte makes it see a stale stamp. */
static int stamp_make(struct engine *engine, const struct record_meta *meta,
		      struct stamp *ret, struct cell_error *err)
{
	bool has_rows = false, has_indexes = false;
	struct layout_key of_rows, of_indexes;
	int r;

	layout_row_backfills(&of_rows);
	layout_backfills(&of_indexes);
	r = has_entry(engine, &of_rows, &has_rows, err);
	if (r == 0)
		r = has_entry(engine, &of_indexes, &has_indexes, err);
	*ret = (struct stamp){ .has_backfills = has_rows || has_indexes,
			       .len = STAMP_BYTES + has_rows };
	cell_store_u64(ret->bytes, meta->version);
	cell_store_u64(ret->bytes + 8, meta->generation);
	return r;
}

int backfill_stamp_read(struct engine *engine, struct cell_error *err)
{
	struct cell_store_bytes stored;
	struct layout_key key;
	struct stamp stamp;
	int r;

	/* Only this engine makes one, or it is reloaded. */
	if (engine->backfills == ENGINE_BACKFILLS_NONE)
		return 0;
	layout_backfill_stamp(&key);
	r = stamp_make(engine, &engine->durable, &stamp, err);
	if (r == 0)
		r = cell_store_get(&engine->txn, layout_bytes(&key), &stored, err);
	if (r < 0)
		return r;
	if (r == CELL_STORE_ABSENT && !stamp.has_backfills)
		engine->backfills = ENGINE_BACKFILLS_NONE;
	else if (r == 0 &&
		 is_same(stored, (struct cell_store_bytes){ stamp.bytes, stamp.len }))
		engine->backfills = ENGINE_BACKFILLS_CURRENT;
	else
		engine->backfills = ENGINE_BACKFILLS_STALE;
	return 0;
}

int backfill_stamp_write(struct engine *engine, struct cell_error *err)
{
	struct layout_key key;
	struct stamp stamp;
	int r;

	if (engine->backfills == ENGINE_BACKFILLS_NONE)
		return 0;
	layout_backfill_stamp(&key);
	r = stamp_make(engine, &engine->meta, &stamp, err);
	if (r == 0 && !stamp.has_backfills)
		r = cell_store_delete(&engine->txn, layout_bytes(&key), err);
	else if (r == 0 && engine->backfills == ENGINE_BACKFILLS_CURRENT)
		r = cell_store_put(&engine->txn, layout_bytes(&key),
				   (struct cell_store_bytes){ stamp.bytes, stamp.len }, err);
	return r < 0 ? engine_spoil(engine, r) : 0;
}

/* ---- records ---- */

int work_save(const struct work *work, struct cell_error *err)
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

static int removal_begin(const struct work *work, struct cell_error *err)
{
	work->backfill->state = BACKFILL_REMOVING;
	work->backfill->from = (struct cell_store_bytes){ .at = NULL };
	return work_save(work, err);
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
		const struct work work = { .engine = engine,
					   .backfill = &all.at[i],
					   .arena = arena };

		if (backfill_is_live(work.backfill))
			r = removal_begin(&work, err);
	}
	return r;
}

int work_give_up_indexes(const struct work *work, struct cell_error *err)
{
	if (!backfill_is_of_rows(work->backfill))
		return 0;
	return backfill_give_up(work->engine, work->backfill->table, work->arena, err);
}

int work_give_up(const struct work *work, struct cell_error *err)
{
	return work_give_up_indexes(work, err) ?: removal_begin(work, err);
}

int backfill_remove(struct engine *engine, uint32_t table, uint16_t index,
		    struct cell_arena *arena, struct cell_error *err)
{
	struct record_backfill backfill = { .table = table, .index.id = index };

	return work_give_up(&(struct work){ .engine = engine,
					    .backfill = &backfill,
					    .arena = arena },
			    err);
}

int work_find_table(struct work *work, const struct backfills *all, struct cell_error *err)
{
	const struct record_backfill *rows = backfills_find_rows(all, work->backfill->table);
	int r;

	work->table = catalog_by_id(work->engine->view.catalog, work->backfill->table);
	if (!work->table)
		return work_give_up(work, err);
	if (rows != work->backfill && (!rows || rows->state != BACKFILL_READY))
		return 0;
	r = extended_init(&work->extended, work->table, rows->additions, work->arena, err);
	if (r < 0 && r != -ENOMEM)
		return work_give_up(work, err);
	return r;
}

int backfill_give_up_stale(struct engine *engine, struct cell_arena *arena,
			   struct cell_error *err)
{
	if (engine->backfills != ENGINE_BACKFILLS_STALE)
		return 0;
	engine->backfills = ENGINE_BACKFILLS_CURRENT;
	return backfill_give_up(engine, 0, arena, err);
}

/* ---- the start ---- */

struct backfill_request *backfill_request_copy(const struct backfill_request *request,
					       struct cell_arena *arena)
{
	struct backfill_request *ret = arena_copy(arena, request, sizeof *request);

	if (!ret || !request->additions.at)
		return ret;
	ret->additions.at = arena_copy(arena, request->additions.at, request->additions.len);
	return ret->additions.at ? ret : NULL;
}

bool backfill_is_for(const struct record_backfill *backfill,
		     const struct backfill_request *request)
{
	const struct record_index *index = &backfill->index;

	if (backfill->table != request->table)
		return false;
	if (request->n == 0)
		return backfill_is_of_rows(backfill) &&
		       is_same(backfill->additions, request->additions);
	return index->is_unique == request->is_unique && index->n == request->n &&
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
					    .state = BACKFILL_FILLING,
					    .additions = request->additions };
	const struct work work = { .engine = engine, .backfill = &backfill, .arena = arena };
	struct backfills all;
	int r = backfill_give_up_stale(engine, arena, err);

	if (r == 0)
		r = backfills_read(&engine->txn, request->table, arena, &all, err);
	if (r < 0)
		return r;
	for (size_t i = 0; i < all.n; i++)
		if (backfill_is_live(&all.at[i]) && backfill_is_for(&all.at[i], request))
			return 0;
	if (table && request->n > table->schema->n_columns)
		return cell_fail(err, CELL_ABORTED, "the table has lost columns meanwhile");
	if (request->n)
		r = id_take(engine, request->table, &backfill.index.id, arena, err);
	else
		r = work_give_up_indexes(&work, err);
	if (r < 0)
		return r;
	engine->grows = true;
	return work_save(&work, err);
}

/* ---- rows ---- */

int work_rewrite_row(const struct work *work, struct cell_store_bytes key,
		     struct cell_error *err)
{
	const struct view *view = &work->engine->view;
	struct value *values = rows_values(stored_table(work), work->arena);
	struct rows_row row;
	int r;

	if (!values)
		return no_memory(err, "a new column");
	r = rows_get(view, work->table, key, &row, err);
	if (r == 0)
		r = rows_decode(view, work->table, key, row.bytes, values, work->arena, err);
	if (r != 0)
		return r < 0 ? r : 0;
	if (work->extended.schema)
		r = extended_finish(&work->extended, work->engine, values, work->arena, err);
	if (r == 0)
		return rows_rewrite(view, stored_table(work), key, &row, values, work->arena,
				    err);
	if (r == -ENOMEM)
		return r;
	work->backfill->duplicates[0] = key;
	return work_give_up(work, err);
}

/* ---- entries ---- */

int work_entry_of(const struct work *work, struct cell_store_bytes key,
		  struct cell_store_bytes bytes, struct backfill_entry *ret,
		  struct cell_error *err)
{
	const struct catalog_table *table = stored_table(work);
	struct value *values = rows_values(table, work->arena);
	int r;

	if (!values)
		return no_memory(err, "a new index");
	r = row_decode(table->stored, bytes.at, bytes.len, values, work->arena, err);
	if (r < 0)
		return r;
	return backfill_entry_of(table, &work->backfill->index, values, key, ret, err);
}

int work_read_entry(const struct work *work, struct cell_store_bytes key,
		    struct backfill_entry *ret, struct cell_error *err)
{
	struct rows_row row;
	int r = rows_get(&work->engine->view, work->table, key, &row, err);

	if (r == CELL_STORE_ABSENT)
		return cell_fail(err, CELL_DATA_LOSS, "'%s' has lost a row",
				 work->table->name);
	return r ?: work_entry_of(work, key, row.bytes, ret, err);
}

int work_put_entry(const struct work *work, const struct backfill_entry *entry,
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
	r = work_copy(work->arena, holder, &duplicates[0], err);
	if (r == 0)
		r = work_copy(work->arena, key, &duplicates[1], err);
	if (r < 0)
		return r;
	return work_give_up(work, err);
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

/* Bring the stored row KEY into the backfill. */
static int row_fill(const struct work *work, struct cell_store_bytes key,
		    struct cell_error *err)
{
	struct backfill_entry entry;

	if (backfill_is_of_rows(work->backfill))
		return work_rewrite_row(work, key, err);
	return work_read_entry(work, key, &entry, err)
		       ?: work_put_entry(work, &entry, key, err);
}

/* ---- commits ---- */

/* Delete the entry that ROW had before the commit, unless it has the same now. */
static int row_leave(const struct work *work, const struct draft_row *row,
		     struct cell_error *err)
{
	struct backfill_entry was, is;
	int r = work_entry_of(work, row->key, row->stored, &was, err);

	if (r == 0 && row->after)
		r = work_read_entry(work, row->key, &is, err);
	if (r < 0 || (row->after && backfill_entry_is_same(&was, &is)))
		return r;
	return entry_delete(work, &was, row->key, err);
}

static bool is_concerned(const struct record_backfill *backfill, const struct draft_row *row)
{
	return backfill_is_live(backfill) && row->is_changed &&
	       row->table->id == backfill->table;
}

static int draft_follow(struct engine *engine, const struct draft *draft,
			const struct backfills *all, struct record_backfill *backfill,
			struct cell_error *err)
{
	cell_cleanup(work_deinit) struct work work = { .engine = engine,
						       .backfill = backfill,
						       .arena = draft->arena };
	const struct draft_row *first = draft->first, *row;
	int r;

	while (first && !is_concerned(backfill, first))
		first = first->next;
	if (!first)
		return 0;
	r = work_find_table(&work, all, err);
	/* All old entries go first: rows may swap unique values. */
	for (row = first; r == 0 && row && !backfill_is_of_rows(backfill); row = row->next)
		if (row->before && is_concerned(backfill, row))
			r = row_leave(&work, row, err);
	for (row = first; r == 0 && row; row = row->next)
		if (row->after && is_concerned(backfill, row))
			r = row_fill(&work, row->key, err);
	return r;
}

int backfill_follow(struct engine *engine, const struct draft *draft, struct cell_error *err)
{
	struct backfills all;
	int r = backfills_read(&engine->txn, 0, draft->arena, &all, err);

	for (size_t i = 0; r == 0 && i < all.n; i++)
		r = draft_follow(engine, draft, &all, &all.at[i], err);
	return r;
}
