/*
 * The cost of finding an offer among many meshes, each of one node. MESHES=10000 sets their
 * number, and prints the figures of cell-market(8).
 *
 * The DHT, the list of accepted meshes and the logic of quotes are the product's. Links
 * between gateways are only counted, as round trips. Quotes are not signed, and a listing
 * is a value of 32 bytes.
 */
#include "dht/kad/node.h"
#include "gateway/federation/policy.h"
#include "market/terms.h"
#include "tests/dht/net.h"

#include "test.h"

#include <cell/internal/encode.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

/* A handshake, the certificates, and a connection to the market. */
#define LINK_TRIPS 3
/* Mesh.Find, and Peer.GetQuotes. */
#define ASK_TRIPS 2
#define NO_PRICE  UINT64_MAX

struct mesh {
	char key[IDENTITY_TEXT_SIZE];
	struct net_value listing;
	bool is_listed;
	struct market_offer offer;
};

struct search {
	unsigned buyer, n_accepted;
	unsigned accepted[POLICY_ACCEPTED_MAX];
};

/* Sums over all searches. */
struct cost {
	double dht_requests, first_ms, next_ms, found, found_cheapest;
};

static struct net *net;
static struct mesh *meshes;
static unsigned n_meshes = 300;
static uint64_t lowest_price = NO_PRICE;

/* One in 100 has the wanted offer open. As many have it closed, for less. */
static void mesh_init(struct mesh *mesh, unsigned number)
{
	net_value_init(&mesh->listing, number);
	identity_print(mesh->key, mesh->listing.owner);
	mesh->offer = (struct market_offer){ .program = "render",
					     .method = "Render/Draw",
					     .capability = number % 50 ? "render:cpu"
								       : "render:gpu",
					     .open = number % 100 != 50,
					     .price = 1 };
	if (number % 100)
		return;
	mesh->offer.price = 2 + draw(1000);
	if (mesh->offer.price < lowest_price)
		lowest_price = mesh->offer.price;
}

/* The buyer accepts random meshes, until it has N or the gateway refuses. */
static void meshes_accept(struct search *search, unsigned n)
{
	struct policy policy = { .role = POLICY_HOLDER };

	while (policy.n_accepted < n) {
		const unsigned other = (unsigned)draw(n_meshes);
		char name[16];
		int r;

		(void)snprintf(name, sizeof name, "m%u", other);
		if (other == search->buyer || policy_find_name(&policy, name))
			continue;
		r = policy_accept(&policy, name, meshes[other].key, NULL);
		if (r == CELL_RESOURCE_EXHAUSTED)
			return;
		ck_assert_int_eq(r, 0);
		search->accepted[search->n_accepted++] = other;
	}
}

/* Only the listings that somebody looks up are stored. */
static void listings_put(const struct search *search)
{
	static struct net_put puts[POLICY_ACCEPTED_MAX];

	for (unsigned i = 0; i < search->n_accepted; i++) {
		struct mesh *mesh = &meshes[search->accepted[i]];
		const struct kad_put_options options =
			net_value_next(&mesh->listing, HOUR_MS);

		if (!mesh->is_listed)
			net_put(&puts[i], net->all[search->accepted[i]], &options);
		mesh->is_listed = true;
	}
	net_finish(net);
}

static void listings_get(const struct search *search, struct cost *cost)
{
	struct net_node *buyer = net->all[search->buyer];
	struct net_get gets[POLICY_ACCEPTED_MAX];
	double linked_ms = 0, farthest_ms = 0;

	for (unsigned i = 0; i < search->n_accepted; i++)
		net_get(&gets[i], buyer, &meshes[search->accepted[i]].listing.key,
			KAD_SEARCH_FULL);
	net_finish(net);
	for (unsigned i = 0; i < search->n_accepted; i++) {
		const double rtt_ms = latency_ms(net->latency, buyer->site,
						 net->all[search->accepted[i]]->site);

		ck_assert_uint_gt(gets[i].sequence, 0);
		cost->dht_requests += gets[i].n_requests;
		linked_ms =
			fmax(linked_ms, (double)gets[i].took_us / 1000 + LINK_TRIPS * rtt_ms);
		farthest_ms = fmax(farthest_ms, rtt_ms);
	}
	cost->first_ms += linked_ms + ASK_TRIPS * farthest_ms;
	cost->next_ms += ASK_TRIPS * farthest_ms;
}

/* NULL if SELLER has none. */
static const struct market_quote *quote_ask(const struct mesh *buyer,
					    const struct mesh *seller,
					    struct cell_arena *arena)
{
	const struct market_offer_list offers = { .n_offers = 1, .offers = &seller->offer };
	const struct parties parties = { .seller = seller->key, .buyer = buyer->key };
	const struct market_want want = { .capability = "gpu" };
	struct market_signed_quote sent;
	struct market_quote *quote;
	struct cell_bytes bytes;
	size_t n;

	ck_assert_int_eq(quotes_make(&offers, &want, parties, net_wall_ms(), arena, &quote,
				     &n, NULL),
			 0);
	if (!n)
		return NULL;
	bytes = message_encode(arena, &market_quote_type, quote);
	sent = (struct market_signed_quote){ .n_quote = bytes.len, .quote = bytes.at };
	ck_assert_int_eq(quote_read(&sent, parties, arena, quote, NULL), 0);
	return quote;
}

static void quotes_ask(const struct search *search, struct cost *cost)
{
	struct market_candidate candidates[POLICY_ACCEPTED_MAX];
	uint64_t best = NO_PRICE;
	struct cell_arena arena;
	size_t n = 0;

	cell_arena_init(&arena, 0);
	for (unsigned i = 0; i < search->n_accepted; i++) {
		const struct mesh *seller = &meshes[search->accepted[i]];
		const struct market_quote *quote =
			quote_ask(&meshes[search->buyer], seller, &arena);

		if (quote)
			candidates[n++] = (struct market_candidate){ .node = seller->key,
								     .quote = quote };
		if (search->accepted[i] % 100 == 0 && seller->offer.price < best)
			best = seller->offer.price;
	}
	candidates_sort(candidates, n);
	ck_assert_uint_eq(n ? candidates[0].quote->price : NO_PRICE, best);
	cost->found += n > 0;
	cost->found_cheapest += best == lowest_price;
	cell_arena_deinit(&arena);
}

/* Lookups are slow to simulate, so only the first searches have them. */
static void measure(unsigned n_wanted, unsigned n_accepted, bool prints)
{
	const unsigned n_searches = 2000, n_timed = prints ? 20 : 3;
	struct cost cost = { 0 };

	for (unsigned i = 0; i < n_searches; i++) {
		struct search search = { .buyer = (unsigned)draw(n_meshes) };

		meshes_accept(&search, n_wanted);
		ck_assert_uint_eq(search.n_accepted, n_accepted);
		if (i < n_timed) {
			listings_put(&search);
			listings_get(&search, &cost);
		}
		quotes_ask(&search, &cost);
	}
	if (prints)
		printf("%u meshes, %u accepted: first search %.0f DHT requests and %.0f ms, next %.0f ms; "
		       "%.1f %% find an offer, %.1f %% the cheapest\n",
		       n_meshes, n_accepted, cost.dht_requests / n_timed,
		       cost.first_ms / n_timed, cost.next_ms / n_timed,
		       100 * cost.found / n_searches, 100 * cost.found_cheapest / n_searches);
	fflush(stdout);
	ck_assert(cost.found > 0);
	ck_assert(cost.dht_requests / n_timed / n_accepted < 4 * KAD_K);
}

TEST(a_search_finds_the_cheapest_accepted_mesh_and_no_other, .timeout_s = 900)
{
	struct latency *latency = latency_internet(200, 1);
	const char *size = getenv("MESHES");

	if (size)
		n_meshes = (unsigned)strtoul(size, NULL, 10);
	ck_assert_uint_ge(n_meshes, 100);
	meshes = calloc(n_meshes, sizeof *meshes);
	ck_assert(latency && meshes);
	net = net_new(1, latency);
	net_grow(net, n_meshes);
	for (unsigned i = 0; i < n_meshes; i++)
		mesh_init(&meshes[i], i);
	measure(4, 4, size);
	measure(16, 16, size);
	measure(n_meshes - 1, POLICY_ACCEPTED_MAX, size);
	net_free(net);
	latency_free(latency);
	free(meshes);
}
