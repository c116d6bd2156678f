/* The owner's methods: status, backup and restore. */
#include "archive.h"
#include "state.h"

#include <cell/internal/memory.h>

#define CHUNK_BYTES (60 * 1024)

static int owner_check(struct cell_call *call)
{
	if (cell_call_peer(call)->is_owner)
		return 0;
	return cell_refuse(call, CELL_PERMISSION_DENIED,
			   "only the node's owner manages its keys");
}

static int copy_add(struct cell_call *call, struct keys_status *out, struct keys_copy copy,
		    bool has_joined)
{
	if (!copy.state)
		copy.state = has_joined ? "ok" : "catching up";
	return cell_append(call, out->n_copies, out->copies, copy);
}

static int lineage_get(struct cell_call *call, struct keys *keys, uint64_t *ret_id)
{
	const struct history *history = keys_find(call, keys, LINEAGE_NAME);

	if (!history)
		return cell_error(call)->code;
	*ret_id = lineage_id(history);
	return 0;
}

static int describe(struct cell_call *call, void *self, struct keys_status *out)
{
	struct keys *keys = self;
	struct peer *peer;
	int err = owner_check(call) ?: membership_refresh(call, &keys->membership);

	if (err)
		return err;
	err = copy_add(call, out,
		       (struct keys_copy){ .node = keys->membership.node,
					   .votes = keys->votes },
		       copies_has_joined(keys) || keys->n_voters == keys->votes);
	peers_walk(peer, keys) {
		struct keys_copy copy = { .node = peer->member.name, .votes = peer->votes };

		if (err || !peer->member.is_listed)
			continue;
		if (copies_pull(call, peer, true) < 0)
			copy.state =
				cell_arena_strdup(cell_arena(call), cell_error(call)->text);
		err = copy_add(call, out, copy,
			       peer->has_joined || keys->n_voters == peer->votes);
	}
	out->keys = keys->store.n_keys;
	out->forgotten = keys->store.n_tombstones;
	out->bytes = (uint64_t)keys->store.n_slots * SLOT_BYTES;
	out->trouble = keys_trouble(call, keys);
	return err ?: lineage_get(call, keys, &out->lineage);
}

/* ---- backup ---- */

struct saving {
	struct cell_call *call;
	struct keys *keys;
	const struct keys_save_request *in;
	struct keys_chunk_sink *out;
	uint64_t n_records;
	size_t len;
	uint8_t chunk[CHUNK_BYTES];
};

static int record_send(struct saving *it, const struct record *record)
{
	struct keys_chunk chunk = { .data = it->chunk };

	it->len += record_encode(record, it->chunk + it->len);
	it->n_records++;
	if (record->kind != RECORD_FRAME && it->len + RECORD_MAX_BYTES <= sizeof it->chunk)
		return 0;
	chunk.n_data = it->len;
	it->len = 0;
	return keys_chunk_send(it->out, &chunk);
}

static int expected_send(struct saving *it, const struct record *key)
{
	struct record expected = keys_record_new(RECORD_EXPECTED, key->name, key->generation);

	expected.id = key->id;
	return record_send(it, &expected);
}

/* They come first, so that a restore which refuses one has changed nothing. */
static int hash_keys_send(struct saving *it)
{
	struct store *store = &it->keys->store;
	int err = 0;

	for (size_t i = 0; !err && i < store->checked.n; i++) {
		const struct history *history;
		const struct record *current;
		struct record key;

		err = store_read(store, store->checked.slots[i], &key,
				 cell_error_slot(it->call));
		if (err)
			return err;
		history = keys_find(it->call, it->keys, key.name);
		if (!history)
			return cell_error(it->call)->code;
		current = history_hash_key(history);
		if (current && current->slot == key.slot)
			err = it->in->no_keys ? expected_send(it, &key)
					      : record_send(it, &key);
	}
	return err;
}

static int tombstones_send(struct saving *it)
{
	struct store *store = &it->keys->store;
	struct record record;
	int err = 0;

	for (size_t i = 0; !err && i < store->notices.n; i++) {
		err = store_read(store, store->notices.slots[i], &record,
				 cell_error_slot(it->call));
		if (!err && record.kind == RECORD_TOMBSTONE)
			err = record_send(it, &record);
	}
	return err;
}

/* A node that expects the newest key notices an older key file, or half a restore. */
static int newest_expect(struct saving *it)
{
	struct record record;

	for (uint32_t slot = it->keys->store.n_slots - 1; slot > 0; slot--) {
		int err = store_read(&it->keys->store, slot, &record,
				     cell_error_slot(it->call));

		if (err)
			return err;
		if (record.kind == RECORD_KEY)
			return expected_send(it, &record);
	}
	return 0;
}

/* Tombstones from the slot LATE on have come during the backup. */
static int subject_keys_send(struct saving *it, uint32_t late)
{
	struct record record;
	int err = 0;

	for (uint32_t slot = 1; !err && slot < it->keys->store.n_slots; slot++) {
		err = store_read(&it->keys->store, slot, &record, cell_error_slot(it->call));
		if (err)
			return err;
		if (record.kind == RECORD_KEY || record.kind == RECORD_ERASED ||
		    (record.kind == RECORD_TOMBSTONE && slot >= late))
			err = record_send(it, &record);
	}
	/* A file that lacks keys must not replace one that has them. */
	if (!err && !it->in->is_local)
		err = health_check_store(it->call, it->keys);
	return err;
}

static int save(struct cell_call *call, void *self, const struct keys_save_request *in,
		struct keys_chunk_sink *out)
{
	struct record end = keys_record_new(RECORD_FRAME, "", 0);
	struct keys *keys = self;
	struct lineage lineage = { 0 };
	struct saving *it;
	uint32_t late;
	int err = owner_check(call);

	if (!err && !in->is_local)
		err = quorum_pull(call, keys);
	if (!err)
		err = lineage_get(call, keys, &lineage.id);
	if (err || (in->no_keys && store_is_empty(&keys->store)))
		return err;
	it = cell_arena_calloc(cell_arena(call), 1, sizeof *it);
	if (!it)
		return no_memory(cell_error_slot(call), "a backup");
	it->call = call;
	it->keys = keys;
	it->in = in;
	it->out = out;
	lineage.origin_ms = keys->store.oldest_ms;
	it->len = archive_line_write((char *)it->chunk, lineage);
	err = hash_keys_send(it) ?: tombstones_send(it);
	late = keys->store.n_slots;
	if (!err)
		err = newest_expect(it);
	if (!err && !in->no_keys)
		err = subject_keys_send(it, late);
	end.id = it->n_records;
	return err ?: record_send(it, &end);
}

static int compare(struct cell_call *call, void *self, const struct keys_chunk *in)
{
	struct cell_reader reader = cell_reader(in->data, in->n_data);
	int err = owner_check(call);

	while (!err && !cell_reader_is_done(&reader)) {
		struct record record;
		const struct history *history = keys_find_next(call, self, &reader, &record);

		if (!history)
			return cell_error(call)->code;
		if (history_lacks(history, &record))
			return cell_refuse(
				call, CELL_ALREADY_EXISTS,
				"the file knows more of %.80s than this node; if a copy wrote it, "
				"move it away; if not, add it: cell security restore FILE",
				record.name);
	}
	return err;
}

static int review(struct cell_call *call, void *self, const struct keys_chunk *in,
		  struct keys_differences *out)
{
	struct cell_reader reader = cell_reader(in->data, in->n_data);
	struct keys *keys = self;
	int err = owner_check(call) ?: quorum_pull(call, keys);

	while (!err && !cell_reader_is_done(&reader)) {
		struct record record;
		const struct history *history = keys_find_next(call, keys, &reader, &record);
		const char *name;

		if (!history)
			return cell_error(call)->code;
		name = cell_arena_strdup(cell_arena(call), record.name);
		if (!name)
			return no_memory(cell_error_slot(call), "a subject");
		if (record.kind == RECORD_TOMBSTONE && keys->store.n_keys &&
		    history_lacks(history, &record))
			err = cell_append(call, out->n_would_forget, out->would_forget, name);
		if (record.kind == RECORD_KEY &&
		    history_find(history, RECORD_ERASED, record.id))
			err = cell_append(call, out->n_still_held, out->still_held, name);
	}
	return err;
}

/* ---- restore ---- */

static int lineage_set(struct cell_call *call, struct keys *keys, uint64_t id)
{
	const struct history *history = keys_find(call, keys, LINEAGE_NAME);
	struct record record;

	if (!history)
		return cell_error(call)->code;
	record = lineage_record(history, id);
	/* Generation 0 is of a node that was restored alone. If it joins, the mesh wins. */
	record.generation++;
	return quorum_write(call, keys, &record);
}

static int lineage_fork(struct cell_call *call, void *self)
{
	int err = owner_check(call) ?: quorum_pull(call, self);

	return err ?: lineage_set(call, self, clock_ms(CLOCK_REALTIME));
}

int keys_is_copy(struct cell_call *call, struct keys *keys, bool *ret)
{
	const struct history *history;
	uint64_t id = 0;
	const int err = lineage_get(call, keys, &id);

	if (err)
		return err;
	history = keys_find(call, keys, TAKEOVER_NAME);
	if (!history)
		return cell_error(call)->code;
	*ret = id && !history_find(history, RECORD_WAIVED, id);
	return 0;
}

/* A known record is sent, too: a crash may have left it on this node alone. */
static int take_over(struct cell_call *call, void *self)
{
	struct record record = { .kind = RECORD_WAIVED, .name = TAKEOVER_NAME };
	int err = owner_check(call) ?: quorum_pull(call, self);

	if (!err)
		err = lineage_get(call, self, &record.id);
	if (err || !record.id)
		return err;
	return quorum_write(call, self, &record);
}

static int lineage_load(struct cell_call *call, struct keys *keys,
			const struct keys_load_request *in)
{
	const struct history *history = keys_find(call, keys, LINEAGE_NAME);

	if (!history)
		return cell_error(call)->code;
	if (in->continues && (!history->n || lineage_id(history) != in->lineage))
		return lineage_set(call, keys, in->lineage);
	if (store_needs_fork(&keys->store, in->origin_ms))
		return lineage_fork(call, keys);
	return 0;
}

/* A node that was restored from an older backup gives out the same serial ids again. */
static int tombstone_check(struct cell_call *call, struct keys *keys,
			   const struct record *tombstone)
{
	const struct history *history = keys_find(call, keys, tombstone->name);

	if (!history)
		return cell_error(call)->code;
	if (!history_began_after(history, tombstone))
		return 0;
	return cell_refuse(
		call, CELL_ALREADY_EXISTS,
		"%.80s is forgotten in the file, but got its keys here later, and may be "
		"a new person; to forget it, too, run: cell security restore --force FILE",
		tombstone->name);
}

/* Give a restored KEY the generation that makes it count. */
static int hash_key_rank(struct cell_call *call, struct keys *keys, struct record *key,
			 bool replaces)
{
	const struct history *history = keys_find(call, keys, key->name);
	const struct record *current;

	if (!history)
		return cell_error(call)->code;
	current = history_hash_key(history);
	if (!current || current->id == key->id)
		return 0;
	if (!replaces)
		return cell_refuse(call, CELL_ALREADY_EXISTS,
				   "%s has another hash key here; if its tables are from the "
				   "backup, too, run: cell security restore --force FILE",
				   key->name);
	key->generation = current->generation + 1;
	return 0;
}

static int load(struct cell_call *call, void *self, const struct keys_load_request *in)
{
	struct cell_reader reader = cell_reader(in->records, in->n_records);
	struct cell_bytes records = { 0 };
	struct keys *keys = self;
	struct record record;
	int err = owner_check(call) ?: quorum_renew(call, keys);

	while (!err && !cell_reader_is_done(&reader)) {
		if (!record_read(&reader, &record))
			return cell_refuse(call, CELL_INVALID_ARGUMENT,
					   "a key's record is malformed");
		if (record.kind == RECORD_HASH_KEY)
			err = hash_key_rank(call, keys, &record, in->replaces);
		if (record.kind == RECORD_TOMBSTONE && !in->replaces)
			err = tombstone_check(call, keys, &record);
		if (!err)
			err = record_append(cell_arena(call), &records, &record,
					    cell_error_slot(call));
	}
	if (!err)
		err = lineage_load(call, keys, in)
			      ?: quorum_exchange(call, keys, records, NULL, 0);
	if (err || !in->is_last)
		return err;
	return store_clear_damage(&keys->store, false, cell_error_slot(call))
		       ?: keys_sync(call, keys);
}

/* Settle one fault of the name in SLOT, if it has any. */
static int fault_accept(struct cell_call *call, struct keys *keys, uint32_t slot)
{
	const struct history *history;
	struct record record;
	int err = store_read(&keys->store, slot, &record, cell_error_slot(call));

	if (err)
		return err;
	history = keys_find(call, keys, record.name);
	if (!history)
		return cell_error(call)->code;
	if (history_missing(history)) {
		record = *history_missing(history);
		record.kind = RECORD_WAIVED;
	} else if (history_has_two_hash_keys(history)) {
		record = *history_hash_key(history);
		record.generation++;
	} else {
		return 0;
	}
	return quorum_write(call, keys, &record);
}

static int faults_accept(struct cell_call *call, void *self)
{
	struct keys *keys = self;
	int err = owner_check(call) ?: quorum_pull(call, keys);

	for (size_t i = 0; !err && i < keys->store.checked.n; i++)
		err = fault_accept(call, keys, keys->store.checked.slots[i]);
	if (err)
		return err;
	keys->unknown = (struct record){ 0 };
	return store_clear_damage(&keys->store, true, cell_error_slot(call))
		       ?: keys_sync(call, keys);
}

const struct keys_admin_handlers admin_handlers = {
	.describe = describe,
	.save = save,
	.compare = compare,
	.review = review,
	.fork = lineage_fork,
	.take_over = take_over,
	.load = load,
	.accept = faults_accept,
};
