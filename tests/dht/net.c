#include "net.h"

#include "dht/kad/storage.h"

#include <cell/cell.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#define WALL_AT_START_MS UINT64_C(1800000000000)
#define FIRST_OCTET      20

struct datagram {
	struct endpoint from;
	size_t len;
	uint8_t bytes[];
};

static void *must(void *memory)
{
	cell_assert(memory);
	return memory;
}

uint64_t net_wall_ms(void)
{
	return WALL_AT_START_MS + sim.now / 1000;
}

/* ---- packets ---- */

static struct net_node *node_at(const struct net *net, const struct endpoint *at)
{
	const uint8_t *ip = at->ip + 12;
	unsigned number =
		(unsigned)(ip[0] - FIRST_OCTET) << 16 | (unsigned)ip[1] << 8 | ip[2];

	return number < net->n_all && ip[3] == 1 ? net->all[number] : NULL;
}

void net_send(struct net *net, const struct endpoint *from, const struct endpoint *to,
	      const uint8_t *bytes, size_t len)
{
	const struct net_node *a = node_at(net, from), *b = node_at(net, to);
	struct datagram *datagram;
	double ms;

	if (!b || (a && sim_side(a->number) != sim_side(b->number)) ||
	    (sim.weather.loss_percent > 0 && draw_percent(sim.weather.loss_percent)))
		return;
	ms = a ? latency_ms(net->latency, a->site, b->site) / 2 : 0;
	datagram = must(malloc(sizeof *datagram + len));
	*datagram = (struct datagram){ *from, len };
	memcpy(datagram->bytes, bytes, len);
	sim_post((struct sim_event){ sim.now + 100 + (uint64_t)(ms * 1000), .to = b->number,
				     .data = datagram });
}

static void on_send(struct kad_io *io, const struct endpoint *to, const uint8_t *bytes,
		    size_t len)
{
	struct net_node *node = cell_container_of(io, struct net_node, io);

	net_send(node->net, &node->at, to, bytes, len);
}

static enum kad_agreement on_agree(struct kad_io *io, const uint8_t peer[KAD_KEY_SIZE],
				   uint8_t ret_secret[KAD_SESSION_SIZE])
{
	const struct net_node *node = cell_container_of(io, struct net_node, io);

	for (unsigned i = 0; i < KAD_SESSION_SIZE; i++)
		ret_secret[i] = node->kad.config.key[i] ^ peer[i];
	return KAD_KNOWN_KEY;
}

/* ---- running ---- */

static struct kad_node *enter(struct net_node *node)
{
	kad_node_set_time(&node->kad, sim.now, net_wall_ms() + (uint64_t)node->ahead_ms);
	return &node->kad;
}

static void leave(struct net_node *node)
{
	uint64_t due_us = kad_node_run(&node->kad);

	if (due_us >= node->due_us)
		return;
	node->due_us = due_us;
	sim_post((struct sim_event){ due_us, .to = node->number });
}

static void deliver(struct net_node *node, const struct datagram *datagram)
{
	struct kad_packet packet;

	if (node->net->on_packet)
		node->net->on_packet(node, &datagram->from, datagram->bytes, datagram->len);
	if (node->role != HONEST &&
	    kad_packet_decode(&packet, datagram->bytes, datagram->len) &&
	    (packet.type == KAD_FIND || packet.type == KAD_STORE))
		liar_answer(node, &datagram->from, &packet);
	else
		kad_node_receive(enter(node), &datagram->from, datagram->bytes,
				 datagram->len);
}

/* An event without data is the node's timer. False if none is due by UNTIL_US. */
static bool step(struct net *net, uint64_t until_us)
{
	struct sim_event event;
	struct net_node *node;

	if (!sim_next(until_us, &event))
		return false;
	node = net->all[event.to];
	if (node && (event.data || event.at == node->due_us)) {
		(void)enter(node);
		if (event.data)
			deliver(node, event.data);
		else
			node->due_us = KAD_NEVER;
		leave(node);
	}
	free(event.data);
	return true;
}

void net_run(struct net *net, uint64_t for_us)
{
	uint64_t until_us = sim.now + for_us;

	while (step(net, until_us))
		continue;
}

void net_finish(struct net *net)
{
	uint64_t until_us = sim.now + 2 * MINUTE_US;

	while (net->n_busy)
		claim(step(net, until_us), "gets and puts end within two minutes");
}

/* ---- nodes ---- */

struct net *net_new(uint64_t seed, const struct latency *latency)
{
	struct net *net = must(calloc(1, sizeof *net));

	cell_assert(sodium_init() >= 0);
	sim_begin(seed);
	sim.mixes_ties = true;
	*net = (struct net){ .config = kad_config_default(), .latency = latency };
	net->config.limiter_buckets = 64;
	return net;
}

void net_free(struct net *net)
{
	while (net->n_live)
		net_kill(net->live[0]);
	free(net->misleaders);
	free(net->all);
	free(net->live);
	free(net);
}

struct net_node *net_add(struct net *net, const uint8_t *key)
{
	struct net_node *node = must(calloc(1, sizeof *node));
	struct kad_config config = net->config;
	unsigned n = net->n_all++;
	const uint8_t ip[4] = { (uint8_t)(FIRST_OCTET + (n >> 16)), (uint8_t)(n >> 8),
				(uint8_t)n, 1 };

	if ((n & (n - 1)) == 0) {
		net->all = must(reallocarray(net->all, 2 * n + 1, sizeof *net->all));
		net->live = must(reallocarray(net->live, 2 * n + 1, sizeof *net->live));
	}
	*node = (struct net_node){ .io = { on_send, on_agree },
				   .net = net,
				   .at = endpoint_v4(ip, 7511),
				   .number = n,
				   .place = net->n_live++,
				   .site = (unsigned)draw(net->latency->n),
				   .due_us = KAD_NEVER };
	net->all[n] = net->live[node->place] = node;
	draw_bytes(config.key, sizeof config.key);
	draw_bytes(config.seed, sizeof config.seed);
	if (key)
		memcpy(config.key, key, sizeof config.key);
	kad_memtable_init(&node->table);
	cell_assert(kad_node_init(&node->kad, &config, &node->io, &node->table.map) == 0);
	(void)enter(node);
	if (n > 0 && net->all[0])
		kad_refresh_seed(&node->kad, &net->all[0]->at, 1, 1);
	leave(node);
	return node;
}

void net_grow(struct net *net, unsigned n)
{
	for (unsigned i = 0; i < n; i++) {
		(void)net_add(net, NULL);
		net_run(net, KAD_SECOND_US / 20);
	}
	net_run(net, MINUTE_US);
}

void net_kill(struct net_node *node)
{
	struct net *net = node->net;

	cell_assert(node->n_busy == 0);
	net->live[node->place] = net->live[--net->n_live];
	net->live[node->place]->place = node->place;
	net->all[node->number] = NULL;
	kad_node_deinit(&node->kad);
	kad_memtable_clear(&node->table);
	free(node);
}

struct net_node *net_pick(struct net *net)
{
	for (;;) {
		struct net_node *node = net->live[draw(net->n_live)];

		if (node->role == HONEST)
			return node;
	}
}

void net_corrupt(struct net_node *node, enum role role)
{
	struct net *net = node->net;

	node->role = role;
	if (role != MISLEADS)
		return;
	net->misleaders = must(reallocarray(net->misleaders, net->n_misleaders + 1,
					    sizeof *net->misleaders));
	net->misleaders[net->n_misleaders++] =
		(struct net_id){ kad_id_prefix(&node->kad.routing.self), node };
}

struct ranking {
	uint64_t distances[KAD_K];
	struct net_node **nodes;
	unsigned n;
};

static inline void rank(struct ranking *ranking, struct net_node *node, uint64_t distance)
{
	unsigned at;

	if (ranking->n == KAD_K && distance >= ranking->distances[KAD_K - 1])
		return;
	ranking->n += ranking->n < KAD_K;
	for (at = ranking->n - 1; at > 0 && ranking->distances[at - 1] > distance; at--) {
		ranking->distances[at] = ranking->distances[at - 1];
		ranking->nodes[at] = ranking->nodes[at - 1];
	}
	ranking->distances[at] = distance;
	ranking->nodes[at] = node;
}

unsigned net_closest(const struct net *net, const struct kad_id *key,
		     struct net_node *out[KAD_K])
{
	struct ranking ranking = { .nodes = out };

	for (unsigned i = 0; i < net->n_live; i++)
		rank(&ranking, net->live[i],
		     kad_distance(&net->live[i]->kad.routing.self, key));
	return ranking.n;
}

unsigned net_closest_misleaders(const struct net *net, const struct kad_id *key,
				struct net_node *out[KAD_K])
{
	struct ranking ranking = { .nodes = out };
	uint64_t prefix = kad_id_prefix(key);

	for (unsigned i = 0; i < net->n_misleaders; i++)
		rank(&ranking, net->misleaders[i].node, net->misleaders[i].prefix ^ prefix);
	return ranking.n;
}

uint64_t net_holds(struct net_node *node, const struct kad_id *key)
{
	struct kad_record record;

	return kad_storage_get(&node->table.map, &(struct kad_slot){ .key = *key },
			       net_wall_ms(), &record)
		       ? record.sequence
		       : 0;
}

/* ---- gets and puts ---- */

static void busy_add(struct net_node *node, int n)
{
	node->n_busy += (unsigned)n;
	node->net->n_busy += (unsigned)n;
}

static unsigned closest_found(const struct net *net, const struct kad_search *search)
{
	struct net_node *truth[KAD_K];
	unsigned n = net_closest(net, &search->key, truth), found = 0;

	for (unsigned i = 0; i < n; i++)
		for (unsigned j = 0; j < search->n_holders; j++)
			found += kad_id_equals(&truth[i]->kad.routing.self,
					       &search->holders[j].contact.id);
	return found;
}

static void on_got(struct kad_search *search, void *userdata)
{
	struct net_get *get = userdata;
	struct net *net = get->node->net;
	struct kad_record record;

	for (size_t i = 0; kad_search_record(search, i, &record); i++) {
		get->sequence = record.sequence;
		get->n_visible += kad_record_is_visible(&record, net_wall_ms());
	}
	get->took_us = sim.now - get->began_us;
	get->hops = search->hops;
	get->n_requests = search->n_requests;
	if (search->mode == KAD_SEARCH_NODES)
		get->n_closest = closest_found(net, search);
	busy_add(get->node, -1);
	kad_search_free(search);
}

void net_get(struct net_get *get, struct net_node *node, const struct kad_id *key,
	     enum kad_search_mode mode)
{
	*get = (struct net_get){ .node = node, .began_us = sim.now };
	busy_add(node, 1);
	(void)must(kad_search_start(enter(node), key, mode, on_got, get));
	leave(node);
}

static void on_put(struct kad_put *done, void *userdata)
{
	struct net_put *put = userdata;

	put->result = done->result;
	put->copies = done->copies;
	put->record = kad_record_make(put->bytes, &done->record, NULL);
	busy_add(put->node, -1);
	kad_put_free(done);
}

void net_put(struct net_put *put, struct net_node *node,
	     const struct kad_put_options *options)
{
	put->node = node;
	busy_add(node, 1);
	(void)must(kad_put_start(enter(node), options, on_put, put));
	leave(node);
}

void net_value_init(struct net_value *value, unsigned number)
{
	char name[32];

	(void)snprintf(name, sizeof name, "value-%u", number);
	kad_shared_keys(name, value->owner, value->secret);
	value->salt = kad_hash(name, strlen(name));
	value->key = kad_key_of_mutable(value->owner, value->salt.bytes);
}

struct kad_put_options net_value_next(struct net_value *value, uint64_t ttl_ms)
{
	value->fields = (struct kad_record){
		.kind = KAD_MUTABLE,
		.expires_ms = ttl_ms ? net_wall_ms() + ttl_ms : 0,
		.owner = value->owner,
		.salt = value->salt.bytes,
		.value = value->key.bytes,
		.value_len = ttl_ms ? KAD_ID_SIZE : 0,
	};
	return (struct kad_put_options){ .record = &value->fields, .secret = value->secret };
}
