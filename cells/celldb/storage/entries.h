/*
 * A loop over the store's entries whose keys begin alike:
 *
 *	struct entries all = { .txn = txn, .begin = &begin };
 *	int r = 0;
 *
 *	while (entries_step(&all, &r, err))
 *		r = look_at(all.key, all.value);
 *
 * The last step closes the cursor, so leave the loop only by a negative R.
 */
#pragma once

#include "layout.h"

struct entries {
	struct cell_store_txn *txn;
	const struct layout_key *begin;
	struct cell_store_bytes key, value;
	struct cell_store_cursor cursor;
	bool is_open;
};

/* Whether there is another entry. If not, *R is 0, or the error of the caller or the store.
 */
static inline bool entries_step(struct entries *all, int *r, struct cell_error *err)
{
	if (*r >= 0 && all->is_open) {
		*r = cell_store_next(&all->cursor, false, &all->key, &all->value, err);
	} else if (*r >= 0 &&
		   (*r = cell_store_cursor_open(all->txn, &all->cursor, err)) >= 0) {
		all->is_open = true;
		*r = cell_store_seek(&all->cursor, layout_bytes(all->begin), false, &all->key,
				     &all->value, err);
	}
	if (*r == 0 && layout_begins(all->key, all->begin))
		return true;
	if (all->is_open)
		cell_store_cursor_close(&all->cursor);
	all->is_open = false;
	*r = *r < 0 ? *r : 0;
	return false;
}
