#include "state.h"

#include <cell/internal/memory.h>
#include <cell/internal/node.h>
#include <cell/internal/path.h>
#include <cell/internal/state.h>
#include <cell/internal/thread.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <unistd.h>

/* The clocks of two nodes may run at slightly different rates. */
#define LEASE_MARGIN_MS 20
/* It tells a lost key file from a new node. */
#define USED_FILE "has-keys"

struct record keys_record_new(enum record_kind kind, const char *name, uint32_t generation)
{
	struct record record = { .kind = kind,
				 .generation = generation,
				 .time_ms = clock_ms(CLOCK_REALTIME) };

	(void)snprintf(record.name, sizeof record.name, "%s", name);
	if (kind == RECORD_KEY || kind == RECORD_BALLOT) {
		randombytes_buf(record.secret, sizeof record.secret);
		randombytes_buf(&record.id, sizeof record.id);
	}
	return record;
}

const struct history *keys_find(struct cell_call *call, struct keys *keys, const char *name)
{
	return store_find(&keys->store, name, cell_error_slot(call));
}

const struct history *keys_find_next(struct cell_call *call, struct keys *keys,
				     struct cell_reader *reader, struct record *record)
{
	if (record_read(reader, record))
		return keys_find(call, keys, record->name);
	(void)cell_refuse(call, CELL_INVALID_ARGUMENT, "a key's record is malformed");
	return NULL;
}

/* ---- writing: all writes that arrive during one sync share the next ---- */

static bool mark_put(const struct keys *keys, const char *name)
{
	char path[PATH_MAX];

	(void)snprintf(path, sizeof path, "%s/%s", keys->folder, name);
	return path_exists(path) || path_put(path, "", 0, 0600, PUT_SYNC_NAME) == 0;
}

/* On a thread. A node with keys must hear of tombstones, so the cell starts with it. */
static int disk_sync(void *userdata)
{
	struct keys *keys = userdata;

	if (!keys->has_marks)
		keys->has_marks =
			mark_put(keys, CELL_DEPLOYED_FILE) && mark_put(keys, USED_FILE);
	return fdatasync(keys->store.fd) < 0 ? -errno : 0;
}

static void sync_run(struct cell_call *call, void *userdata)
{
	struct keys *keys = userdata;
	struct store *store = &keys->store;

	while (keys->n_synced_writes < store->n_writes) {
		const uint64_t n_writes = store->n_writes;
		const uint32_t n_slots = store->n_slots;

		store_note_sync(store, n_slots, thread_run(call, disk_sync, keys));
		keys->n_synced_writes = n_writes;
		condition_wake(&keys->synced);
	}
	keys->is_syncing = false;
}

static int sync_start(struct cell_call *call, struct keys *keys)
{
	if (keys->is_syncing || keys->n_synced_writes == keys->store.n_writes)
		return 0;
	keys->is_syncing = true;
	if (cell_spawn_task(keys->root, sync_run, keys) == 0)
		return 0;
	keys->is_syncing = false;
	return cell_refuse(call, CELL_UNAVAILABLE, "no task can sync the key file");
}

int keys_sync(struct cell_call *call, struct keys *keys)
{
	const uint64_t n_writes = keys->store.n_writes;
	int err = sync_start(call, keys);

	while (!err && keys->n_synced_writes < n_writes)
		err = condition_wait(&keys->synced, call);
	return err ?: store_check(&keys->store, cell_error_slot(call));
}

int keys_merge(struct cell_call *call, struct keys *keys, struct cell_bytes records)
{
	struct store *store = &keys->store;
	const uint32_t n_slots = store->n_slots, n_keys = store->n_keys;
	const uint32_t n_tombstones = store->n_tombstones;
	int err = store_merge_all(store, records, cell_error_slot(call));

	if (err && err != CELL_INVALID_ARGUMENT)
		keys->write_error = *cell_error(call);
	else if (store->n_keys > n_keys)
		keys->write_error.code = 0;
	if (store->n_slots == n_slots)
		return err;
	copies_update(keys);
	if (store->n_tombstones > n_tombstones) {
		/* A damaged slot may hold one of the keys. */
		(void)store_clear_damage(store, false, &(struct cell_error){ 0 });
		if (keys->on_news)
			keys->on_news(keys->userdata, KEYS_TOMBSTONE);
	}
	return sync_start(call, keys) ?: err;
}

int keys_add(struct cell_call *call, struct keys *keys, const struct record *record)
{
	uint8_t bytes[RECORD_MAX_BYTES];
	const size_t len = record_encode(record, bytes);

	return keys_merge(call, keys, (struct cell_bytes){ .at = bytes, .len = len });
}

/* ---- subjects ---- */

const struct history *keys_read_subject(struct cell_call *call, struct keys *keys,
					const char *subject)
{
	if (!cell_personal_is_subject(subject)) {
		(void)cell_refuse(call, CELL_INVALID_ARGUMENT,
				  "a subject must be STORE/KIND:ID, as in shop/customer:7");
		return NULL;
	}
	if (quorum_read(call, keys, subject) < 0)
		return NULL;
	return keys_find(call, keys, subject);
}

int keys_destroy(struct cell_call *call, struct keys *keys, const char *subject)
{
	const struct history *history = keys_read_subject(call, keys, subject);
	const struct record *key, *last;
	struct record tombstone;

	if (!history)
		return cell_error(call)->code;
	key = history_latest(history, RECORD_KEY);
	last = history_latest(history, RECORD_TOMBSTONE);
	if (last && !key)
		tombstone = *last;
	else
		tombstone =
			keys_record_new(RECORD_TOMBSTONE, subject, key ? key->generation : 0);
	/* Each lease that begins after this write knows of it. */
	return quorum_write(call, keys, &tombstone)
		       ?: cell_sleep_ms(call, LEASE_MS + LEASE_MARGIN_MS);
}

int keys_renew(struct cell_call *call, struct keys *keys, const char *subject)
{
	const struct history *history = keys_read_subject(call, keys, subject);
	struct record key;

	if (!history)
		return cell_error(call)->code;
	if (!history_is_forgotten(history))
		return 0;
	key = keys_record_new(RECORD_KEY, subject, history_first_live(history));
	return quorum_write(call, keys, &key);
}

int keys_state(struct cell_call *call, struct keys *keys, const char *subject,
	       enum subject_state *ret_state)
{
	const struct history *history = keys_read_subject(call, keys, subject);

	if (!history)
		return cell_error(call)->code;
	if (history_is_forgotten(history))
		*ret_state = SUBJECT_FORGOTTEN;
	else
		*ret_state = history->n ? SUBJECT_LIVE : SUBJECT_UNKNOWN;
	return 0;
}

int keys_reused_since(struct cell_call *call, struct keys *keys, const char *subject,
		      int64_t *ret_us)
{
	const struct history *history = keys_read_subject(call, keys, subject);
	const struct record *last;

	if (!history)
		return cell_error(call)->code;
	last = history_latest(history, RECORD_TOMBSTONE);
	*ret_us = 0;
	/* The end of that millisecond. */
	if (last && !history_is_forgotten(history))
		*ret_us = (int64_t)last->time_ms * 1000 + 999;
	return 0;
}

int keys_catch_up(struct cell_call *call, struct keys *keys)
{
	return quorum_pull(call, keys);
}

int keys_has(struct cell_call *call, struct keys *keys, const char *subject, bool *ret)
{
	const struct history *history = keys_find(call, keys, subject);

	if (!history)
		return cell_error(call)->code;
	*ret = history->n > 0;
	return 0;
}

const char *keys_kind(const struct keys *keys, size_t i)
{
	return i < keys->store.n_kinds ? keys->store.kinds[i] : NULL;
}

int keys_next_forgotten(struct cell_call *call, struct keys *keys, uint32_t *position,
			struct forgotten *ret)
{
	struct record record;
	uint32_t slot;

	*ret = (struct forgotten){ 0 };
	while ((slot = store_next_notice(&keys->store, *position)) < keys->store.n_slots) {
		int err = store_read(&keys->store, slot, &record, cell_error_slot(call));

		if (err)
			return err;
		*position = slot + 1;
		if (record.kind != RECORD_TOMBSTONE)
			continue;
		ret->subject = cell_arena_strdup(cell_arena(call), record.name);
		ret->time_ms = record.time_ms;
		return ret->subject ? 0 : no_memory(cell_error_slot(call), "a subject");
	}
	return 0;
}

void keys_on_news(struct keys *keys, void (*fn)(void *, enum keys_news), void *userdata)
{
	keys->on_news = fn;
	keys->userdata = userdata;
}

/* ---- start and end ---- */

static int serve(struct cell_call *root, struct keys *keys)
{
	int err = cell_serve(root, &personal_keys_service, &fetch_handlers, keys)
			  ?: cell_serve(root, &keys_peer_service, &copies_handlers, keys);

	if (err)
		return err;
	return cell_serve(root, &keys_admin_service, &admin_handlers, keys)
		       ?: health_serve(root, keys);
}

int keys_open(struct cell_call *root, struct keys **ret_keys)
{
	char path[PATH_MAX];
	struct keys *keys;
	int err;

	*ret_keys = NULL;
	if (!cell_state_folder())
		return cell_refuse(root, CELL_FAILED_PRECONDITION,
				   "security needs a state folder; run: cell run security");
	keys = calloc(1, sizeof *keys);
	if (!keys)
		return no_memory(cell_error_slot(root), "the keys");
	*ret_keys = keys;
	keys->root = root;
	keys->folder = cell_state_folder();
	(void)snprintf(path, sizeof path, "%s/" USED_FILE, keys->folder);
	err = store_open(&keys->store, keys->folder, path_exists(path),
			 cell_error_slot(root));
	if (err)
		return err;
	keys->n_synced_writes = keys->store.n_writes;
	return peers_start(root, keys) ?: serve(root, keys);
}

void keys_close(struct keys *keys)
{
	if (!keys)
		return;
	membership_stop(&keys->membership);
	store_close(&keys->store);
	free(keys->rights);
	free(keys);
}
