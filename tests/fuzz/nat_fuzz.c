/*
 * Datagrams of NAT traversal, given to a rendezvous, a registered node and a caller. The
 * input is a series of a length byte and so many bytes. Each datagram comes twice: as it is,
 * and with the right cookie and signature, which any node can make.
 *
 * A datagram that is decoded is encoded to the same bytes. No role sends more bytes than it
 * got, and all that it sends is well-formed.
 */
#include "gateway/nat/punch.h"
#include "gateway/nat/registration.h"
#include "gateway/nat/rendezvous.h"

#include <cell/cell.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define SIGNATURE_SIZE 64

static const struct endpoint_pair pair = {
	.remote = { { [10] = 0xff, 0xff, 198, 51, 100, 1 }, 7411 },
};
static struct identity identity;
static size_t sent_bytes;
static struct datagram_cookie cookie; /* the last one that was issued */

struct roles {
	struct rendezvous *rendezvous;
	struct registration registration;
	struct punch punch;
	uint64_t now_ns;
};

static void on_send(void *userdata, const struct endpoint_pair *to, const uint8_t *bytes,
		    size_t len)
{
	struct datagram datagram;

	(void)userdata, (void)to;
	cell_assert(datagram_decode(&datagram, bytes, len));
	if (datagram.type == DATAGRAM_RETRY)
		cookie = datagram.cookie;
	sent_bytes += len;
}

static bool nobody(void *userdata, const uint8_t key[IDENTITY_KEY_SIZE])
{
	(void)userdata, (void)key;
	return false;
}

static void give(struct roles *roles, const struct datagram *datagram)
{
	/* A RETRY gets one request again, at the rendezvous that we chose. */
	size_t allowed = datagram->type == DATAGRAM_RETRY ? DATAGRAM_SIZE_MAX : datagram->len;

	roles->now_ns += 100 * NAT_MS;
	registration_tick(&roles->registration, roles->now_ns);
	punch_tick(&roles->punch, roles->now_ns);
	sent_bytes = 0;
	(void)rendezvous_take(roles->rendezvous, &pair, datagram, roles->now_ns);
	cell_assert(sent_bytes <= datagram->len);
	sent_bytes = 0;
	(void)registration_take(&roles->registration, &pair, datagram, roles->now_ns);
	cell_assert(sent_bytes <= allowed);
	sent_bytes = 0;
	(void)punch_take(&roles->punch, &pair, datagram);
	cell_assert(sent_bytes <= allowed);
	if (roles->punch.state == PUNCH_NO_HOLE)
		punch_relay(&roles->punch, roles->now_ns);
}

static void take(struct roles *roles, const uint8_t *bytes, size_t len)
{
	uint8_t again[DATAGRAM_SIZE_MAX];
	struct datagram datagram;
	size_t same;

	if (!datagram_decode(&datagram, bytes, len))
		return;
	give(roles, &datagram);
	if (datagram.type == DATAGRAM_RELAYED)
		return;
	same = datagram.type <= DATAGRAM_CALL ? len - SIGNATURE_SIZE : len;
	cell_assert(datagram_encode(again, &datagram, &identity) == len &&
		    memcmp(again, bytes, same) == 0);

	memcpy(datagram.key, identity.key, IDENTITY_KEY_SIZE);
	memcpy(datagram.target, identity.key, IDENTITY_KEY_SIZE);
	for (int i = 0; i < 2; i++) { /* the first time gets the cookie */
		datagram.cookie = cookie;
		cell_assert(datagram_decode(&datagram, again,
					    datagram_encode(again, &datagram, &identity)));
		give(roles, &datagram);
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const uint8_t secret[RENDEZVOUS_SECRET_SIZE] = { 1 };
	const struct nat_options options = nat_options_effective(&(struct nat_options){
		.introduce = NAT_ANYONE, .relay = NAT_ANYONE, .relay_circuits = 4 });
	const struct datagram_sender sender = { .fn = on_send };
	struct roles roles = {
		.rendezvous = rendezvous_new(&identity, &options, secret,
					     (struct membership){ .has = nobody }, sender),
		.registration = { &identity, sender, pair.remote, .id = 1,
				  .keep_alive_ns = NAT_S },
		.punch = { &identity, sender, pair.remote, .id = 1 },
	};

	cell_assert(roles.rendezvous);
	identity_from_seed(&identity, secret);
	memcpy(roles.registration.key, identity.key, IDENTITY_KEY_SIZE);
	cookie = (struct datagram_cookie){ 0 };
	while (size > 0) {
		size_t len = data[0] < size ? data[0] : size - 1;

		take(&roles, data + 1, len);
		data += 1 + len;
		size -= 1 + len;
	}
	rendezvous_free(roles.rendezvous);
	return 0;
}
