#include "bridge.h"

#include <cell/internal/clock.h>
#include <sodium.h>
#include <string.h>

struct endpoint bridge_endpoint(const union address *address)
{
	struct endpoint endpoint = { .port = (uint16_t)address_port(address) };
	union address mapped = *address;

	if (address_convert(&mapped, AF_INET6))
		memcpy(endpoint.ip, &mapped.v6.sin6_addr, sizeof endpoint.ip);
	return endpoint;
}

struct endpoint_pair bridge_pair(const struct quic_path *path)
{
	return (struct endpoint_pair){ bridge_endpoint(&path->local),
				       bridge_endpoint(&path->remote) };
}

static union address address_of(const struct endpoint *endpoint)
{
	union address address = { .v6.sin6_family = AF_INET6 };

	memcpy(&address.v6.sin6_addr, endpoint->ip, sizeof endpoint->ip);
	address_set_port(&address, endpoint->port);
	(void)address_convert(&address, AF_INET);
	return address;
}

void bridge_print(char out[ADDRESS_TEXT_SIZE], const struct endpoint *endpoint)
{
	union address address = address_of(endpoint);

	address_print(out, &address);
}

void bridge_init(struct bridge *bridge, struct quic_port *port, const char *from)
{
	*bridge = (struct bridge){ .port = port };
	/* A wrong one is reported by the first link. */
	if (from)
		(void)address_parse(&bridge->from, from, NULL);
}

static void on_send(void *userdata, const struct endpoint_pair *pair, const uint8_t *bytes,
		    size_t len)
{
	const struct bridge *bridge = userdata;
	struct quic_path path = { .local = address_of(&pair->local),
				  .remote = address_of(&pair->remote) };

	if (address_is_any(&path.local) && address_is_same_kind(&bridge->from, &path.remote))
		path.local = bridge->from;
	if (bridge->port)
		quic_port_send(bridge->port, &path, bytes, len);
}

struct datagram_sender bridge_sender(struct bridge *bridge)
{
	return (struct datagram_sender){ on_send, bridge };
}

uint64_t bridge_new_id(void)
{
	uint64_t id = 0;

	while (id == 0)
		randombytes_buf(&id, sizeof id);
	return id;
}

void bridge_arm(struct ev_loop *loop, ev_timer *timer, uint64_t due_ns)
{
	uint64_t now_ns = clock_ns(CLOCK_MONOTONIC);

	ev_timer_stop(loop, timer);
	if (due_ns == UINT64_MAX)
		return;
	ev_now_update(loop);
	ev_timer_set(timer, due_ns > now_ns ? (double)(due_ns - now_ns) / 1e9 : 0., 0.);
	ev_timer_start(loop, timer);
}
