/* Reads and writes of custom tables. */
#include "merged_reads.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/merged.h>
#include <string.h>

static struct cell_bytes *hidden_of(const struct cell_merged_table *merged, void *stored)
{
	return (void *)((uint8_t *)stored + CELL_MERGED_VERSIONS(merged->size));
}

/* N zeroed stored rows, in CALL's arena. NULL, with an error, without memory. */
static void *stored_new(struct cell_call *call, const struct cell_merged_table *merged,
			size_t n)
{
	void *stored = cell_arena_calloc(cell_arena(call), n, merged->table->row_size);

	if (!stored)
		(void)no_memory(cell_error_slot(call), "a row of %s", merged->table->name);
	return stored;
}

/* A stored row with the struct ROW, and no versions. */
static void *stored_of(struct cell_call *call, const struct cell_merged_table *merged,
		       const void *row)
{
	void *stored = stored_new(call, merged, 1);

	return stored ? memcpy(stored, row, merged->size) : NULL;
}

/* --- merging --- */

static int version_decode(struct cell_call *call, const struct cell_merged_table *merged,
			  struct cell_bytes bytes, void **ret)
{
	const struct table_row_type type = table_row_type_of(merged->table);

	*ret = stored_new(call, merged, 1);
	if (!*ret)
		return -ENOMEM;
	return table_row_decode(&type, *ret, bytes.at, bytes.len, 0, cell_arena(call),
				cell_error_slot(call));
}

static int pair_merge(struct cell_call *call, const struct cell_merged_table *merged,
		      void *into, const void *other)
{
	const struct cell_table *table = merged->table;
	struct cell_error *err = cell_error_slot(call);
	char key[CELL_ERROR_TEXT_MAX];
	int r;

	err->code = 0;
	r = merged->merge(call, into, other);
	if (r == 0 && table_key_compare(table, 0, table->keys[0].n, into, other) == 0)
		return 0;
	if (r == 0)
		r = cell_fail(err, CELL_INTERNAL, "it changed the key");
	else if (r > 0 || err->code != r)
		r = cell_fail(err, r < 0 ? r : CELL_INTERNAL, "it returned %d", r);
	/* The caller would take it for a missing row, and write an empty one. */
	if (r == CELL_NOT_FOUND)
		r = err->code = CELL_INTERNAL;
	return cell_wrap(err, r, "%s failed for %s with %s", merged->merge_name, table->name,
			 table_key_print(table, 0, other, key, sizeof key));
}

/* Merge the versions of STORED, oldest first, into its struct. *RET_SEEN names them. */
static int row_merge(struct cell_call *call, const struct cell_merged_table *merged,
		     void *stored, struct versions *ret_seen)
{
	const struct cell_bytes *hidden = hidden_of(merged, stored);
	struct cell_bytes others, bytes;
	void *into, *other;
	int r;

	if (!versions_read(hidden->at, hidden->len, ret_seen))
		return call_refuse(call, CELL_INTERNAL,
				   "the versions of a row of %s are damaged",
				   merged->table->name);
	others = ret_seen->others;
	if (!versions_next(&others, &bytes))
		return 0;
	r = version_decode(call, merged, bytes, &into);
	while (r == 0 && versions_next(&others, &bytes)) {
		r = version_decode(call, merged, bytes, &other);
		if (r == 0)
			r = pair_merge(call, merged, into, other);
	}
	if (r == 0)
		r = pair_merge(call, merged, into, stored);
	if (r == 0)
		memcpy(stored, into, merged->size);
	return r;
}

/* The same, and CALL has read them into TARGET. */
static int row_read(struct cell_call *call, const struct cell_merged_table *merged,
		    void *stored, const void *target)
{
	struct versions seen;
	const int r = row_merge(call, merged, stored, &seen);

	if (r < 0)
		return r;
	return merged_reads_note(call, merged->table, stored, &seen, target);
}

int cell_merged_get(struct cell_call *call, const struct cell_merged_table *merged,
		    unsigned key, const void *row, void *ret_row)
{
	void *stored = stored_of(call, merged, row);
	int r;

	if (!stored)
		return -ENOMEM;
	r = cell_table_get(call, merged->table, key, stored, stored);
	if (r == CELL_NOT_FOUND)
		return row_read(call, merged, stored, ret_row) ?: r;
	if (r == 0)
		r = row_read(call, merged, stored, ret_row);
	if (r == 0)
		memcpy(ret_row, stored, merged->size);
	return r;
}

/* --- writes --- */

/* The N structs at ROWS as stored rows, each with the versions that it replaces. */
static int rows_prepare(struct cell_call *call, const struct cell_merged_table *merged,
			const uint8_t *rows, size_t n, void **ret_stored)
{
	uint8_t *stored = stored_new(call, merged, n);
	int r = 0;

	if (!stored)
		return -ENOMEM;
	*ret_stored = stored;
	for (size_t i = 0; i < n;
	     i++, rows += merged->size, stored += merged->table->row_size) {
		memcpy(stored, rows, merged->size);
		if (r == 0)
			r = merged_reads_use(call, merged->table, rows,
					     hidden_of(merged, stored));
		merged_reads_close(call, merged->table, rows);
	}
	return r;
}

int cell_merged_put_all(struct cell_call *call, const struct cell_merged_table *merged,
			const void *rows, size_t n)
{
	const struct cell_arena_mark mark = cell_mark(call);
	void *stored;
	int r = rows_prepare(call, merged, rows, n, &stored);

	if (r == 0)
		r = cell_table_put_all(call, merged->table, stored, n);
	cell_rewind(call, mark);
	return r;
}

int cell_merged_put(struct cell_call *call, const struct cell_merged_table *merged,
		    const void *row)
{
	return cell_merged_put_all(call, merged, row, 1);
}

int cell_merged_update(struct cell_call *call, const struct cell_merged_table *merged,
		       const void *row)
{
	const struct cell_arena_mark mark = cell_mark(call);
	void *stored;
	int r = rows_prepare(call, merged, row, 1, &stored);

	if (r == 0)
		r = cell_table_update(call, merged->table, stored);
	cell_rewind(call, mark);
	return r;
}

/* An insert counts as a read of no row, so that the call's next put replaces it. */
static int on_completed(struct cell_call *call, const void *userdata, void *stored)
{
	const struct cell_merged_table *merged = userdata;
	int r;

	merged_reads_close(call, merged->table, stored);
	r = merged_reads_note(call, merged->table, stored, &(struct versions){ 0 }, NULL);
	if (r == 0)
		r = merged_reads_use(call, merged->table, stored, hidden_of(merged, stored));
	merged_reads_close(call, merged->table, stored);
	return r;
}

int cell_merged_insert(struct cell_call *call, const struct cell_merged_table *merged,
		       void *row)
{
	const struct table_write_hook hook = { .run = on_completed, .userdata = merged };
	void *stored = stored_of(call, merged, row);
	int r;

	if (!stored)
		return -ENOMEM;
	r = table_insert_hooked(call, merged->table, stored, &hook);
	if (r == 0)
		memcpy(row, stored, merged->size);
	return r;
}

int cell_merged_delete(struct cell_call *call, const struct cell_merged_table *merged,
		       const void *row)
{
	merged_reads_close(call, merged->table, row);
	return cell_table_delete(call, merged->table, row);
}

/* --- cursors --- */

static void *scan_next(struct cursor *cursor, int *err)
{
	void *stored = cursor->unmerged_next(cursor, err);

	if (!stored)
		return NULL;
	*err = row_read(&cursor->call, cursor->merged, stored, stored);
	return *err ? NULL : stored;
}

/* A change is no read: a later put does not replace its versions. */
static void *watch_next(struct cursor *cursor, int *err)
{
	struct cell_change *change = cursor->unmerged_next(cursor, err);
	struct versions seen;

	if (change && change->before)
		*err = row_merge(&cursor->call, cursor->merged, (void *)change->before,
				 &seen);
	if (change && change->row && !*err)
		*err = row_merge(&cursor->call, cursor->merged, (void *)change->row, &seen);
	return *err ? NULL : change;
}

static struct cell_cursor cursor_wrap(struct cell_cursor cursor,
				      const struct cell_merged_table *merged,
				      void *(*next)(struct cursor *cursor, int *err))
{
	struct cursor *state = cursor.state;

	if (!state)
		return cursor;
	state->merged = merged;
	state->unmerged_next = state->next;
	state->next = next;
	return cursor;
}

struct cell_cursor cell_merged_scan(struct cell_call *call,
				    const struct cell_merged_table *merged,
				    const struct cell_scan *scan)
{
	struct cell_scan range = *scan;

	if (scan->from && !(range.from = stored_of(call, merged, scan->from)))
		return table_cursor_failed(call, -ENOMEM);
	if (scan->to && !(range.to = stored_of(call, merged, scan->to)))
		return table_cursor_failed(call, -ENOMEM);
	return cursor_wrap(cell_table_scan(call, merged->table, &range), merged, scan_next);
}

struct cell_cursor cell_merged_watch(struct cell_call *call,
				     const struct cell_merged_table *merged, uint64_t after)
{
	return cursor_wrap(cell_table_watch(call, merged->table, after), merged, watch_next);
}
