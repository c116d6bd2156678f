#include "peer.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct peer *peer_find(const struct gateway *gateway, const uint8_t key[IDENTITY_KEY_SIZE])
{
	struct peer *peer = gateway->peers;

	while (peer && memcmp(peer->key, key, sizeof peer->key) != 0)
		peer = peer->next;
	return peer;
}

struct peer *peer_of(struct gateway *gateway, const struct roster_member *member)
{
	struct peer *peer = peer_find(gateway, member->key);

	if (!peer) {
		peer = calloc(1, sizeof *peer);
		if (!peer)
			return NULL;
		peer->gateway = gateway;
		memcpy(peer->key, member->key, sizeof peer->key);
		peer->next = gateway->peers;
		gateway->peers = peer;
	}
	/* The node may have left, and joined again under another name. */
	(void)snprintf(peer->name, sizeof peer->name, "%s", member->name);
	return peer;
}

struct peer *peer_named(struct gateway *gateway, const char *name, struct cell_error *err)
{
	const struct roster_member *member = roster_find_name(gateway->roster, name);
	struct peer *peer;

	if (!member || member == roster_self(gateway->roster)) {
		(void)cell_fail(err, CELL_NOT_FOUND,
				"no other node of this mesh is called '%.63s'", name);
		return NULL;
	}
	peer = peer_of(gateway, member);
	if (!peer)
		(void)cell_fail(err, -ENOMEM, "one more node");
	return peer;
}

/* Both are buckets, as the time at which they will be full. */
static const uint64_t second_ns = 1000000000;

uint64_t peer_worked(struct peer *peer, uint64_t work_ns, uint64_t now_ns)
{
	uint64_t full_ns = peer->work_ns > now_ns ? peer->work_ns : now_ns;

	if (work_ns > PEER_WORK_MAX_NS)
		work_ns = PEER_WORK_MAX_NS;
	peer->work_ns = full_ns + work_ns * PEER_WORK_SHARE;
	if (peer->work_ns <= now_ns + second_ns)
		return 0;
	return peer->work_ns - now_ns - second_ns + PEER_PAUSE_NS;
}

bool peer_may_connect(const struct peer *peer)
{
	return peer->n_connecting < PEER_CONNECTING_MAX &&
	       peer->n_connecting + peer->gateway->n_connecting < PEERS_CONNECTING_MAX;
}

bool peer_is_heard(struct peer *peer, size_t len, uint64_t now_ns)
{
	uint64_t cost_ns = (1 + len / (16 * 1024)) * second_ns / PEER_PARCELS_PER_S;
	uint64_t full_ns = peer->heard_ns > now_ns ? peer->heard_ns : now_ns;

	if (full_ns + cost_ns > now_ns + second_ns)
		return false;
	peer->heard_ns = full_ns + cost_ns;
	return true;
}
