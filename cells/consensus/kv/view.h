/*
 * A view reads records from memtables and from the file below them, as from one map. The
 * newest change of a key counts. Functions return 0, CELL_STORE_ABSENT or the file's error.
 */
#pragma once

#include "memtable.h"
#include "record.h"

#define KV_VIEW_TABLES 16

struct kv_view {
	struct kv_memtable *tables[KV_VIEW_TABLES]; /* oldest first; a reference to each */
	size_t n_tables;
	struct cell_store_txn txn;
};

/* Accepts a zeroed one. */
void kv_view_deinit(struct kv_view *view);
/* *ret_value is valid until KEY is set or the view changes its tables. */
int kv_view_get(struct kv_view *view, struct cell_store_bytes key,
		struct cell_store_bytes *ret_value, struct cell_error *err);

/* Goes through the keys that start alike. The key that it gave last may be deleted. */
struct kv_cursor {
	struct kv_view *view;
	struct kv_key prefix;
	const struct kv_node *nodes[KV_VIEW_TABLES];
	struct cell_store_cursor file;
	struct cell_store_bytes key, value; /* the file's next record; no key = its end */
};

/* From FROM on, the keys that share its first PREFIX_LEN bytes. Close it in any case. */
int kv_cursor_open(struct kv_cursor *cursor, struct kv_view *view, const struct kv_key *from,
		   size_t prefix_len, struct cell_error *err);
int kv_cursor_next(struct kv_cursor *cursor, struct cell_store_bytes *ret_key,
		   struct cell_store_bytes *ret_value, struct cell_error *err);
/* Accepts a zeroed one. */
void kv_cursor_close(struct kv_cursor *cursor);

/* Goes through all records of some prefixes. Set VIEW and PREFIXES, and zero the rest. */
struct kv_walk {
	struct kv_view view;
	struct kv_prefixes prefixes;
	size_t n_begun;
	struct kv_cursor cursor;
};

int kv_walk_next(struct kv_walk *walk, struct cell_store_bytes *ret_key,
		 struct cell_store_bytes *ret_value, struct cell_error *err);
/* Ends its view, too, and leaves it zeroed. */
void kv_walk_deinit(struct kv_walk *walk);
