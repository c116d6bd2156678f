/* One slice of a backfill: it fills rows or entries, or removes them. */
#include "backfill_work.h"
#include "sorted_run.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <stdlib.h>

/* A slice also ends after so many bytes of rows. */
#define SLICE_BYTES ((size_t)1 << 20)
/* A run ends when it takes so much memory, or has read so many bytes of rows. */
#define RUN_MEMORY_BYTES ((size_t)16 << 20)
#define RUN_ROW_BYTES    ((size_t)256 << 20)

/* Copies of what the store has: writing moves that. */
struct slice {
	struct cell_store_bytes keys[BACKFILL_SLICE_ROWS];
	size_t n, size_bytes;
	struct cell_store_bytes next; /* the key behind them; .at is NULL at the end */
};

static int slice_add(struct slice *slice, struct cell_store_bytes key,
		     struct cell_store_bytes value, struct cell_arena *arena,
		     struct cell_error *err)
{
	if (slice->n == BACKFILL_SLICE_ROWS || slice->size_bytes >= SLICE_BYTES)
		return work_copy(arena, key, &slice->next, err);
	slice->size_bytes += value.len;
	return work_copy(arena, key, &slice->keys[slice->n++], err);
}

/* A slice of the entries whose keys begin with BEGIN, from the key FROM on if there is one.
 */
static int slice_read(const struct work *work, const struct layout_key *begin,
		      struct cell_store_bytes from, struct slice *slice,
		      struct cell_error *err)
{
	struct cell_store_bytes key, value;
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

static struct cell_store_bytes slice_row_key(const struct slice *slice, size_t i)
{
	return (struct cell_store_bytes){
		.at = (const uint8_t *)slice->keys[i].at + LAYOUT_ROWS_SIZE,
		.len = slice->keys[i].len - LAYOUT_ROWS_SIZE,
	};
}

/* The next slice of the table's rows. It ends early if the backfill fails. */
static int slice_rewrite_rows(const struct work *work, struct slice *slice,
			      struct cell_error *err)
{
	const enum record_backfill_state state = work->backfill->state;
	struct layout_key begin;
	int r;

	layout_rows(&begin, work->backfill->table);
	r = slice_read(work, &begin, work->backfill->from, slice, err);
	for (size_t i = 0; r == 0 && i < slice->n && work->backfill->state == state; i++)
		r = work_rewrite_row(work, slice_row_key(slice, i), err);
	return r;
}

/* All rows before the key NEXT are done; without a key, all rows. */
static int advance(const struct work *work, struct cell_store_bytes next,
		   struct cell_error *err)
{
	work->backfill->from = next;
	if (next.at)
		return work_save(work, err);
	work->backfill->state = BACKFILL_READY;
	return work_give_up_indexes(work, err) ?: work_save(work, err);
}

static int slice_fill_rows(const struct work *work, struct slice *slice,
			   struct cell_error *err)
{
	int r = slice_rewrite_rows(work, slice, err);

	if (r < 0 || !backfill_is_live(work->backfill))
		return r;
	work->backfill->rows += slice->n;
	return advance(work, slice->next, err);
}

/*
 * Slices read the rows of a run, and further slices write their entries in order. The store's
 * record passes these rows only after that, so a run may be lost at any time.
 */
struct backfill_run {
	uint32_t table;
	uint16_t index;
	uint64_t rows; /* as the record counts them, if our last slice was committed */
	unsigned
		n_slices; /* it reads so many; each run has twice as many as the one before */
	unsigned n_read;
	size_t row_bytes;
	bool is_read;
	struct cell_store_bytes
		next; /* the first key that it has not read; in SORTED's arena */
	struct sorted_run sorted;
};

void backfill_run_drop(struct engine *engine)
{
	if (engine->run)
		sorted_run_deinit(&engine->run->sorted);
	free(cell_steal(&engine->run));
}

static int run_begin(const struct work *work, unsigned n_slices, struct cell_error *err)
{
	const struct record_backfill *backfill = work->backfill;
	struct backfill_run *run;

	backfill_run_drop(work->engine);
	run = work->engine->run = malloc(sizeof *run);
	if (!run)
		return no_memory(err, "a new index");
	*run = (struct backfill_run){ .table = backfill->table,
				      .index = backfill->index.id,
				      .rows = backfill->rows,
				      .n_slices = n_slices };
	return 0;
}

static bool run_is_of(const struct backfill_run *run, const struct record_backfill *backfill)
{
	return run && backfill && backfill->state == BACKFILL_FILLING &&
	       run->table == backfill->table && run->index == backfill->index.id &&
	       run->rows == backfill->rows;
}

static int run_read(const struct work *work, struct backfill_run *run, struct slice *slice,
		    struct cell_error *err)
{
	struct layout_key begin;
	int r;

	layout_rows(&begin, run->table);
	r = slice_read(work, &begin, run->n_read ? run->next : work->backfill->from, slice,
		       err);
	for (size_t i = 0; r == 0 && i < slice->n; i++) {
		const struct cell_store_bytes key = slice_row_key(slice, i);
		struct backfill_entry entry;

		r = work_read_entry(work, key, &entry, err);
		if (r == 0 &&
		    sorted_run_add(&run->sorted, layout_bytes(&entry.place), key) < 0)
			return no_memory(err, "a new index");
	}
	if (r < 0)
		return r;
	run->n_read++;
	run->row_bytes += slice->size_bytes;
	run->is_read = !slice->next.at || run->n_read == run->n_slices ||
		       run->row_bytes >= RUN_ROW_BYTES ||
		       run->sorted.arena.held_bytes >= RUN_MEMORY_BYTES;
	run->next = slice->next;
	if (!slice->next.at)
		return 0;
	return work_copy(&run->sorted.arena, slice->next, &run->next, err);
}

/* Each row counts as it is now: it may have changed, or gone, since the run read it. */
static int run_write(const struct work *work, struct backfill_run *run,
		     struct cell_error *err)
{
	size_t size_bytes = 0;

	for (size_t n = 0; run->sorted.n && n < BACKFILL_SLICE_ROWS; n++) {
		const struct cell_store_bytes key = sorted_run_take(&run->sorted);
		struct backfill_entry entry;
		struct rows_row row;
		int r = rows_get(&work->engine->view, work->table, key, &row, err);

		run->rows++;
		if (r == CELL_STORE_ABSENT)
			continue;
		if (r == 0)
			r = work_entry_of(work, key, row.bytes, &entry, err);
		if (r == 0)
			r = work_put_entry(work, &entry, key, err);
		if (r < 0)
			return r;
		size_bytes += row.bytes.len;
		if (size_bytes >= SLICE_BYTES || !backfill_is_live(work->backfill))
			break;
	}
	return 0;
}

static int slice_fill_index(const struct work *work, struct slice *slice,
			    struct cell_error *err)
{
	struct backfill_run *run;
	int r = work->engine->run ? 0 : run_begin(work, 1, err);

	run = work->engine->run;
	if (r == 0 && !run->is_read)
		r = run_read(work, run, slice, err);
	if (r < 0 || !run->is_read)
		return r;
	r = run_write(work, run, err);
	if (r < 0 || !backfill_is_live(work->backfill))
		return r;
	work->backfill->rows = run->rows;
	if (run->sorted.n)
		return work_save(work, err);
	return advance(work, run->next, err) ?: run_begin(work, 2 * run->n_read, err);
}

static int slice_fill(struct work *work, const struct backfills *all, struct slice *slice,
		      struct cell_error *err)
{
	int r = work_find_table(work, all, err);

	if (r < 0 || !backfill_is_live(work->backfill))
		return r;
	work->engine->grows = true;
	if (backfill_is_of_rows(work->backfill))
		return slice_fill_rows(work, slice, err);
	r = slice_fill_index(work, slice, err);
	if (r < 0)
		backfill_run_drop(work->engine);
	return r;
}

static int slice_delete_entries(const struct work *work, struct slice *slice,
				struct cell_error *err)
{
	struct layout_key begin;
	int r;

	layout_index(&begin, work->backfill->table, work->backfill->index.id);
	r = slice_read(work, &begin, work->backfill->from, slice, err);
	for (size_t i = 0; r >= 0 && i < slice->n; i++)
		r = cell_store_delete(&work->engine->txn, slice->keys[i], err);
	return r < 0 ? r : 0;
}

static int slice_remove(struct work *work, struct slice *slice, struct cell_error *err)
{
	struct record_backfill *backfill = work->backfill;
	int r = 0;

	work->table = catalog_by_id(work->engine->view.catalog, backfill->table);
	if (!backfill_is_of_rows(backfill))
		r = slice_delete_entries(work, slice, err);
	else if (work->table)
		r = slice_rewrite_rows(work, slice, err);
	if (r < 0)
		return r;
	if (!slice->next.at && !backfill->duplicates[0].at)
		return backfill_forget(work->engine, backfill, err);
	backfill->from = slice->next;
	if (!slice->next.at)
		backfill->state = BACKFILL_FAILED;
	return work_save(work, err);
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
	cell_cleanup(work_deinit) struct work work = { .engine = engine, .arena = arena };
	struct backfills all;
	int r;

	if (!slice)
		return no_memory(err, "a new index");
	r = backfill_give_up_stale(engine, arena, err);
	if (r == 0)
		r = backfills_read(&engine->txn, 0, arena, &all, err);
	if (r < 0)
		return r;
	work.backfill = due_find(&all, (uint64_t)engine->expiry_us);
	*ret_is_idle = !work.backfill;
	if (!run_is_of(engine->run, work.backfill))
		backfill_run_drop(engine);
	if (!work.backfill)
		return 0;
	if (work.backfill->state == BACKFILL_FILLING)
		return slice_fill(&work, &all, slice, err);
	if (work.backfill->state == BACKFILL_REMOVING)
		return slice_remove(&work, slice, err);
	if (work.backfill->state == BACKFILL_READY)
		return work_give_up(&work, err);
	return backfill_forget(engine, work.backfill, err);
}
