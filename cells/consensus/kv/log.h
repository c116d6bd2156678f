/*
 * A list in the store that grows at its end and is forgotten from its start: in blocks, so
 * that most of what is added costs a copy into memory. Where a block ends depends on what is
 * in it alone, so all members have the same.
 */
#pragma once

#include <cell/error.h>
#include <cell/store.h>

struct kv;

struct kv_log {
	char type;          /* of its blocks' keys; in upper case, of the one being filled */
	size_t block_bytes; /* a block ends with what makes it as long */
	uint8_t *tail;
	size_t used, room;
	uint64_t number; /* of the tail: its key, rising from block to block */
};

/* SIZE bytes more, to be written at once; NUMBER is the block's if it is a new one. NULL: no
 * memory. */
uint8_t *kv_log_add(struct kv_log *log, uint64_t number, size_t size);
/* Put the tail among the blocks if it is long enough. *ret_bytes: its size, or 0. */
int kv_log_cut(struct kv *kv, struct kv_log *log, size_t *ret_bytes, struct cell_error *err);

/* The first block at or behind NUMBER. 0 or CELL_STORE_ABSENT. */
int kv_log_first(struct kv *kv, const struct kv_log *log, uint64_t *number,
		 struct cell_store_bytes *ret_block, struct cell_error *err);
int kv_log_drop(struct kv *kv, const struct kv_log *log, uint64_t number,
		struct cell_store_bytes block, struct cell_error *err);

/* The tail, with the entries that it is of. */
int kv_log_save(struct cell_store_txn *txn, const struct kv_log *log, struct cell_error *err);
int kv_log_load(struct cell_store_txn *txn, struct kv_log *log, struct cell_error *err);
void kv_log_deinit(struct kv_log *log);
