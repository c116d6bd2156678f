#include "walk.h"

#include "ties.h"

#include <cell/cell.h>
#include <string.h>

int walk_open(struct walk *walk, struct cell_store_txn *txn, const struct range *range,
	      bool backwards, struct cell_error *err)
{
	*walk = (struct walk){ .range = range, .backwards = backwards };
	return cell_store_cursor_open(txn, &walk->cursor, err);
}

void walk_close(struct walk *walk)
{
	ties_free(cell_steal(&walk->ties));
	cell_store_cursor_close(&walk->cursor);
}

static int move(struct walk *walk, struct cell_store_bytes *key,
		struct cell_store_bytes *value, struct cell_error *err)
{
	struct layout_key from;

	if (walk->has_begun)
		return cell_store_next(&walk->cursor, walk->backwards, key, value, err);
	walk->has_begun = true;
	from = walk->backwards ? walk->range->high : walk->range->low;
	if (walk->backwards)
		layout_fill(&from);
	return cell_store_seek(&walk->cursor, layout_bytes(&from), walk->backwards, key,
			       value, err);
}

/* The keys of up to MOST rows among the ties. Returns how many. */
__attribute__((noinline)) static size_t ties_take(struct walk *walk, size_t most,
						  struct cell_store_bytes *ret_own)
{
	const struct tie *tie;
	size_t n = 0;

	while (n < most && (tie = ties_next(&walk->ties)))
		if (range_has_long(walk->range, tie->values))
			ret_own[n++] = tie->key;
	return n;
}

/* Up to MOST entries of the range. *ret_n is 0 at its end. Of an index, only values count. */
static int entries_next(struct walk *walk, const struct view *view, size_t most,
			struct cell_store_bytes *ret_keys,
			struct cell_store_bytes *ret_values, size_t *ret_n,
			struct cell_error *err)
{
	const struct range *range = walk->range;
	size_t n = walk->ties ? ties_take(walk, most, ret_values) : 0;

	while (n < most && !walk->has_ended) {
		int r = move(walk, &ret_keys[n], &ret_values[n], err);

		if (r < 0)
			return r;
		if (r || range_is_past(range, walk->backwards, ret_keys[n])) {
			walk->has_ended = true;
			break;
		}
		if (CELL_LIKELY(ret_keys[n].len <= TIES_SHARED) || !range->index) {
			n++;
			continue;
		}
		r = ties_read(&walk->ties,
			      &(struct ties_walk){ .view = view,
						   .table = range->table,
						   .index = range->index,
						   .cursor = &walk->cursor,
						   .backwards = walk->backwards },
			      ret_keys[n], ret_values[n], err);
		if (r < 0)
			return r;
		n += ties_take(walk, most - n, ret_values + n);
	}
	*ret_n = n;
	return 0;
}

static int missing(const struct catalog_table *table, struct cell_error *err)
{
	return cell_fail(err, CELL_DATA_LOSS, "%s: an index points to a missing row",
			 table->name);
}

/* The rows to which N entries of an index point; OWN are the keys of these rows. */
static int rows_look_up(const struct view *view, const struct catalog_table *table,
			const struct cell_store_bytes *own, size_t n,
			struct walk_row *ret_rows, struct cell_error *err)
{
	struct cell_store_bytes keys[WALK_ROWS_MAX], values[WALK_ROWS_MAX];
	uint8_t bytes[WALK_ROWS_MAX * CELL_STORE_KEY_MAX], *at = bytes;
	struct layout_key head;
	int r;

	layout_rows(&head, table->id);
	for (size_t i = 0; i < n; i++) {
		if (own[i].len > CELL_STORE_KEY_MAX - LAYOUT_ROWS_SIZE)
			return missing(table, err);
		keys[i] = (struct cell_store_bytes){ at, LAYOUT_ROWS_SIZE + own[i].len };
		memcpy(at, head.bytes, LAYOUT_ROWS_SIZE);
		memcpy(at + LAYOUT_ROWS_SIZE, own[i].at, own[i].len);
		at += keys[i].len;
	}
	r = cell_store_get_many(view->txn, view->cache, keys, n, values, err);
	for (size_t i = 0; r == 0 && i < n; i++) {
		ret_rows[i].key = own[i];
		if (values[i].at)
			r = rows_split(values[i], &ret_rows[i].row, err);
		else
			r = missing(table, err);
	}
	return r;
}

static int stored_next(struct walk *walk, const struct view *view, size_t most,
		       struct walk_row *ret_rows, size_t *ret_n, struct cell_error *err)
{
	struct cell_store_bytes keys[WALK_ROWS_MAX], values[WALK_ROWS_MAX];
	size_t n = 0;
	int r = entries_next(walk, view, most, keys, values, &n, err);

	if (r < 0 || n == 0)
		return r < 0 ? r : CELL_STORE_ABSENT;
	*ret_n = n;
	if (!ret_rows)
		return 0;
	if (walk->range->index)
		return rows_look_up(view, walk->range->table, values, n, ret_rows, err);
	for (size_t i = 0; r == 0 && i < n; i++) {
		ret_rows[i].key = (struct cell_store_bytes){ (const uint8_t *)keys[i].at +
								     LAYOUT_ROWS_SIZE,
							     keys[i].len - LAYOUT_ROWS_SIZE };
		r = rows_split(values[i], &ret_rows[i].row, err);
	}
	return r;
}

int walk_next(struct walk *walk, const struct view *view, size_t most,
	      struct walk_row *ret_rows, size_t *ret_n, struct cell_error *err)
{
	const struct catalog_table *table = walk->range->table;
	struct walk_row own[WALK_ROWS_MAX], *rows = ret_rows ?: own;
	size_t n = 0;
	int r = 0;

	if (!table->schema->expires || !view->now_us)
		return stored_next(walk, view, most, ret_rows, ret_n, err);
	for (*ret_n = 0; r == 0 && !*ret_n;) {
		r = stored_next(walk, view, most, rows, &n, err);
		for (size_t i = 0; r == 0 && i < n; i++)
			if (!rows_is_expired(table, rows[i].row.bytes, view->now_us))
				rows[(*ret_n)++] = rows[i];
	}
	return r;
}
