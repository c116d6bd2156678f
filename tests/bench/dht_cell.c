/* Load for the cell dht: packets to one node, or calls of the node at $CELL_RUNDIR. */
#include "bench.h"
#include "dht_load.h"

#include "dht/kad/session.h"

#include <cell/internal/clock.h>
#include <cell/server.h>
#include <dht.cell.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#define TTL_MS     (3600 * 1000)
#define TIMEOUT_MS 30000

static struct dht_load load;

/* ---- Packets ---- */

/* All that takes time is made before the clock starts. */
struct item {
	struct kad_id key;
	uint64_t token;
	uint8_t signature[KAD_SIGNATURE_SIZE];
	struct kad_id salt;
};

static struct item *items;
static uint8_t own_key[KAD_KEY_SIZE], own_secret[KAD_SECRET_SIZE];
static struct kad_sessions sessions;
static uint64_t expires_ms;

/* With SECRET it signs; without, it uses the item's signature. */
static struct kad_record record_make(uint8_t out[static KAD_RECORD_MAX], uint32_t i,
				     const uint8_t *secret)
{
	uint8_t value[DHT_VALUE_BYTES];
	const struct kad_record fields = {
		.kind = load.is_signed ? KAD_MUTABLE : KAD_IMMUTABLE,
		.expires_ms = expires_ms,
		.forget_ms = expires_ms,
		.sequence = 1,
		.owner = own_key,
		.salt = items[i].salt.bytes,
		.value = value,
		.value_len = sizeof value,
		.signature = items[i].signature,
	};

	dht_value_make(value, load.first + i);
	return kad_record_make(out, &fields, secret);
}

static void items_make(void)
{
	items = calloc(load.count, sizeof *items);
	if (!items)
		bench_die("no memory for %u values", load.count);
	for (uint32_t i = 0; i < load.count; i++) {
		uint8_t bytes[KAD_RECORD_MAX];
		struct kad_record record;

		cell_store_u64(items[i].salt.bytes, load.first + i);
		record = record_make(bytes, i, load.op == DHT_PUT ? own_secret : NULL);
		items[i].key = kad_record_slot(&record).key;
		if (load.is_signed)
			memcpy(items[i].signature, record.signature, KAD_SIGNATURE_SIZE);
	}
}

static void request_init(struct kad_packet *packet, enum kad_type type, unsigned flags,
			 uint32_t i)
{
	kad_packet_init(packet, type, flags | KAD_IS_CLIENT);
	packet->nonce = (uint64_t)type << 32 | i;
	packet->sender = own_key;
}

static size_t find_encode(uint8_t *out, uint32_t i)
{
	struct kad_packet packet;

	request_init(&packet, KAD_FIND, ENDPOINT_IPV4 | KAD_WANTS_RECORDS, i);
	packet.target = packet.from.key = items[i].key;
	return kad_packet_encode(out, &packet, NULL);
}

static size_t store_encode(uint8_t *out, uint32_t i)
{
	uint8_t bytes[KAD_RECORD_MAX];
	struct kad_packet packet;

	request_init(&packet, KAD_STORE, 0, i);
	packet.token = items[i].token;
	packet.records[0] = record_make(bytes, i, NULL);
	return kad_packet_encode(out, &packet, NULL);
}

/* The tag of a reply depends on the request. The nonce says which one that was. */
static bool reply_is_authentic(const struct kad_packet *reply)
{
	uint8_t session[KAD_SESSION_SIZE], request[KAD_PACKET_MAX];
	uint32_t i = (uint32_t)reply->nonce;

	if (i >= load.count ||
	    kad_sessions_get(&sessions, reply->sender, session) == KAD_NO_KEY)
		return false;
	kad_packet_bind(session, request,
			reply->nonce >> 32 == KAD_STORE ? store_encode(request, i)
							: find_encode(request, i));
	return kad_packet_is_authentic(reply->bytes, reply->len, session);
}

static enum dht_answer reply_decode(const uint8_t *bytes, size_t len, uint32_t *ret_i)
{
	struct kad_packet reply;
	uint32_t i;

	if (!kad_packet_decode(&reply, bytes, len) || reply.type != KAD_REPLY ||
	    !reply_is_authentic(&reply))
		bench_die("the node sent a bad reply");
	*ret_i = i = (uint32_t)reply.nonce;
	if (reply.nonce >> 32 == KAD_STORE) {
		if (reply.verdict != KAD_STORED && reply.verdict != KAD_FULL)
			bench_die("value %u got verdict %d", load.first + i, reply.verdict);
		return reply.verdict == KAD_STORED ? DHT_DONE : DHT_BUSY;
	}
	items[i].token = reply.token;
	if (load.op == DHT_PUT)
		return DHT_DONE;
	if (reply.n_records != 1)
		bench_die("value %u is missing", load.first + i);
	dht_value_check(reply.records[0].value, reply.records[0].value_len, load.first + i);
	return DHT_DONE;
}

static int wire_run(void)
{
	static const struct dht_wire find = { find_encode, reply_decode };
	static const struct dht_wire store = { store_encode, reply_decode };

	kad_shared_keys("bench", own_key, own_secret);
	kad_sessions_init(&sessions, own_secret);
	expires_ms = clock_ms(CLOCK_REALTIME) + TTL_MS;
	items_make();
	if (load.op == DHT_PUT) /* Each key needs its own token. */
		dht_wire_run(&load, &find, load.count);
	dht_load_begin();
	dht_wire_run(&load, load.op == DHT_PUT ? &store : &find, load.count);
	dht_load_end(&load);
	free(items);
	return 0;
}

/* ---- Calls ---- */

struct clients {
	uint32_t started, running;
	struct cell_event ended;
};

static int value_put(struct cell_call *call, const struct dht_key *key, const uint8_t *value)
{
	const struct dht_put_request request = { .key = load.is_signed ? key : NULL,
						 .value = value,
						 .n_value = DHT_VALUE_BYTES };
	struct dht_stored stored;

	return dht_put(call, &request, &stored);
}

static int value_get(struct cell_call *call, const struct dht_key *key, uint32_t number)
{
	const struct dht_get_request request = { .key = key,
						 .fresh = load.op == DHT_GET_ALL };
	struct dht_value value;
	int err = dht_get(call, &request, &value);

	if (!err)
		dht_value_check(value.value, value.n_value, number);
	return err;
}

static int operate(struct cell_call *call, uint32_t number)
{
	uint8_t value[DHT_VALUE_BYTES];
	struct kad_id hash;
	char name[32];
	struct dht_key key = { .name = name, .mine = true };

	dht_value_make(value, number);
	if (load.is_signed) {
		(void)snprintf(name, sizeof name, "bench/%u", number);
	} else {
		hash = kad_hash(value, sizeof value);
		key = (struct dht_key){ .hash = hash.bytes, .n_hash = KAD_ID_SIZE };
	}
	return load.op == DHT_PUT ? value_put(call, &key, value)
				  : value_get(call, &key, number);
}

static void client_run(struct cell_call *call, void *userdata)
{
	struct clients *clients = userdata;
	struct cell_arena_mark mark = cell_mark(call);

	while (clients->started < load.count) {
		uint32_t number = load.first + clients->started++;
		uint64_t began_ns = bench_now_ns();

		if (operate(cell_within_ms(call, TIMEOUT_MS), number))
			bench_die("value %u: %s", number, cell_error(call)->text);
		dht_load_count(began_ns);
		cell_rewind(call, mark);
	}
	if (--clients->running == 0)
		cell_event_set(&clients->ended);
}

static int api_run(void)
{
	struct clients clients = { .running = load.in_flight };
	struct cell_call *root = cell_open("dht-load");
	struct dht_dht_stats stats;
	/* This keeps the time to connect out of the figures. */
	int err = dht_stats(cell_within_ms(root, TIMEOUT_MS), &stats);

	dht_load_begin();
	for (uint32_t i = 0; !err && i < load.in_flight; i++)
		err = cell_spawn_task(root, client_run, &clients);
	if (err || cell_event_wait(root, &clients.ended))
		bench_die("running the clients: %s", cell_error(root)->text);
	dht_load_end(&load);
	return cell_exit(root, 0);
}

int main(int argc, char **argv)
{
	load = dht_load_parse("cell", argc, argv);
	if (sodium_init() < 0)
		bench_die("libsodium does not start");
	return load.is_wire ? wire_run() : api_run();
}
