/* Builds a store from a snapshot in the next folder, and switches to it. */
#include <cell/internal/memory.h>
#include <stdlib.h>
#include <string.h>

#include <cell/cell.h>

#include "folder.h"
#include "inside.h"
#include "piece.h"

/* The caller waits for the disk when so many tables do. */
#define FROZEN_MAX 2

struct kv_install {
	struct kv *kv;
	struct kv_map *map;
	struct kv_buffer input; /* the start of a piece */
	struct kv_state state;  /* written last: upkeep leaves a map without it alone */
	bool has_state, has_ended;
	uint64_t sum;  /* of the hashes of all records */
	uint64_t rest; /* the state's hashes, less those of the records so far */
};

static int damaged(struct cell_error *err, const char *how)
{
	return cell_fail(err, CELL_DATA_LOSS, "the snapshot %s", how);
}

static void install_free(struct kv_install *install)
{
	install->kv->is_installing = false;
	kv_map_close(install->map);
	kv_buffer_deinit(&install->input);
	free(install);
}

void kv_install_abort(struct kv_install *install)
{
	struct kv *kv;

	if (!install)
		return;
	kv = install->kv;
	install_free(install);
	(void)kv_folder_remove(kv->dir, kv->folder + 1, NULL);
}

int kv_install_begin(struct kv *kv, struct kv_install **ret_install, struct cell_error *err)
{
	struct kv_install *install;
	int r;

	if (kv->failed.code)
		return cell_fail(err, kv->failed.code, "%s", kv->failed.text);
	if (kv->is_installing)
		return cell_fail(err, CELL_ABORTED, "another snapshot is being installed");
	install = calloc(1, sizeof *install);
	if (!install)
		return no_memory(err, "a snapshot");
	install->kv = kv;
	kv->is_installing = true;
	r = kv_folder_remove(kv->dir, kv->folder + 1, err);
	if (r == 0)
		r = kv_folder_open(&install->map, kv->dir, kv->folder + 1, err);
	if (r < 0)
		kv_install_abort(install);
	else
		*ret_install = install;
	return r;
}

static void state_take(struct kv_install *install, struct cell_store_bytes value)
{
	struct kv_state *state = &install->state;

	memcpy(state, value.at, sizeof *state);
	install->has_state = true;
	install->rest =
		state->present.sum.hash + state->restored.sum.hash + state->history.sum.hash;
	for (size_t i = 0; i < KV_EPOCHS; i++)
		install->rest += state->epochs[i].sum.hash;
}

static int record_take(struct kv_install *install, struct cell_store_bytes key,
		       struct cell_store_bytes value, struct cell_error *err)
{
	uint64_t hash = kv_record_hash(key, value);

	if (install->has_ended)
		return damaged(err, "goes on after its end");
	if (!key.len) {
		install->has_ended =
			value.len == 8 && cell_load_u64(value.at) == install->sum;
		return install->has_ended ? 0 : damaged(err, "lacks a piece");
	}
	if (!kv_record_is_good(key, value))
		return damaged(err, "has a record of an unknown format");
	if ((kv_key_prefix(key).type == KV_TYPE_STATE) == install->has_state)
		return damaged(err, "must have one state, at its start");
	install->sum += hash;
	if (!install->has_state) {
		state_take(install, value);
		return 0;
	}
	if (kv_key_prefix(key).type != KV_TYPE_OPEN_CHANGES)
		install->rest -= hash;
	return kv_map_set(install->map, key, &value, err);
}

static int piece_take(struct kv_install *install, struct cell_store_bytes piece,
		      struct cell_error *err)
{
	struct cell_store_bytes key, value;
	struct cell_reader records;
	int r = kv_piece_open(piece, &records, err);

	while (r == 0 && kv_piece_next(&records, &key, &value))
		r = record_take(install, key, value, err);
	if (r == 0 && records.failed)
		r = damaged(err, "has a record that is cut short");
	if (r < 0 || kv_map_active_bytes(install->map) < KV_TABLE_BYTES)
		return r;
	(void)kv_map_poll(install->map);
	if (kv_map_frozen(install->map) >= FROZEN_MAX)
		r = kv_map_wait(install->map, err);
	return r < 0 ? r : kv_map_freeze(install->map, (struct kv_mark){ 0 }, err);
}

int kv_install_write(struct kv_install *install, const void *data, size_t len,
		     struct cell_error *err)
{
	struct kv_buffer *input = &install->input;
	struct cell_store_bytes rest;
	size_t size;
	int r;

	if (!kv_buffer_add(input, data, len))
		return no_memory(err, "%zu bytes", input->used + len);
	rest = (struct cell_store_bytes){ input->bytes, input->used };
	while ((r = kv_piece_size(rest.at, rest.len, &size, err)) == 0 && size) {
		r = piece_take(install, (struct cell_store_bytes){ rest.at, size }, err);
		if (r < 0)
			return r;
		rest = kv_bytes_after(rest, size);
	}
	if (rest.len < input->used)
		memmove(input->bytes, rest.at, rest.len);
	input->used = rest.len;
	return r;
}

static int complete(struct kv_install *install, struct cell_error *err)
{
	struct cell_store_bytes state = { &install->state, sizeof install->state };
	int r;

	if (!install->has_ended || !install->has_state || install->input.used)
		return damaged(err, "ends too early");
	if (install->rest)
		return damaged(err, "does not match its hash: the sender's store is damaged");
	r = kv_map_set(install->map, kv_state_key, &state, err);
	if (r == 0)
		r = kv_map_freeze(install->map, (struct kv_mark){ 0 }, err);
	return r < 0 ? r : kv_map_wait(install->map, err);
}

int kv_install_finish(struct kv_install *install, struct cell_error *err)
{
	struct kv *kv = install->kv;
	int r = complete(install, err);

	if (r < 0) {
		kv_install_abort(install);
		return r;
	}
	/* Now an error stops the store: the next start finds out which folder counts. */
	r = kv_folder_retire(kv->dir, kv->folder, &kv->failed);
	if (r == 0) {
		kv_snapshots_cancel(kv);
		kv_map_close(kv->map);
		(void)kv_folder_remove(kv->dir, 0, NULL);
		kv->map = cell_steal(&install->map);
		kv->folder++;
		r = kv_load(kv, &kv->failed);
	}
	if (r == 0 && kv->leads)
		r = kv_leases_begin(kv, &kv->failed);
	install_free(install);
	return r < 0 ? cell_fail(err, r, "%s", kv->failed.text) : 0;
}
