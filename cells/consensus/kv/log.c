#include "log.h"

#include <cell/bytes.h>
#include <cell/internal/memory.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "inside.h"

uint8_t *kv_log_add(struct kv_log *log, uint64_t number, size_t size)
{
	uint8_t *at;

	if (log->room - log->used < size) {
		size_t room = 2 * log->room > log->used + size ? 2 * log->room
							       : log->used + size;
		uint8_t *tail = realloc(log->tail, room);

		if (!tail)
			return NULL;
		log->tail = tail;
		log->room = room;
	}
	if (!log->used)
		log->number = number;
	at = log->tail + log->used;
	log->used += size;
	return at;
}

int kv_log_cut(struct kv *kv, struct kv_log *log, size_t *ret_bytes, struct cell_error *err)
{
	struct cell_store_bytes block = { log->tail, log->used };
	struct kv_key key;
	int r;

	*ret_bytes = 0;
	if (log->used < log->block_bytes)
		return 0;
	kv_key_number(&key, log->type, 0, log->number, NULL, 0);
	r = kv_set(kv, &key, NULL, &block, err);
	if (r < 0)
		return r;
	*ret_bytes = log->used;
	log->used = 0;
	/* One entry that changed much is no reason to keep its memory. */
	if (log->room > 4 * log->block_bytes) {
		free(log->tail);
		log->tail = NULL;
		log->room = 0;
	}
	return 0;
}

static uint64_t number_of(struct cell_store_bytes key)
{
	uint64_t ordered;

	memcpy(&ordered, (const uint8_t *)key.at + 2, sizeof ordered);
	return __builtin_bswap64(cell_little64(ordered));
}

int kv_log_first(struct kv *kv, const struct kv_log *log, uint64_t *number,
		 struct cell_store_bytes *ret_block, struct cell_error *err)
{
	struct cell_store_cursor cursor;
	struct cell_store_bytes at;
	struct kv_key key;
	int r = cell_store_cursor_open(&kv->txn, &cursor, err);

	if (r < 0)
		return r;
	kv_key_number(&key, log->type, 0, *number, NULL, 0);
	r = cell_store_seek(&cursor, kv_key_bytes(&key), false, &at, ret_block, err);
	cell_store_cursor_close(&cursor);
	if (r != 0)
		return r;
	if (at.len != key.len || *(const char *)at.at != log->type)
		return CELL_STORE_ABSENT;
	*number = number_of(at);
	return 0;
}

int kv_log_drop(struct kv *kv, const struct kv_log *log, uint64_t number,
		struct cell_store_bytes block, struct cell_error *err)
{
	struct kv_key key;

	kv_key_number(&key, log->type, 0, number, NULL, 0);
	return kv_set(kv, &key, &block, NULL, err);
}

static struct cell_store_bytes tail_key(const struct kv_log *log, char *type)
{
	*type = (char)toupper(log->type);
	return (struct cell_store_bytes){ type, 1 };
}

int kv_log_save(struct cell_store_txn *txn, const struct kv_log *log, struct cell_error *err)
{
	uint8_t *record = malloc(8 + log->used);
	struct cell_store_bytes value = { record, 8 + log->used };
	char type;
	int r;

	if (!record)
		return no_memory(err, "%zu bytes", log->used);
	cell_store_u64(record, log->number);
	if (log->used)
		memcpy(record + 8, log->tail, log->used);
	r = cell_store_put(txn, tail_key(log, &type), value, err);
	free(record);
	return r;
}

int kv_log_load(struct cell_store_txn *txn, struct kv_log *log, struct cell_error *err)
{
	struct cell_store_bytes value;
	char type;
	int r = cell_store_get(txn, tail_key(log, &type), &value, err);
	uint8_t *at;

	log->used = 0;
	if (r != 0 || value.len <= 8)
		return r < 0 ? r : 0;
	at = kv_log_add(log, cell_load_u64(value.at), value.len - 8);
	if (!at)
		return no_memory(err, "%zu bytes", value.len);
	memcpy(at, (const uint8_t *)value.at + 8, value.len - 8);
	return 0;
}

void kv_log_deinit(struct kv_log *log)
{
	free(log->tail);
	log->tail = NULL;
	log->used = log->room = 0;
}
