#include "backup.h"

#include <errno.h>
#include <stdlib.h>

#include <cell/cell.h>

#include "record.h"

/* A restored revision must leave room to count on. */
#define REVISION_MAX (UINT64_MAX / 2)
#define HEAD_BYTES   32

static int pair_write(struct kv_piece_out *piece, const struct kv_pair *pair)
{
	uint8_t key[1 + KV_KEY_MAX] = "k", *value = malloc(HEAD_BYTES + pair->n_value);
	int r;

	if (!value)
		return -ENOMEM;
	cell_assert(pair->n_key <= KV_KEY_MAX);
	memcpy(key + 1, pair->key, pair->n_key);
	cell_store_u64(value, pair->created);
	cell_store_u64(value + 8, pair->modified);
	cell_store_u64(value + 16, pair->version);
	cell_store_u64(value + 24, pair->lease);
	if (pair->n_value)
		memcpy(value + HEAD_BYTES, pair->value, pair->n_value);
	r = kv_piece_add(piece, (struct cell_store_bytes){ key, 1 + pair->n_key },
			 (struct cell_store_bytes){ value, HEAD_BYTES + pair->n_value });
	free(value);
	return r;
}

int kv_backup_write(struct kv_piece_out *piece, const struct kv_backup_item *item)
{
	uint8_t key[9] = "l", value[16];

	switch (item->kind) {
	case KV_BACKUP_START:
		cell_store_u64(value, KV_BACKUP_VERSION);
		cell_store_u64(value + 8, item->revision);
		return kv_piece_add(piece, (struct cell_store_bytes){ "B", 1 },
				    (struct cell_store_bytes){ value, 16 });
	case KV_BACKUP_LEASE:
		cell_store_u64(key + 1, item->lease.lease);
		cell_store_u64(value, item->lease.ttl_ms);
		return kv_piece_add(piece, (struct cell_store_bytes){ key, sizeof key },
				    (struct cell_store_bytes){ value, 8 });
	case KV_BACKUP_PAIR: return pair_write(piece, &item->pair);
	default: return kv_piece_add_last(piece);
	}
}

int kv_backup_damaged(struct cell_error *err)
{
	return cell_fail(err, CELL_DATA_LOSS,
			 "the backup is damaged, or another restore ran at the same time");
}

static const uint8_t *rest_read(struct cell_reader *reader, size_t *ret_len)
{
	*ret_len = (size_t)(reader->end - reader->at);
	return cell_read_bytes(reader, *ret_len);
}

static bool pair_read(struct cell_reader *key, struct cell_reader *value,
		      struct kv_pair *pair)
{
	pair->key = rest_read(key, &pair->n_key);
	pair->created = cell_read_u64(value);
	pair->modified = cell_read_u64(value);
	pair->version = cell_read_u64(value);
	pair->lease = cell_read_u64(value);
	pair->value = rest_read(value, &pair->n_value);
	return pair->n_key && pair->n_key <= KV_KEY_MAX && pair->n_value <= KV_VALUE_MAX &&
	       pair->created && pair->created <= pair->modified && pair->version;
}

static bool lease_read(struct cell_reader *key, struct cell_reader *value,
		       struct kv_lease *lease)
{
	lease->lease = cell_read_u64(key);
	lease->ttl_ms = cell_read_u64(value);
	return lease->lease && lease->ttl_ms >= KV_TTL_MIN_MS &&
	       lease->ttl_ms <= KV_TTL_MAX_MS;
}

static int item_read(struct cell_reader key, struct cell_reader value,
		     struct kv_backup_item *item, struct cell_error *err)
{
	uint8_t type = cell_read_u8(&key);
	bool is_good = false;

	if (type == 'B') {
		uint64_t version = cell_read_u64(&value);

		if (version > KV_BACKUP_VERSION)
			return cell_fail(err, CELL_FAILED_PRECONDITION,
					 "the backup has format %" PRIu64
					 "; this program reads formats up to %d",
					 version, KV_BACKUP_VERSION);
		item->kind = KV_BACKUP_START;
		item->revision = cell_read_u64(&value);
		is_good = version && item->revision <= REVISION_MAX;
	} else if (type == 'l') {
		item->kind = KV_BACKUP_LEASE;
		is_good = lease_read(&key, &value, &item->lease);
	} else if (type == 'k') {
		item->kind = KV_BACKUP_PAIR;
		is_good = pair_read(&key, &value, &item->pair);
	}
	return is_good && cell_reader_is_done(&key) && cell_reader_is_done(&value)
		       ? 0
		       : kv_backup_damaged(err);
}

int kv_backup_read(struct cell_reader *records, uint64_t *sum,
		   struct kv_backup_item *ret_item, struct cell_error *err)
{
	struct cell_store_bytes key, value;
	int r;

	*ret_item = (struct kv_backup_item){ .kind = KV_BACKUP_END };
	if (!kv_piece_next(records, &key, &value))
		return records->failed ? kv_backup_damaged(err) : CELL_STORE_ABSENT;
	if (!key.len)
		return value.len == 8 && cell_load_u64(value.at) == *sum &&
				       cell_reader_is_done(records)
			       ? 0
			       : kv_backup_damaged(err);
	r = item_read(cell_reader(key.at, key.len), cell_reader(value.at, value.len),
		      ret_item, err);
	if (ret_item->kind == KV_BACKUP_START)
		*sum = 0;
	*sum += kv_record_hash(key, value);
	return r;
}
