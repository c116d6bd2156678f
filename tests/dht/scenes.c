#include "scenes.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#define VALUE_TTL_MS (48 * HOUR_MS)
#define SESSION_US   HOUR_US
#define SYBILS       40
#define WRITERS      100

enum bound { AT_MOST, AT_LEAST, NO_BOUND };

static void figure(struct stage *stage, const char *what, double value, enum bound bound,
		   double limit)
{
	bool is_met =
		bound == NO_BOUND || (bound == AT_MOST ? value <= limit : value >= limit);

	stage->n_missed += !is_met;
	if (stage->is_quiet && is_met)
		return;
	printf("  %-62s %9.6g", what, round(value * 1000) / 1000);
	if (bound != NO_BOUND)
		printf("  %s %g%s", bound == AT_MOST ? "<=" : ">=", limit,
		       is_met ? "" : "  MISSED");
	printf("\n");
	(void)fflush(stdout);
}

static void *array(size_t n, size_t size)
{
	void *memory = calloc(n, size);

	cell_assert(memory);
	return memory;
}

static int by_value(const void *a, const void *b)
{
	return (*(const double *)a > *(const double *)b) -
	       (*(const double *)a < *(const double *)b);
}

static double quantile(double *samples, size_t n, double part)
{
	qsort(samples, n, sizeof *samples, by_value);
	return samples[(size_t)(part * (double)(n - 1))];
}

/* The bounds of 10,000 nodes apply. */
static bool is_large(const struct stage *stage)
{
	return stage->net->n_live > 3000;
}

/* ---- steps of several scenes ---- */

/*
 * The next version of N values from FIRST on, each by a random node of SIDE or (-1) of
 * any.
 */
static void values_put(struct stage *stage, unsigned first, unsigned n, uint64_t ttl_ms,
		       int side)
{
	struct net_put *puts = array(n, sizeof *puts);

	for (unsigned i = 0; i < n; i++) {
		struct kad_put_options options =
			net_value_next(&stage->values[first + i], ttl_ms);
		struct net_node *node;

		do
			node = net_pick(stage->net);
		while (side >= 0 && sim_side(node->number) != (unsigned)side);
		net_put(&puts[i], node, &options);
		net_run(stage->net, 1000);
	}
	net_finish(stage->net);
	free(puts);
}

struct reading {
	double found; /* percent */
	double hops, mean_ms, max_ms, requests_p50, requests_p99;
};

/*
 * N gets by random nodes, of N_KEYS values from FIRST on. One below SEQUENCE does not
 * count.
 */
static struct reading values_get(struct stage *stage, unsigned n, unsigned first,
				 unsigned n_keys, uint64_t sequence,
				 enum kad_search_mode mode)
{
	struct net_get *gets = array(n, sizeof *gets);
	double *requests = array(n, sizeof *requests);
	struct reading reading = { 0 };
	unsigned n_found = 0;

	for (unsigned i = 0; i < n; i++) {
		net_get(&gets[i], net_pick(stage->net),
			&stage->values[first + i % n_keys].key, mode);
		/* Slowly enough that no key gets hot. */
		net_run(stage->net, 500 + 200000 / n_keys);
	}
	net_finish(stage->net);
	for (unsigned i = 0; i < n; i++) {
		n_found += gets[i].n_visible && gets[i].sequence >= sequence;
		reading.hops += (double)gets[i].hops / n;
		reading.mean_ms += (double)gets[i].took_us / 1000 / n;
		reading.max_ms = fmax(reading.max_ms, (double)gets[i].took_us / 1000);
		requests[i] = gets[i].n_requests;
	}
	reading.found = 100.0 * n_found / n;
	reading.requests_p50 = quantile(requests, n, 0.5);
	reading.requests_p99 = quantile(requests, n, 0.99);
	free(requests);
	free(gets);
	return reading;
}

static struct reading all_get(struct stage *stage, uint64_t sequence)
{
	return values_get(stage, stage->n_gets, 0, stage->n_values, sequence,
			  KAD_SEARCH_QUICK);
}

/* Percent of the true closest nodes that N lookups of random keys find. */
static double recall(struct stage *stage, unsigned n)
{
	struct net_get *gets = array(n, sizeof *gets);
	unsigned found = 0;

	for (unsigned i = 0; i < n; i++) {
		struct kad_id key;

		draw_bytes(&key, sizeof key);
		net_get(&gets[i], net_pick(stage->net), &key, KAD_SEARCH_NODES);
		net_run(stage->net, 1000);
	}
	net_finish(stage->net);
	for (unsigned i = 0; i < n; i++)
		found += gets[i].n_closest;
	free(gets);
	return 100.0 * found / n / KAD_K;
}

/* A quantile, over the first N values, of how many of the closest nodes hold each. */
static double copies(struct stage *stage, unsigned n, double part)
{
	double *counts = array(n, sizeof *counts), result;

	for (unsigned i = 0; i < n; i++) {
		struct net_node *closest[KAD_K];
		unsigned k = net_closest(stage->net, &stage->values[i].key, closest);

		while (k-- > 0)
			counts[i] += net_holds(closest[k], &stage->values[i].key) > 0;
	}
	result = quantile(counts, n, part);
	free(counts);
	return result;
}

void stage_set(struct stage *stage, unsigned n_nodes)
{
	net_grow(stage->net, n_nodes);
	stage->values = array(stage->n_values, sizeof *stage->values);
	for (unsigned i = 0; i < stage->n_values; i++)
		net_value_init(&stage->values[i], i);
	values_put(stage, 0, stage->n_values, VALUE_TTL_MS, -1);
}

void stage_clear(struct stage *stage)
{
	net_free(stage->net);
	free(stage->values);
}

/* ---- a quiet DHT ---- */

static void lookup(struct stage *stage)
{
	struct reading reading = all_get(stage, 1);
	double peers = 0;

	for (unsigned i = 0; i < stage->net->n_live; i++)
		peers += stage->net->live[i]->kad.routing.n_good;
	figure(stage, "peers in a routing table, mean", peers / stage->net->n_live, NO_BOUND,
	       0);
	figure(stage, "gets that succeed, %", reading.found, AT_LEAST, 100);
	figure(stage, "hops to the first copy, mean", reading.hops, AT_MOST,
	       is_large(stage) ? 3 : 2);
	figure(stage, "requests of a get, p50", reading.requests_p50, NO_BOUND, 0);
	figure(stage, "requests of a get, p99", reading.requests_p99, AT_MOST,
	       is_large(stage) ? 15 : 12);
	figure(stage, "true 20 closest nodes that a lookup finds, %",
	       recall(stage, stage->n_gets / 10), AT_LEAST, 100);
}

static void balance(struct stage *stage)
{
	double n = stage->net->n_live, sum = 0, squares = 0, most = 0;

	for (unsigned i = 0; i < stage->net->n_live; i++) {
		double held = (double)stage->net->live[i]->table.n;

		sum += held;
		squares += held * held;
		most = fmax(most, held);
	}
	figure(stage, "copies of a value, mean", sum / stage->n_values, AT_LEAST, KAD_K);
	figure(stage, "values on a node, max / mean", most * n / sum, AT_MOST,
	       is_large(stage) ? 3.5 : 2.2);
	figure(stage, "values on a node, coefficient of variation",
	       sqrt(squares * n - sum * sum) / sum, AT_MOST, is_large(stage) ? 0.58 : 0.27);
}

static void nearness(struct stage *stage)
{
	struct reading with = all_get(stage, 1), without;

	for (unsigned i = 0; i < stage->net->n_live; i++)
		stage->net->live[i]->kad.config.prefers_near = false;
	without = all_get(stage, 1);
	figure(stage, "without nearness: hops, mean", without.hops, NO_BOUND, 0);
	figure(stage, "without nearness: a get takes, mean ms", without.mean_ms, NO_BOUND, 0);
	figure(stage, "with nearness: hops, mean", with.hops, NO_BOUND, 0);
	figure(stage, "with nearness: a get takes, mean ms", with.mean_ms, NO_BOUND, 0);
	figure(stage, "nearness saves, %", 100 - 100 * with.mean_ms / without.mean_ms,
	       AT_LEAST, 25);
}

static struct {
	const struct kad_id *key;
	uint64_t n_asks;
} watched;

static void holder_asks_count(struct net_node *to, const struct endpoint *from,
			      const uint8_t *bytes, size_t len)
{
	struct kad_packet packet;

	(void)from;
	if (len == KAD_REQUEST_MIN && net_holds(to, watched.key) &&
	    kad_packet_decode(&packet, bytes, len))
		watched.n_asks += packet.type == KAD_FIND &&
				  kad_id_equals(&packet.from.key, watched.key);
}

/* 10,000 gets a second. The first 7.5 s warm the caches. */
static void hot(struct stage *stage)
{
	enum { WARMING = 75000, COUNTED = 150000 };
	struct net_get *gets = array(WARMING + COUNTED, sizeof *gets);
	unsigned found = 0;

	watched.key = &stage->values[0].key;
	for (unsigned i = 0; i < WARMING + COUNTED; i++) {
		if (i == WARMING)
			stage->net->on_packet = holder_asks_count;
		net_get(&gets[i], net_pick(stage->net), watched.key, KAD_SEARCH_QUICK);
		net_run(stage->net, 100);
	}
	net_finish(stage->net);
	for (unsigned i = 0; i < WARMING + COUNTED; i++)
		found += gets[i].n_visible;
	figure(stage, "gets that succeed, %", 100.0 * found / (WARMING + COUNTED), AT_LEAST,
	       100);
	figure(stage, "requests to all 20 holders, % of the gets",
	       100.0 * (double)watched.n_asks / COUNTED, AT_MOST, 20);
	free(gets);
}

static void missing(struct stage *stage)
{
	unsigned n = stage->n_gets / 10;
	struct net_get *gets = array(n, sizeof *gets);
	double *ms = array(n, sizeof *ms);

	for (unsigned i = 0; i < n; i++) {
		struct kad_id key;

		draw_bytes(&key, sizeof key);
		net_get(&gets[i], net_pick(stage->net), &key, KAD_SEARCH_QUICK);
		net_run(stage->net, 1000);
	}
	net_finish(stage->net);
	for (unsigned i = 0; i < n; i++)
		ms[i] = (double)gets[i].took_us / 1000;
	figure(stage, "\"not found\" takes, p50 ms", quantile(ms, n, 0.5), NO_BOUND, 0);
	figure(stage, "\"not found\" takes, max ms", quantile(ms, n, 1), AT_MOST, 2000);
	free(ms);
	free(gets);
}

static void expiry(struct stage *stage)
{
	struct kad_put_options options = net_value_next(&stage->values[0], 60000);
	uint64_t expires_us = sim.now + 60 * KAD_SECOND_US;
	struct net_get get;
	struct net_put put;

	net_put(&put, net_pick(stage->net), &options);
	net_run(stage->net, 55 * KAD_SECOND_US);
	do {
		net_get(&get, net_pick(stage->net), &stage->values[0].key, KAD_SEARCH_QUICK);
		net_finish(stage->net);
		net_run(stage->net, 1000);
	} while (get.n_visible);
	figure(stage, "the first get that finds nothing ends after the TTL, ms",
	       fabs((double)(get.began_us + get.took_us) - (double)expires_us) / 1000,
	       AT_MOST, 1000);
}

static void cas(struct stage *stage)
{
	enum { ROUNDS = 20 };
	struct net_put *puts = array(WRITERS, sizeof *puts);
	struct net_value *value = &stage->values[0];
	unsigned good_rounds = 0;

	for (unsigned round = 1; round <= ROUNDS; round++) {
		unsigned winners = 0, losers = 0;

		for (unsigned i = 0; i < WRITERS; i++) {
			struct kad_put_options options = net_value_next(value, HOUR_MS);

			/* All write the same bytes in the same millisecond. */
			options.compares = true;
			options.expected = round;
			net_put(&puts[i], net_pick(stage->net), &options);
		}
		net_finish(stage->net);
		for (unsigned i = 0; i < WRITERS; i++) {
			winners += puts[i].result == KAD_PUT_DONE;
			losers += puts[i].result == KAD_PUT_CONFLICT;
		}
		good_rounds += winners == 1 && losers == WRITERS - 1;
	}
	figure(stage, "rounds of 100 writers with one winner and 99 conflicts", good_rounds,
	       AT_LEAST, ROUNDS);
	free(puts);
}

static void table(struct stage *stage)
{
	enum { CONTACTS = 10000, ASKS = 200000 };
	const struct kad_filter filter = { KAD_FAMILIES, ENDPOINT_PUBLIC, NULL };
	struct kad_contact *contacts = array(CONTACTS, sizeof *contacts), closest[KAD_K];
	struct kad_routing routing;
	uint64_t began_ns;

	kad_routing_init(&routing, &stage->values[0].key);
	for (unsigned i = 0; i < CONTACTS; i++) {
		draw_bytes(&contacts[i].id, sizeof contacts[i].id);
		contacts[i].at =
			endpoint_v4((uint8_t[]){ 20, (uint8_t)(i >> 8), (uint8_t)i, 1 }, 1);
		(void)kad_routing_heard(&routing, &contacts[i], true, 0);
	}
	began_ns = clock_ns(CLOCK_PROCESS_CPUTIME_ID);
	for (unsigned i = 0; i < ASKS; i++)
		(void)kad_routing_closest(&routing, &contacts[i % CONTACTS].id, &filter,
					  closest, KAD_K);
	figure(stage, "peers kept of 10,000 contacts", routing.n_good, NO_BOUND, 0);
	figure(stage, "the closest 20 of them take, us",
	       (double)(clock_ns(CLOCK_PROCESS_CPUTIME_ID) - began_ns) / 1000 / ASKS, AT_MOST,
	       5);
	kad_routing_deinit(&routing);
	free(contacts);
}

/* ---- faults ---- */

static void death(struct stage *stage, unsigned percent, double bound)
{
	struct net *net = stage->net;
	struct reading reading;

	for (unsigned n = net->n_live * percent / 100; n > 0; n--)
		net_kill(net_pick(net));
	reading = all_get(stage, 1);
	figure(stage, "gets that succeed, %", reading.found, AT_LEAST, bound);
	figure(stage, "a get takes, mean ms", reading.mean_ms, NO_BOUND, 0);
}

static void death_20(struct stage *stage)
{
	death(stage, 20, 99.99);
}

static void death_50(struct stage *stage)
{
	uint64_t died_us = sim.now;

	death(stage, 50, 99.9);
	net_run(stage->net, died_us + stage->net->config.republish_us - sim.now);
	figure(stage, "a republish interval later: copies on the 20 closest, p50",
	       copies(stage, stage->n_values, 0.5), AT_LEAST, KAD_K);
	figure(stage, "a republish interval later: copies on the 20 closest, p1",
	       copies(stage, stage->n_values, 0.01), NO_BOUND, 0);
}

static void death_70(struct stage *stage)
{
	death(stage, 70, 99);
}

/* One node in the mean session goes, and a new one comes. The first node is the way in. */
static void churn_for(struct net *net, uint64_t for_us)
{
	uint64_t until_us = sim.now + for_us;

	while (sim.now < until_us) {
		struct net_node *node = net_pick(net);

		if (node->number != 0) {
			net_kill(node);
			(void)net_add(net, NULL);
		}
		net_run(net, (uint64_t)(chance_wait(&draw_state) * SESSION_US / net->n_live));
	}
}

/*
 * After an hour, a tenth of the values is deleted, and a tenth gets a version of ten
 * minutes.
 */
static void churn(struct stage *stage)
{
	unsigned tenth = stage->n_values / 10, n_live = stage->n_values - 2 * tenth;
	unsigned n = stage->n_gets / 10, n_rounds = 0;
	double found = 0, resurrected = 0, recalled = 0, mean_ms = 0;

	churn_for(stage->net, HOUR_US);
	values_put(stage, n_live, tenth, 0, -1);
	values_put(stage, n_live + tenth, tenth, HOUR_MS / 6, -1);
	for (unsigned hour = 2; hour <= stage->hours; hour++, n_rounds++) {
		struct reading reading;

		churn_for(stage->net, HOUR_US);
		reading = values_get(stage, n, 0, n_live, 1, KAD_SEARCH_QUICK);
		found += reading.found;
		mean_ms += reading.mean_ms;
		resurrected +=
			values_get(stage, 2 * tenth, n_live, 2 * tenth, 1, KAD_SEARCH_QUICK)
				.found *
			2 * tenth / 100;
		recalled += recall(stage, n / 10);
	}
	churn_for(stage->net, HOUR_US / 6);
	figure(stage, "gets of live values that succeed, %", found / n_rounds, AT_LEAST,
	       99.9);
	figure(stage, "such a get takes, mean ms", mean_ms / n_rounds, NO_BOUND, 0);
	figure(stage, "gets that find a deleted or expired value", round(resurrected),
	       AT_MOST, 0);
	figure(stage, "true 20 closest nodes that a lookup finds, %", recalled / n_rounds,
	       AT_LEAST, 99.5);
	figure(stage, "at the end: copies on the 20 closest, p50", copies(stage, n_live, 0.5),
	       AT_LEAST, 18);
	figure(stage, "at the end: copies on the 20 closest, min", copies(stage, n_live, 0),
	       NO_BOUND, 0);
}

/* Both halves write a quarter of the values meanwhile, one of them twice. */
static void partition(struct stage *stage)
{
	unsigned quarter = stage->n_values / 4;
	struct net *net = stage->net;

	for (unsigned i = 0; i < net->n_live; i++)
		sim_set_side(net->live[i]->number, i % 2);
	net_run(net, HOUR_US / 2);
	values_put(stage, 0, quarter, VALUE_TTL_MS, 0);
	values_put(stage, 0, quarter, VALUE_TTL_MS, 1);
	values_put(stage, 0, quarter, VALUE_TTL_MS, 1);
	net_run(net, HOUR_US / 2);
	figure(stage, "parted: gets that succeed, %", all_get(stage, 1).found, NO_BOUND, 0);
	for (unsigned i = 0; i < net->n_live; i++)
		sim_set_side(net->live[i]->number, 0);
	net_run(net, 2 * net->config.refresh_us);
	figure(stage, "two refreshes after the end: gets that give the newest, %",
	       values_get(stage, stage->n_gets / 4, 0, quarter, 3, KAD_SEARCH_QUICK).found,
	       AT_LEAST, 100);
	figure(stage, "two refreshes after the end: gets that succeed, %",
	       all_get(stage, 1).found, AT_LEAST, 100);
}

/* ---- attacks ---- */

static void corrupt(struct net *net, unsigned percent, enum role role)
{
	for (unsigned n = net->n_live * percent / 100; n > 0; n--)
		net_corrupt(net_pick(net), role);
}

/* Their second versions are put and got among the adversaries, who have had an hour. */
static void adversaries(struct stage *stage)
{
	corrupt(stage->net, 20, MISLEADS);
	figure(stage, "gets of earlier values that succeed, %", all_get(stage, 1).found,
	       AT_LEAST, 99.9);
	net_run(stage->net, HOUR_US);
	values_put(stage, 0, stage->n_values, VALUE_TTL_MS, -1);
	figure(stage, "an hour later: gets of new versions that succeed, %",
	       all_get(stage, 2).found, AT_LEAST, 99.9);
}

/* Ids closer to KEY than any honest node. Each has a network of its own, and misleads. */
static void sybils_add(struct net *net, const struct kad_id *key)
{
	struct net_node *closest[KAD_K];
	uint64_t within;

	(void)net_closest(net, key, closest);
	within = kad_distance(&closest[0]->kad.routing.self, key);
	for (unsigned n = 0; n < SYBILS;) {
		uint8_t candidate[KAD_KEY_SIZE] = { 0 };
		struct kad_id id;

		draw_bytes(candidate, 8);
		id = kad_id_of_node(candidate);
		if (kad_distance(&id, key) >= within)
			continue;
		net_corrupt(net_add(net, candidate), MISLEADS);
		net_run(net, KAD_SECOND_US / 10);
		n++;
	}
}

static void sybil(struct stage *stage)
{
	enum { KEYS = 5 };
	unsigned n = stage->n_gets / 10;

	for (unsigned i = 0; i < KEYS; i++)
		sybils_add(stage->net, &stage->values[i].key);
	net_run(stage->net, MINUTE_US);
	figure(stage, "gets of a value from before the crowd that succeed, %",
	       values_get(stage, n, 0, KEYS, 1, KAD_SEARCH_QUICK).found, AT_LEAST, 100);
	net_run(stage->net, HOUR_US);
	values_put(stage, 0, KEYS, VALUE_TTL_MS, -1);
	figure(stage, "an hour later: gets of a new version that succeed, %",
	       values_get(stage, n, 0, KEYS, 2, KAD_SEARCH_QUICK).found, AT_LEAST, 100);
}

const struct scene scenes[] = {
	{ "lookup", "hops, requests and recall", lookup },
	{ "balance", "how evenly values are spread", balance },
	{ "nearness", "gets with and without the choice of near nodes", nearness },
	{ "hot", "10,000 gets a second of one key", hot },
	{ "missing", "gets of keys that do not exist", missing },
	{ "expiry", "a TTL of one minute", expiry },
	{ "cas", "100 writers that compare and set", cas },
	{ "table", "the speed of the routing table", table },
	{ "death-20", "20 % of the nodes die at once", death_20 },
	{ "death-50", "50 % die at once, and the rest repairs", death_50 },
	{ "death-70", "70 % die at once", death_70 },
	{ "partition", "two halves for an hour", partition },
	{ "adversaries", "20 % of the nodes name only each other", adversaries },
	{ "sybil", "40 such nodes next to a key", sybil },
	{ "churn", "nodes stay an hour in the mean", churn },
	{ 0 },
};
