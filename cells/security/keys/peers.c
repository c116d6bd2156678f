/*
 * The nodes that share tables also share keys: the servers, and the `replicas` of node.conf.
 * Each has a whole copy. The servers vote; without a server among them, they all do.
 *
 * When one voter leaves, each new majority still shares a node with each old one. When two
 * leave, that no longer holds. So this node reads a majority after each (copies.c). If it has
 * missed that, it must join again, like a new one. So must a replica that gets a vote, since
 * no majority has waited for it. A block is known to one node only, so it takes no vote away.
 *
 * The voters that are left may all have missed a write. So a voter that is alone, or must
 * join again, first reads each former voter that is still a member. It answers nobody before
 * that. The only voter stays joined until then, which outlasts a restart. A new server takes
 * each replica for a former voter, until a voter that has joined answers.
 */
#include "state.h"

#define CALL_MS 8000

/* ---- the voters ---- */

static void peer_init(struct member *member)
{
	peer_of(member)->keys = member->membership->userdata;
}

/* Only a pull that begins after this counts. */
static void pulls_restart(struct keys *keys)
{
	struct peer *peer;

	keys->n_resets++;
	peers_walk(peer, keys)
		peer->is_caught_up = false;
	copies_update(keys);
}

/* It may be another machine now, or have another part. */
static void peer_reset(struct peer *peer, bool votes)
{
	if (peer->votes && !votes) {
		peer->has_left = true;
		pulls_restart(peer->keys);
	}
	peer->votes = votes;
	peer->is_caught_up = false;
	peer->has_accepted = false;
	peer->n_told = 0;
	peer->keys->lease_began_ms = 0; /* other voters gave it */
	copies_update(peer->keys);
}

static void on_change(struct member *member, enum member_change change)
{
	const struct keys *keys = member->membership->userdata;
	struct peer *peer = peer_of(member);

	if (keys->on_news && (change == MEMBER_JOINED || change == MEMBER_UP))
		keys->on_news(keys->userdata, KEYS_PEER);
	/* It is still there, so drop the guess of cursors_load(). */
	if (change == MEMBER_JOINED)
		peer->votes = false;
	if (change == MEMBER_JOINED || change == MEMBER_LEFT)
		peer_reset(peer, false);
}

bool peers_is_only_voter(const struct keys *keys)
{
	return keys->votes && keys->n_voters == 1;
}

struct peer *peers_find_unread(const struct keys *keys)
{
	struct peer *peer;

	if (!keys->votes || (keys->has_joined && !peers_is_only_voter(keys)))
		return NULL;
	peers_walk(peer, keys)
		if (peer->has_left && !peer->votes && peer->member.is_listed &&
		    !peer->is_caught_up)
			return peer;
	return NULL;
}

void peers_clear_departures(struct keys *keys)
{
	struct peer *peer;

	keys->is_new = false;
	peers_walk(peer, keys)
		peer->has_left = false;
}

static void voters_count(struct keys *keys)
{
	const struct membership *membership = &keys->membership;
	bool has_server = membership->is_server;
	struct peer *peer;

	peers_walk(peer, keys)
		has_server |= peer->member.is_server;
	keys->votes = membership->is_server || !has_server;
	keys->n_voters = keys->votes;
	peers_walk(peer, keys) {
		const bool votes =
			has_server ? peer->member.is_server : peer->member.is_listed;

		if (peer->votes != votes)
			peer_reset(peer, votes);
		keys->n_voters += votes;
	}
	/* A node that trusts only some servers still needs a majority of all. */
	if (has_server)
		keys->n_voters = membership->n_servers;
}

static int on_list(struct cell_call *call, struct membership *membership)
{
	struct keys *keys = membership->userdata;
	const bool is_first = !keys->n_voters, was_voter = is_first || keys->votes;
	bool must_join;
	size_t n_left = 0;
	struct peer *peer;

	voters_count(keys);
	peers_walk(peer, keys) {
		if (is_first && peer->votes)
			peer->has_left = false;
		/* An older file of cursors says that others have voted, but not which. */
		if (is_first && keys->has_joined && peers_is_only_voter(keys))
			peer->has_left = true;
		if (is_first && keys->is_new && keys->votes && !peer->votes)
			peer->has_left = true;
		n_left += peer->has_left;
	}
	if (was_voter != keys->votes) {
		pulls_restart(keys);
		must_join = true;
	} else if (peers_is_only_voter(keys)) {
		/* The next mesh of a lone node has other keys. */
		must_join = !peers_find_unread(keys);
	} else {
		must_join = n_left >= 2;
	}
	if (!keys->has_joined || !must_join)
		return 0;
	keys->has_joined = false;
	return cursors_save(call, keys);
}

int peers_start(struct cell_call *call, struct keys *keys)
{
	static const struct membership_rules rules = {
		.cell = "security",
		.has_replicas = true,
		.has_blocked = true,
		.member_size = sizeof(struct peer),
		.catch_up = copies_catch_up,
		.member_init = peer_init,
		.on_change = on_change,
		.on_list = on_list,
	};
	int err = membership_init(&keys->membership, call, &rules, keys);

	if (err)
		return err;
	keys->is_new = !cursors_load(call, keys) && !keys->store.n_keys;
	return membership_start(&keys->membership);
}

void keys_note_instance(struct keys *keys, const struct core_instance_info *info,
			const char *cell)
{
	membership_on_instance(&keys->membership, info, cell);
}

/* ---- calls ---- */

struct peer *peers_admit(struct cell_call *call, struct keys *keys)
{
	struct member *member = membership_admit(call, &keys->membership);

	return member ? peer_of(member) : NULL;
}

struct cell_call *peer_call(struct cell_call *call, const struct peer *peer)
{
	return member_call(call, "security", peer->member.name, CALL_MS);
}

int peer_take(struct cell_call *call, struct peer *peer, int err,
	      const struct keys_page *page)
{
	if (err) {
		peer->error = *cell_error(call);
		/* It does not share its keys with this node. */
		if (err == CELL_PERMISSION_DENIED && peer->keys->is_new)
			peer->has_left = false;
		return err;
	}
	peer->error.code = 0;
	peer->has_joined = page->has_joined;
	peer->has_no_vote = page->has_no_vote;
	if (peer->keys->is_new && peer->votes && peer_counts(peer))
		peers_clear_departures(peer->keys);
	return keys_merge(call, peer->keys,
			  (struct cell_bytes){ .at = page->records, .len = page->n_records });
}
