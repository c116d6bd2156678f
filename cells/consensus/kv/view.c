#include "view.h"

#include <string.h>

void kv_view_deinit(struct kv_view *view)
{
	while (view->n_tables)
		kv_memtable_unref(view->tables[--view->n_tables]);
	cell_store_abort(&view->txn);
}

static int record_check(struct cell_store_bytes key, struct cell_store_bytes value,
			struct cell_error *err)
{
	if (kv_record_is_good(key, value))
		return 0;
	return cell_fail(err, CELL_DATA_LOSS,
			 "the store has a record that is not of format %d", KV_VERSION);
}

int kv_view_get(struct kv_view *view, struct cell_store_bytes key,
		struct cell_store_bytes *ret_value, struct cell_error *err)
{
	int r;

	for (size_t i = view->n_tables; i-- > 0;) {
		const struct kv_node *node = kv_memtable_find(view->tables[i], key);

		if (!node)
			continue;
		if (node->is_deleted)
			return CELL_STORE_ABSENT;
		*ret_value = kv_node_value(node);
		return 0;
	}
	r = cell_store_get(&view->txn, key, ret_value, err);
	return r == 0 ? record_check(key, *ret_value, err) : r;
}

/* R is the result of a move in the file. */
static int file_moved(struct kv_cursor *cursor, int r, struct cell_error *err)
{
	if (r == 0)
		return record_check(cursor->key, cursor->value, err);
	cursor->key.len = 0;
	return r < 0 ? r : 0;
}

int kv_cursor_open(struct kv_cursor *cursor, struct kv_view *view, const struct kv_key *from,
		   size_t prefix_len, struct cell_error *err)
{
	int r;

	*cursor = (struct kv_cursor){ .view = view, .prefix.len = prefix_len };
	memcpy(cursor->prefix.at, from->at, prefix_len);
	for (size_t i = 0; i < view->n_tables; i++)
		cursor->nodes[i] = kv_memtable_seek(view->tables[i], kv_key_bytes(from));
	r = cell_store_cursor_open(&view->txn, &cursor->file, err);
	if (r == 0)
		r = cell_store_seek(&cursor->file, kv_key_bytes(from), false, &cursor->key,
				    &cursor->value, err);
	return file_moved(cursor, r, err);
}

void kv_cursor_close(struct kv_cursor *cursor)
{
	cell_store_cursor_close(&cursor->file);
}

/* The lowest key of all sources, and its newest node; NULL if only the file has it. */
static const struct kv_node *lowest(const struct kv_cursor *cursor,
				    struct cell_store_bytes *ret_key)
{
	const struct kv_node *found = NULL;

	*ret_key = cursor->key;
	for (size_t i = 0; i < cursor->view->n_tables; i++) {
		const struct kv_node *node = cursor->nodes[i];

		if (node &&
		    (!ret_key->len || kv_bytes_order(kv_node_key(node), *ret_key) <= 0)) {
			found = node;
			*ret_key = kv_node_key(node);
		}
	}
	return found;
}

/* Move all sources past KEY. */
static int pass(struct kv_cursor *cursor, struct cell_store_bytes key, struct cell_error *err)
{
	int r;

	for (size_t i = 0; i < cursor->view->n_tables; i++)
		if (cursor->nodes[i] &&
		    kv_bytes_order(kv_node_key(cursor->nodes[i]), key) == 0)
			cursor->nodes[i] = cursor->nodes[i]->next[0];
	if (kv_bytes_order(cursor->key, key) != 0)
		return 0;
	r = cell_store_next(&cursor->file, false, &cursor->key, &cursor->value, err);
	return file_moved(cursor, r, err);
}

int kv_cursor_next(struct kv_cursor *cursor, struct cell_store_bytes *ret_key,
		   struct cell_store_bytes *ret_value, struct cell_error *err)
{
	const struct kv_node *node;
	int r;

	do {
		node = lowest(cursor, ret_key);
		if (ret_key->len < cursor->prefix.len ||
		    memcmp(ret_key->at, cursor->prefix.at, cursor->prefix.len) != 0)
			return CELL_STORE_ABSENT;
		*ret_value = node ? kv_node_value(node) : cursor->value;
		r = pass(cursor, *ret_key, err);
	} while (r == 0 && node && node->is_deleted);
	return r;
}

int kv_walk_next(struct kv_walk *walk, struct cell_store_bytes *ret_key,
		 struct cell_store_bytes *ret_value, struct cell_error *err)
{
	int r = walk->n_begun ? kv_cursor_next(&walk->cursor, ret_key, ret_value, err)
			      : CELL_STORE_ABSENT;

	while (r == CELL_STORE_ABSENT && walk->n_begun < walk->prefixes.n) {
		struct kv_prefix prefix = walk->prefixes.items[walk->n_begun++];
		struct kv_key from;

		kv_key_set(&from, prefix.type, prefix.number, NULL, 0);
		kv_cursor_close(&walk->cursor);
		r = kv_cursor_open(&walk->cursor, &walk->view, &from, from.len, err);
		if (r == 0)
			r = kv_cursor_next(&walk->cursor, ret_key, ret_value, err);
	}
	return r;
}

void kv_walk_deinit(struct kv_walk *walk)
{
	kv_cursor_close(&walk->cursor);
	kv_view_deinit(&walk->view);
	*walk = (struct kv_walk){ 0 };
}
