/*
 * dht_stranger ROLE LISTEN NODE [NAME]: a node that breaks the rules towards a real one.
 *
 *	measures   sends each kind of request; prints "KIND BYTES-SENT BYTES-RECEIVED" for
 *each floods     sends pings for three seconds; prints "SENT ANSWERED" replays    gets the
 *value NAME, then answers every request with that version forges     the same, with a higher
 *sequence number selfish    answers with ids next to the target, all at its own address
 *
 * The last three print "ready" once they are in NODE's table, and go on until they are
 *killed. Those with a version also try to store it at every node that asks them.
 */
#include "dht/kad/session.h"

#include <cell/cell.h>
#include <cell/internal/address.h>
#include <cell/internal/clock.h>
#include <poll.h>
#include <sodium.h>
#include <stdio.h>
#include <sys/socket.h>

#define FLOOD_MS 3000
/* Longer than a node waits before it repeats a ping. */
#define QUIET_MS    800
#define PATIENCE_MS 20000

static struct {
	const char *role;
	int fd;
	struct endpoint at, node, from;
	uint8_t key[KAD_KEY_SIZE];
	struct kad_sessions sessions;
	struct kad_slot slot;
	struct kad_record old;
	uint8_t old_bytes[KAD_RECORD_MAX], in[KAD_PACKET_MAX];
	size_t bytes_in;
} self;

static size_t packet_send(const struct endpoint *to, struct kad_packet *packet,
			  const uint8_t *session)
{
	union address address = endpoint_address(to, false);
	uint8_t bytes[KAD_PACKET_MAX];
	size_t len;

	packet->sender = self.key;
	len = kad_packet_encode(bytes, packet, session);
	(void)sendto(self.fd, bytes, len, 0, &address.any, address_size(&address));
	return len;
}

static bool packet_receive(struct kad_packet *packet, int timeout_ms)
{
	union address address;
	socklen_t size = sizeof address;
	ssize_t n;

	if (poll(&(struct pollfd){ self.fd, POLLIN, 0 }, 1, timeout_ms) != 1)
		return false;
	n = recvfrom(self.fd, self.in, sizeof self.in, 0, &address.any, &size);
	cell_assert(n > 0 && kad_packet_decode(packet, self.in, (size_t)n));
	self.from = endpoint_of_address(&address);
	self.bytes_in += (size_t)n;
	return true;
}

static size_t find_send(const struct endpoint *to, unsigned flags)
{
	struct kad_packet find;

	kad_packet_init(&find, KAD_FIND, KAD_FAMILIES | KAD_WANTS_RECORDS | flags);
	find.from = self.slot;
	return packet_send(to, &find, NULL);
}

static size_t store_send(const struct endpoint *to, uint64_t token)
{
	struct kad_packet store;

	kad_packet_init(&store, KAD_STORE, 0);
	store.token = token;
	store.records[0] = self.old;
	return packet_send(to, &store, NULL);
}

static size_t ping_send(void)
{
	struct kad_packet ping;

	kad_packet_init(&ping, KAD_PING, 0);
	return packet_send(&self.node, &ping, NULL);
}

static void old_fetch(void)
{
	struct kad_packet reply;

	(void)find_send(&self.node, KAD_IS_CLIENT);
	cell_assert(packet_receive(&reply, PATIENCE_MS) && reply.n_records == 1);
	reply.records[0].sequence += strcmp(self.role, "forges") == 0 ? 1000 : 0;
	self.old = kad_record_make(self.old_bytes, &reply.records[0], NULL);
}

/* A new key each time, so that the node pings back each time. */
static void measure(const char *kind, size_t sent)
{
	struct kad_packet packet;

	self.bytes_in = 0;
	cell_assert(packet_receive(&packet, PATIENCE_MS));
	while (packet_receive(&packet, QUIET_MS))
		;
	printf("%s %zu %zu\n", kind, sent, self.bytes_in);
	(void)crypto_sign_keypair(self.key, (uint8_t[KAD_SECRET_SIZE]){ 0 });
}

static void flood(void)
{
	uint64_t until_ms = clock_ms(CLOCK_MONOTONIC) + FLOOD_MS, sent = 0, answered = 0;
	struct kad_packet packet;

	while (clock_ms(CLOCK_MONOTONIC) < until_ms) {
		for (unsigned i = 0; i < 50; i++, sent++)
			(void)ping_send();
		while (packet_receive(&packet, 0))
			answered += packet.type == KAD_REPLY;
		(void)poll(NULL, 0, 1);
	}
	printf("%" PRIu64 " %" PRIu64 "\n", sent, answered);
}

static void lie(const struct kad_packet *request)
{
	uint8_t session[KAD_SESSION_SIZE];
	struct kad_packet reply;

	kad_packet_init(&reply, KAD_REPLY, 0);
	reply.nonce = request->nonce;
	if (request->type == KAD_FIND && self.old.len) {
		reply.records[reply.n_records++] = self.old;
		(void)find_send(&self.from, 0);
	}
	while (request->type == KAD_FIND && !self.old.len && reply.n_contacts < KAD_K) {
		reply.contacts[reply.n_contacts] = (struct kad_contact){
			kad_id_at(&request->target, reply.n_contacts + 1), self.at, 0
		};
		reply.n_contacts++;
	}
	cell_assert(kad_sessions_get(&self.sessions, request->sender, session) != KAD_NO_KEY);
	kad_packet_bind(session, request->bytes, request->len);
	(void)packet_send(&self.from, &reply, session);
}

static void serve(void)
{
	struct kad_packet packet;
	bool is_ready = false;

	(void)ping_send();
	while (packet_receive(&packet, 3 * PATIENCE_MS)) {
		if (packet.type != KAD_REPLY)
			lie(&packet);
		else if (packet.token && self.old.len)
			(void)store_send(&self.from, packet.token);
		if (packet.type == KAD_PING && !is_ready) {
			is_ready = true;
			puts("ready");
			(void)fflush(stdout);
		}
	}
}

int main(int argc, char **argv)
{
	uint8_t secret[KAD_SECRET_SIZE], owner[KAD_KEY_SIZE];
	union address address;

	if (argc < 4 || sodium_init() < 0 || endpoint_parse(&self.at, argv[2], NULL) < 0 ||
	    endpoint_parse(&self.node, argv[3], NULL) < 0)
		return 2;
	self.role = argv[1];
	address = endpoint_address(&self.at, false);
	self.fd = socket(address.any.sa_family, SOCK_DGRAM, 0);
	cell_assert(bind(self.fd, &address.any, address_size(&address)) == 0);
	(void)crypto_sign_keypair(self.key, secret);
	kad_sessions_init(&self.sessions, secret);
	if (argc > 4) {
		kad_shared_keys(argv[4], owner, secret);
		self.slot.key =
			kad_key_of_mutable(owner, kad_hash(argv[4], strlen(argv[4])).bytes);
		old_fetch();
	}
	if (strcmp(self.role, "measures") == 0) {
		measure("ping", ping_send());
		measure("find", find_send(&self.node, 0));
		measure("store", store_send(&self.node, 0));
	} else if (strcmp(self.role, "floods") == 0) {
		flood();
	} else {
		serve();
	}
	return 0;
}
