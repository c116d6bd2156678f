#include <cell/internal/memory.h>
#include <stdlib.h>
#include <string.h>

#include <cell/cell.h>

#include "inside.h"
#include "piece.h"

/* Of records, to a commit. */
#define BATCH_BYTES ((size_t)1 << 20)

struct kv_install {
	struct kv *kv;
	struct kv_place *place;
	struct cell_store_txn txn;
	size_t waiting_bytes;
	uint8_t *bytes; /* of a piece that is not all there yet */
	size_t used, room;
	struct kv_state state; /* comes to the store last: then it counts */
	bool has_state, has_ended;
	uint64_t sum;  /* of all records */
	uint64_t hash; /* of those that the state's hashes are of */
};

int kv_install_begin(struct kv *kv, struct kv_install **ret_install, struct cell_error *err)
{
	struct kv_install *install = calloc(1, sizeof *install);
	int r;

	if (!install)
		return no_memory(err, "a snapshot");
	install->kv = kv;
	r = kv_place_next(&install->place, kv->place, kv->options.max_bytes, err);
	if (r < 0) {
		free(install);
		return r;
	}
	*ret_install = install;
	return 0;
}

static int batch_end(struct kv_install *install, struct cell_error *err)
{
	int r = install->txn.handle ? cell_store_commit(&install->txn, err) : 0;

	install->waiting_bytes = 0;
	return r;
}

static int record_take(struct kv_install *install, struct cell_store_bytes key,
		       struct cell_store_bytes value, struct cell_error *err)
{
	uint64_t hash = kv_record_hash(key, value);

	install->has_ended = !key.len;
	if (install->has_ended)
		return value.len == 8 && cell_load_u64(value.at) == install->sum
			       ? 0
			       : cell_fail(err, CELL_DATA_LOSS,
					   "the snapshot is not what was sent");
	if (!kv_record_is_good(key, value))
		return cell_fail(err, CELL_DATA_LOSS, "the snapshot has a record that is none");
	install->sum += hash;
	if (*(const char *)key.at == 'S') {
		memcpy(&install->state, value.at, sizeof install->state);
		install->has_state = true;
		return 0;
	}
	if (kv_record_part(&install->state, key) != KV_PART_STATE)
		install->hash += hash;
	install->waiting_bytes += key.len + value.len;
	return cell_store_put(&install->txn, key, value, err);
}

static int piece_take(struct kv_install *install, struct cell_store_bytes piece,
		      struct cell_error *err)
{
	struct cell_store_bytes key, value;
	struct cell_reader records;
	int r = kv_piece_open(piece, &records, err);

	if (r == 0 && !install->txn.handle)
		r = cell_store_write(install->place->store, &install->txn, err);
	while (r == 0 && kv_piece_next(&records, &key, &value))
		r = install->has_ended ? cell_fail(err, CELL_DATA_LOSS,
						   "the snapshot goes on behind its end")
				       : record_take(install, key, value, err);
	if (r == 0 && records.failed)
		r = cell_fail(err, CELL_DATA_LOSS, "a piece of the snapshot is cut short");
	if (r == 0 && install->waiting_bytes >= BATCH_BYTES)
		r = batch_end(install, err);
	return r;
}

static int bytes_add(struct kv_install *install, const void *data, size_t len)
{
	if (install->room - install->used < len) {
		size_t room = install->used + len;
		uint8_t *bytes = realloc(install->bytes, room);

		if (!bytes)
			return -ENOMEM;
		install->bytes = bytes;
		install->room = room;
	}
	memcpy(install->bytes + install->used, data, len);
	install->used += len;
	return 0;
}

int kv_install_write(struct kv_install *install, const void *data, size_t len,
		     struct cell_error *err)
{
	size_t size, at = 0;
	int r;

	if (len && bytes_add(install, data, len) < 0)
		return no_memory(err, "%zu bytes", install->used + len);
	while ((r = kv_piece_size(install->bytes + at, install->used - at, &size, err)) == 0 &&
	       size) {
		r = piece_take(install,
			       (struct cell_store_bytes){ install->bytes + at, size }, err);
		if (r < 0)
			return r;
		at += size;
	}
	install->used -= at;
	if (at && install->used)
		memmove(install->bytes, install->bytes + at, install->used);
	return r;
}

/* The last commit: with it the new store counts, whatever happens then. */
static int state_put(struct kv_install *install, struct cell_error *err)
{
	struct cell_store_bytes state = { &install->state, sizeof install->state };
	int r = batch_end(install, err);

	if (r == 0)
		r = cell_store_write(install->place->store, &install->txn, err);
	if (r == 0)
		r = cell_store_put(&install->txn, kv_state_key, state, err);
	if (r == 0)
		r = cell_store_commit(&install->txn, err);
	return r < 0 ? r : cell_store_settle(install->place->store, err);
}

int kv_install_finish(struct kv_install *install, struct cell_error *err)
{
	struct kv *kv = install->kv;
	int r = 0;

	if (!install->has_ended || !install->has_state || install->used)
		r = cell_fail(err, CELL_DATA_LOSS, "the snapshot ends too early");
	else if (install->hash != install->state.hash + install->state.present.hash +
					  install->state.restored.hash)
		r = cell_fail(err, CELL_DATA_LOSS, "the snapshot is not what it says");
	if (r == 0)
		r = state_put(install, err);
	if (r < 0) {
		kv_install_abort(install);
		return r;
	}
	/* What was applied here and is older than that is not needed any more. */
	cell_store_abort(&kv->txn);
	kv_place_remove(kv->place);
	kv_place_unref(kv->place);
	kv->place = install->place;
	kv->store = kv->place->store;
	install->place = NULL;
	kv_install_abort(install);
	return kv_load(kv, err);
}

void kv_install_abort(struct kv_install *install)
{
	if (!install)
		return;
	cell_store_abort(&install->txn);
	if (install->place)
		kv_place_remove(install->place);
	kv_place_unref(install->place);
	free(install->bytes);
	free(install);
}
