#include "inside.h"

#include <cell/internal/fnv.h>
#include <cell/internal/random.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

unsigned gossip_log10(size_t n)
{
	static const unsigned digits[] = { 0, 0, 301, 477, 602, 698, 778, 845, 903, 954 };
	unsigned result = 0;

	while (n >= 10) {
		n /= 10;
		result += 1000;
	}
	return result + digits[n];
}

bool gossip_name_is_valid(const char *name, size_t size)
{
	if (size == 0 || size >= GOSSIP_NAME_MAX)
		return false;
	for (size_t i = 0; i < size; i++)
		if ((unsigned char)name[i] <= ' ' || (unsigned char)name[i] >= 127)
			return false;
	return true;
}

static struct gossip_peer **bucket(const struct gossip *gossip, const char *name, size_t size)
{
	uint64_t hash = fnv64(FNV64_BASIS, name, size);

	return &gossip->buckets[(hash ^ hash >> 32) & (gossip->size - 1)];
}

static bool is_named(const struct gossip_peer *peer, const char *name, size_t size)
{
	return memcmp(peer->member.name, name, size) == 0 && !peer->member.name[size];
}

struct gossip_peer *gossip_peer_find(const struct gossip *gossip, const char *name,
				     size_t size)
{
	struct gossip_peer *peer;

	if (size == 0 || size >= GOSSIP_NAME_MAX)
		return NULL;
	if (is_named(&gossip->self, name, size))
		return (struct gossip_peer *)&gossip->self;
	if (!gossip->size)
		return NULL;
	for (peer = *bucket(gossip, name, size); peer; peer = peer->chain)
		if (is_named(peer, name, size))
			return peer;
	return NULL;
}

static void chain(struct gossip *gossip, struct gossip_peer *peer)
{
	struct gossip_peer **first =
		bucket(gossip, peer->member.name, strlen(peer->member.name));

	peer->chain = *first;
	*first = peer;
}

int gossip_peers_grow(struct gossip *gossip)
{
	size_t size = gossip->size ? gossip->size * 2 : 16;
	struct gossip_peer **peers, **buckets;

	if (gossip->n_peers < gossip->size)
		return 0;
	buckets = calloc(size, sizeof *buckets);
	peers = buckets ? realloc(gossip->peers, size * sizeof *peers) : NULL;
	if (!peers) {
		free(buckets);
		return -ENOMEM;
	}
	free(gossip->buckets);
	gossip->peers = peers;
	gossip->buckets = buckets;
	gossip->size = size;
	for (size_t i = 0; i < gossip->n_peers; i++)
		chain(gossip, peers[i]);
	return 0;
}

static void swap(struct gossip *gossip, size_t a, size_t b)
{
	struct gossip_peer *peer = gossip->peers[a];

	gossip->peers[a] = gossip->peers[b];
	gossip->peers[b] = peer;
	gossip->peers[a]->index = a;
	gossip->peers[b]->index = b;
}

/* Somewhere among those that are still to be asked in this round. */
void gossip_peer_insert(struct gossip *gossip, struct gossip_peer *peer)
{
	size_t last = gossip->n_peers++;

	gossip->peers[last] = peer;
	peer->index = last;
	swap(gossip, last,
	     gossip->cursor + random_below(&gossip->random, last + 1 - gossip->cursor));
	chain(gossip, peer);
}

void gossip_peer_take(struct gossip *gossip, struct gossip_peer *peer)
{
	struct gossip_peer **at =
		bucket(gossip, peer->member.name, strlen(peer->member.name));

	while (*at != peer)
		at = &(*at)->chain;
	*at = peer->chain;

	/* The last one already asked takes its place, and the last of all the place of that.
	 */
	if (peer->index < gossip->cursor)
		swap(gossip, peer->index, --gossip->cursor);
	swap(gossip, peer->index, --gossip->n_peers);
}

void gossip_peers_shuffle(struct gossip *gossip)
{
	for (size_t i = gossip->n_peers; i > 1; i--)
		swap(gossip, i - 1, random_below(&gossip->random, i));
	gossip->cursor = 0;
}

static bool fits(const struct gossip_peer *peer, unsigned states,
		 const struct gossip_peer *except, struct gossip_peer **others,
		 size_t n_others)
{
	if (peer == except || !(GOSSIP_IN(peer->member.state) & states))
		return false;
	for (size_t i = 0; i < n_others; i++)
		if (others[i] == peer)
			return false;
	return true;
}

size_t gossip_peers_pick(struct gossip *gossip, unsigned states,
			 const struct gossip_peer *except, struct gossip_peer **ret_peers,
			 size_t n)
{
	size_t found = 0, tries, at = 0;

	/* A few throws, as most fit; then the next one that does. */
	while (found < n && gossip->n_peers) {
		for (tries = 0; tries < gossip->n_peers + 8; tries++) {
			at = tries < 8 ? random_below(&gossip->random, gossip->n_peers)
				       : (at + 1) % gossip->n_peers;
			if (fits(gossip->peers[at], states, except, ret_peers, found))
				break;
		}
		if (tries == gossip->n_peers + 8)
			break;
		ret_peers[found++] = gossip->peers[at];
	}
	return found;
}
