/*
 * One moment of the database, as whoever reads or writes sees it.
 */
#pragma once

#include "catalog.h"

#include <cell/internal/table/seal.h>
#include <cell/store.h>

struct view {
	struct cell_store_txn *txn;
	struct cell_store_cache *cache; /* of the thread that reads; NULL = none */
	struct catalog *catalog;
	struct seal *seal; /* keys of encrypted columns */
	int64_t now_us;    /* walks leave out rows that have expired by then; 0 = none */
};

/* cell_store_get(), through the view's cache if it has one. */
static inline int view_get(const struct view *view, struct cell_store_bytes key,
			   struct cell_store_bytes *ret_value, struct cell_error *err)
{
	int r;

	if (!view->cache)
		return cell_store_get(view->txn, key, ret_value, err);
	r = cell_store_get_many(view->txn, view->cache, &key, 1, ret_value, err);
	return r == 0 && !ret_value->at ? CELL_STORE_ABSENT : r;
}
