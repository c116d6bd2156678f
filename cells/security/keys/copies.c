/*
 * Each node reads the key files of its peers, from where it stopped. It does so at its start,
 * when a link comes up, and soon after a change. So every copy becomes whole, and a node that
 * was away erases its forgotten keys even if nobody uses it. Equal copies cause no calls.
 */
#include "state.h"

/* ---- joining ---- */

bool copies_has_joined(struct keys *keys)
{
	const bool has_new_damage = keys->store.damaged.n > keys->n_damaged;
	struct peer *peer;

	keys->n_damaged = keys->store.damaged.n;
	if (!has_new_damage)
		return keys->has_joined;
	cell_log(CELL_LOG_WARN, "security", "keys_damaged", "slots=%zu", keys->n_damaged);
	keys->has_joined = false;
	keys->n_resets++;
	peers_walk(peer, keys) {
		peer->cursor = peer->notice_cursor = (struct personal_cursor){ 0 };
		peer->is_caught_up = false;
	}
	copies_update(keys);
	return false;
}

/* This node joins when it has read all other voters, or one of each possible majority. */
static int join_try(struct cell_call *call, struct keys *keys)
{
	const bool has_joined = copies_has_joined(keys);
	size_t n_read = keys->votes, n_joined = 0;
	struct peer *peer;

	peers_walk(peer, keys) {
		n_read += peer->votes && peer->is_caught_up;
		n_joined += peer->votes && peer->is_caught_up && peer_counts(peer);
	}
	if (peers_find_unread(keys))
		return 0;
	if (peers_is_only_voter(keys)) {
		peers_clear_departures(keys);
		keys->has_joined = false;
		return 0;
	}
	if (has_joined) {
		if (n_read == keys->n_voters || n_joined + keys->votes > keys->n_voters / 2)
			peers_clear_departures(keys);
		return 0;
	}
	if (n_read == keys->votes ||
	    (n_read < keys->n_voters && 2 * n_joined < keys->n_voters))
		return 0;
	peers_clear_departures(keys);
	keys->has_joined = true;
	cell_log(CELL_LOG_INFO, "security", "keys_caught_up", "keys=%" PRIu32,
		 keys->store.n_keys);
	return n_joined ? store_clear_damage(&keys->store, true, cell_error_slot(call)) : 0;
}

/* ---- pulling ---- */

int copies_pull(struct cell_call *call, struct peer *peer, bool only_notices)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct personal_cursor *kept = only_notices ? &peer->notice_cursor : &peer->cursor;
	struct keys *keys = peer->keys;

	for (bool has_more = true; has_more; cell_rewind(call, mark)) {
		const uint32_t n_slots = keys->store.n_slots;
		const unsigned n_resets = keys->n_resets;
		const struct personal_cursor cursor = *kept;
		const struct keys_pull_request request = { .cursor = &cursor,
							   .only_notices = only_notices,
							   .has_news =
								   peer->n_told != n_slots };
		struct keys_page page;
		int err = introduction_send(call, peer)
				  ?: keys_peer_pull(peer_call(call, peer), &request, &page);

		err = peer_take(call, peer, err, &page);
		if (err)
			return err;
		if (!page.cursor)
			return cell_refuse(call, CELL_INTERNAL,
					   "a page of keys has no cursor");
		peer->n_told = n_slots;
		if (n_resets != keys->n_resets)
			continue;
		*kept = *page.cursor;
		has_more = page.has_more;
	}
	if (only_notices)
		return 0;
	peer->is_caught_up = true;
	return store_clear_damage(&keys->store, false, cell_error_slot(call))
		       ?: join_try(call, keys);
}

int copies_catch_up(struct cell_call *call, struct member *member)
{
	struct peer *peer = peer_of(member);
	struct keys *keys = peer->keys;
	int err;

	if (!member->is_listed)
		return 0;
	err = copies_pull(call, peer, false);
	if (err)
		return err;
	/* Without this file, the next start only reads more. */
	(void)cursors_save(call, keys);
	/* This ends the report of `cell health`, also if no program asks. */
	if (keys->quorum_error.code)
		(void)quorum_renew(call, keys);
	return 0;
}

void copies_update(struct keys *keys)
{
	struct peer *peer;

	peers_walk(peer, keys)
		if (peer->member.is_listed)
			member_schedule(&peer->member);
}

/* ---- serving ---- */

static int page_add(struct cell_call *call, struct keys_page *page,
		    const struct record *record)
{
	struct cell_bytes records = { .at = page->records, .len = page->n_records };
	int err = record_append(cell_arena(call), &records, record, cell_error_slot(call));

	page->records = records.at;
	page->n_records = records.len;
	return err;
}

static int exchange(struct cell_call *call, void *self, const struct keys_offer *in,
		    struct keys_page *out)
{
	const struct cell_bytes records = { .at = in->records, .len = in->n_records };
	struct keys *keys = self;
	struct peer *peer = peers_admit(call, keys);
	int err = 0;

	if (!peer || introduction_send(call, peer) < 0 || quorum_read_former(call, keys) < 0)
		return cell_error(call)->code;
	if (records.len)
		err = keys_merge(call, keys, records) ?: keys_sync(call, keys);
	for (size_t i = 0; !err && i < in->n_names; i++) {
		const struct history *history = keys_find(call, keys, in->names[i]);

		if (!history)
			return cell_error(call)->code;
		for (size_t k = 0; !err && k < history->n; k++)
			err = page_add(call, out, &history->records[k]);
	}
	out->has_joined = copies_has_joined(keys);
	out->has_no_vote = !keys->votes;
	return err;
}

static int page_fill(struct cell_call *call, struct store *store,
		     const struct keys_pull_request *in, struct keys_page *out)
{
	uint32_t slot = store_has_cursor(store, in->cursor) ? in->cursor->position : 1;
	size_t n_cursors = 0;

	for (size_t n = 0; n < PAGE_RECORDS; n++) {
		struct record record;
		int err;

		if (in->only_notices)
			slot = store_next_notice(store, slot);
		if (slot == store->n_slots)
			break;
		err = store_read(store, slot++, &record, cell_error_slot(call));
		if (!err && record.kind < RECORD_FRAME)
			err = page_add(call, out, &record);
		if (err)
			return err;
	}
	out->has_more = slot < store->n_slots;
	return cell_append(call, n_cursors, out->cursor, store_cursor(store, slot));
}

static int pull(struct cell_call *call, void *self, const struct keys_pull_request *in,
		struct keys_page *out)
{
	struct keys *keys = self;
	struct peer *peer = peers_admit(call, keys);
	int err;

	if (!peer || introduction_send(call, peer) < 0 || quorum_read_former(call, keys) < 0)
		return cell_error(call)->code;
	if (in->has_news)
		member_schedule(&peer->member);
	if (in->has_news && peer->error.code)
		member_wake(&peer->member);
	err = page_fill(call, &keys->store, in, out);
	out->has_joined = copies_has_joined(keys);
	out->has_no_vote = !keys->votes;
	return err;
}

const struct keys_peer_handlers copies_handlers = {
	.exchange = exchange,
	.pull = pull,
	.introduce = introduction_take,
};
