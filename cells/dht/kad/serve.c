#include "serve.h"

#include "node.h"
#include "storage.h"

#define SECOND_NS UINT64_C(1000000000)
#define DAY_NS    (24 * 3600 * SECOND_NS)
/* A token is good for one or two of these. */
#define TOKEN_PERIOD_US (5 * 60 * KAD_SECOND_US)
/* A request that needs a new session key or a signature check counts for so many. */
#define COST_OF_CRYPTO 3
/* Nodes on the owner's own network may ask so many times as often. */
#define LOCAL_RATE 50
/* While the map is less than half full, a network may add so many times its quota. */
#define ROOMY_QUOTAS 32
/* A key that is so many radii away is not ours to keep. */
#define FOREIGN_RADII 8

/* ---- limits ---- */

struct source {
	uint64_t hash;
	uint64_t request_ns; /* it earns one request in this time */
};

/* An address, or a /64. On the owner's own network many nodes may share an address. */
static struct source source_of(const struct kad_node *node, const struct endpoint *from)
{
	uint64_t request_ns = SECOND_NS / node->config.rate;
	struct endpoint host = *from;

	if (endpoint_network(from))
		host = endpoint_site(from);
	else
		request_ns /= LOCAL_RATE;
	return (struct source){ kad_node_hash(node, &host, sizeof host), request_ns };
}

static void charge(struct kad_node *node, const struct source *source, unsigned requests)
{
	kad_limiter_charge(&node->rates, source->hash, requests * source->request_ns,
			   node->now_us * 1000);
}

/* Proves that its bearer receives at the address. It is good for one key. */
static uint64_t token_of(const struct kad_node *node, const struct endpoint *at,
			 const struct kad_id *key, unsigned periods_ago)
{
	uint8_t text[sizeof at->ip + KAD_ID_SIZE + 8];

	memcpy(text, at->ip, sizeof at->ip);
	memcpy(text + sizeof at->ip, key->bytes, KAD_ID_SIZE);
	cell_store_u64(text + sizeof at->ip + KAD_ID_SIZE,
		       node->now_us / TOKEN_PERIOD_US - periods_ago);
	return kad_node_hash(node, text, sizeof text);
}

/* ---- FIND ---- */

static void stored_add(struct kad_node *node, const struct endpoint *from,
		       struct kad_slot slot, struct kad_packet *reply)
{
	struct kad_record record;

	while (kad_storage_next(node->map, &slot, node->wall_ms, &record)) {
		if (!endpoint_shares(from, record.scope))
			continue;
		if (reply->n_records == KAD_PACKET_RECORDS ||
		    record.len > kad_packet_room(reply)) {
			reply->flags |= KAD_MORE_RECORDS;
			return;
		}
		reply->records[reply->n_records++] = record;
		if (record.kind != KAD_ANNOUNCEMENT)
			return;
	}
}

static void records_add(struct kad_node *node, const struct endpoint *from,
			const struct kad_packet *request, struct kad_packet *reply)
{
	const struct kad_id *key = &request->from.key;

	stored_add(node, from, request->from, reply);
	if (reply->n_records && kad_cache_is_hot(node, key))
		reply->flags |= KAD_HOT;
	if ((request->flags & KAD_NO_CACHE) || !kad_cache_count(node, key) ||
	    reply->n_records)
		return;
	if (!kad_cache_get(node, key, true, &reply->records[0])) {
		kad_cache_fill(node, key);
	} else if (endpoint_shares(from, reply->records[0].scope)) {
		reply->n_records = 1;
		reply->flags |= KAD_HOT | KAD_CACHED;
	}
}

static void contacts_add(struct kad_node *node, const struct endpoint *from,
			 const struct kad_id *sender, const struct kad_packet *request,
			 struct kad_packet *reply)
{
	const struct kad_filter filter = { request->flags & KAD_FAMILIES,
					   endpoint_scope(from), sender };
	unsigned n = kad_routing_closest(&node->routing, &request->target, &filter,
					 reply->contacts, KAD_K);
	size_t room = kad_packet_room(reply);

	for (; reply->n_contacts < n; reply->n_contacts++) {
		size_t size = kad_contact_size(&reply->contacts[reply->n_contacts]);

		if (size > room) {
			reply->flags |= KAD_MORE_CONTACTS;
			return;
		}
		room -= size;
	}
}

static void find(struct kad_node *node, const struct endpoint *from,
		 const struct kad_id *sender, const struct kad_packet *request,
		 struct kad_packet *reply)
{
	reply->token = token_of(node, from, &request->from.key, 0);
	if (request->flags & KAD_WANTS_RECORDS)
		records_add(node, from, request, reply);
	if (request->flags & KAD_FAMILIES)
		contacts_add(node, from, sender, request, reply);
}

/* ---- STORE ---- */

/* Each network may add only its quota, and far less once the map is half full. */
static enum kad_verdict offer_within_quota(struct kad_node *node, const struct endpoint *from,
					   struct kad_offer *offer,
					   struct kad_record *ret_winner)
{
	uint64_t network = endpoint_network(from), now_ns = node->now_us * 1000, hash;
	uint64_t quota_bytes =
		node->config.quota_bytes * (node->map->is_half_full ? 1 : ROOMY_QUOTAS);
	struct kad_record ours;
	enum kad_verdict verdict;

	if (!network || (kad_storage_get(node->map, offer->slot, node->wall_ms, &ours) &&
			 offer->record->len <= ours.len))
		return kad_storage_offer(node->map, offer, node->wall_ms, ret_winner);
	hash = kad_node_hash(node, &network, sizeof network);
	if (!kad_limiter_allows(&node->quotas, hash, DAY_NS, now_ns))
		return KAD_FULL;
	verdict = kad_storage_offer(node->map, offer, node->wall_ms, ret_winner);
	if (verdict == KAD_STORED)
		kad_limiter_charge(&node->quotas, hash,
				   DAY_NS / quota_bytes * offer->record->len, now_ns);
	return verdict;
}

static void store(struct kad_node *node, const struct endpoint *from,
		  const struct kad_packet *request, struct kad_packet *reply)
{
	struct kad_slot slot = kad_record_slot(&request->records[0]);
	struct kad_offer offer = { .record = &request->records[0],
				   .slot = &slot,
				   .is_exclusive = request->flags & KAD_EXCLUSIVE };

	if ((request->token != token_of(node, from, &slot.key, 0) &&
	     request->token != token_of(node, from, &slot.key, 1)) ||
	    !endpoint_shares(from, offer.record->scope))
		reply->verdict = KAD_REFUSED;
	else if (kad_distance(&slot.key, &node->routing.self) / FOREIGN_RADII >
		 kad_routing_radius(&node->routing))
		reply->verdict = KAD_FULL;
	else
		reply->verdict = offer_within_quota(node, from, &offer, &reply->records[0]);
	if (reply->verdict == KAD_STALE && endpoint_shares(from, reply->records[0].scope))
		reply->n_records = 1;
	node->counters.rejected += reply->verdict == KAD_REFUSED;
}

/* ---- any request ---- */

/* A sender gets a place only by answering a ping, which proves its key and its address. */
static void sender_consider(struct kad_node *node, const struct kad_contact *sender)
{
	const struct kad_peer *peer;

	if (kad_routing_wants(&node->routing, sender)) {
		kad_request_greet(node, sender);
		return;
	}
	/* It may have moved. Then its old address stays silent, and the new one is wanted. */
	peer = kad_routing_find(&node->routing, &sender->id);
	if (peer && !peer->is_lost && !endpoint_is_equal(&peer->at, &sender->at) &&
	    node->now_us - peer->heard_us > KAD_SECOND_US)
		kad_request_probe(node, &peer->id, &peer->at);
}

void kad_serve(struct kad_node *node, const struct endpoint *from,
	       const struct kad_packet *request)
{
	uint8_t session[KAD_SESSION_SIZE], bytes[KAD_PACKET_MAX];
	struct source source = source_of(node, from);
	struct kad_contact sender = { .at = *from };
	enum kad_agreement agreement;
	struct kad_packet reply;

	if (!kad_limiter_allows(&node->rates, source.hash, SECOND_NS, node->now_us * 1000)) {
		node->counters.limited++;
		return;
	}
	agreement = node->io->agree(node->io, request->sender, session);
	charge(node, &source,
	       agreement == KAD_KNOWN_KEY && request->type != KAD_STORE ? 1 : COST_OF_CRYPTO);
	if (agreement == KAD_NO_KEY) {
		node->counters.rejected++;
		return;
	}
	kad_packet_bind(session, request->bytes, request->len);
	sender.id = kad_id_of_node(request->sender);
	kad_packet_init(&reply, KAD_REPLY, 0);
	reply.nonce = request->nonce;
	reply.sender = node->config.key;
	reply.wall_ms = node->config.tells_time ? node->wall_ms : 0;
	if (request->type == KAD_FIND)
		find(node, from, &sender.id, request, &reply);
	else if (request->type == KAD_STORE)
		store(node, from, request, &reply);

	node->counters.requests_served++;
	kad_node_send(node, from, bytes, kad_packet_encode(bytes, &reply, session));
	if (!(request->flags & KAD_IS_CLIENT))
		sender_consider(node, &sender);
}
