/*
 * A restored node may join a mesh, and nodes merge all their records. But what a drill has
 * forgotten must not reach the original that way. So a restored node first shows each peer
 * its tombstones, and shares nothing with one that refuses them.
 */
#include "state.h"

/* ---- the restored node ---- */

/* Take the next tombstones from *SLOT on. */
static int page_fill(struct cell_call *call, struct store *store, uint32_t *slot,
		     struct keys_introduction *page)
{
	struct cell_bytes tombstones = { 0 };

	for (size_t n = 0; n < PAGE_RECORDS && *slot < store->n_slots; n++) {
		struct record record;
		int err = store_read(store, *slot, &record, cell_error_slot(call));

		if (!err && record.kind == RECORD_TOMBSTONE)
			err = record_append(cell_arena(call), &tombstones, &record,
					    cell_error_slot(call));
		if (err)
			return err;
		*slot = store_next_notice(store, *slot + 1);
	}
	page->tombstones = tombstones.at;
	page->n_tombstones = tombstones.len;
	page->is_last = *slot == store->n_slots;
	return 0;
}

int introduction_send(struct cell_call *call, struct peer *peer)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct keys *keys = peer->keys;
	uint8_t lineage[RECORD_MAX_BYTES];
	struct keys_introduction page = { .lineage = lineage,
					  .origin_ms = keys->store.oldest_ms };
	const struct history *history;
	uint32_t slot = 1;
	int err = 0;

	if (keys->has_joined || peer->has_accepted)
		return 0;
	history = keys_find(call, keys, LINEAGE_NAME);
	if (!history)
		return cell_error(call)->code;
	if (!lineage_id(history))
		return 0;
	page.n_lineage = record_encode(lineage_current(history), lineage);
	while (!err && !page.is_last) {
		cell_rewind(call, mark);
		err = page_fill(call, &keys->store, &slot, &page)
			      ?: keys_peer_introduce(peer_call(call, peer), &page);
	}
	/* An older release cannot check them. */
	if (err && err != CELL_UNIMPLEMENTED)
		return err;
	peer->has_accepted = true;
	return 0;
}

/* ---- its peer ---- */

static int tombstones_check(struct cell_call *call, struct keys *keys,
			    const struct keys_introduction *in)
{
	struct cell_reader reader = cell_reader(in->tombstones, in->n_tombstones);

	while (!cell_reader_is_done(&reader)) {
		struct record tombstone;
		const struct history *history =
			keys_find_next(call, keys, &reader, &tombstone);
		const struct record *key;

		if (!history)
			return cell_error(call)->code;
		key = history_latest(history, RECORD_KEY);
		if (key && key->generation <= tombstone.generation)
			return cell_refuse(
				call, CELL_FAILED_PRECONDITION,
				"%s is a restored copy that has forgotten %.80s; remove it, or see cell-security(8)",
				cell_call_peer(call)->node, tombstone.name);
	}
	return 0;
}

/* The first lineage needs a record now, or that of its copy would replace it. */
static int first_keep(struct cell_call *call, struct keys *keys, uint64_t their_origin_ms)
{
	const struct record first = lineage_record(&(struct history){ 0 }, 0);
	const struct store *store = &keys->store;

	if (store->n_lineages || !store->oldest_ms)
		return 0;
	/* With their older keys, the first lineage would be that of their original. */
	if (their_origin_ms && their_origin_ms < store->oldest_ms)
		return 0;
	return keys_add(call, keys, &first);
}

int introduction_take(struct cell_call *call, void *self, const struct keys_introduction *in)
{
	struct cell_reader reader = cell_reader(in->lineage, in->n_lineage);
	const struct history *history;
	struct keys *keys = self;
	struct record theirs;
	int err;

	if (!peers_admit(call, keys))
		return cell_error(call)->code;
	history = keys_find_next(call, keys, &reader, &theirs);
	if (!history)
		return cell_error(call)->code;
	if (history_find(history, theirs.kind, theirs.id))
		return 0;
	err = tombstones_check(call, keys, in);
	if (err || !in->is_last)
		return err;
	return first_keep(call, keys, in->origin_ms) ?: keys_add(call, keys, &theirs);
}
