/* An IP address with a UDP port, and what kind of network it belongs to. */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

struct kad_endpoint {
	uint8_t ip[16]; /* IPv4 as ::ffff:a.b.c.d */
	uint16_t port;
};

/* The numbers of Scope in proto/dht.proto. A higher one is narrower. */
enum kad_scope { KAD_PUBLIC, KAD_PRIVATE, KAD_LOOPBACK };

enum kad_family { KAD_IPV4 = 1, KAD_IPV6 = 2 };

struct kad_endpoint kad_endpoint_v4(const uint8_t ip[4], uint16_t port);

static inline bool kad_endpoint_equals(const struct kad_endpoint *a,
				       const struct kad_endpoint *b)
{
	return a->port == b->port && memcmp(a->ip, b->ip, sizeof a->ip) == 0;
}

static inline enum kad_family kad_endpoint_family(const struct kad_endpoint *at)
{
	return memcmp(at->ip, "\0\0\0\0\0\0\0\0\0\0\xff\xff", 12) == 0 ? KAD_IPV4 : KAD_IPV6;
}

/* False for port 0, and for unspecified, link-local, multicast and reserved addresses. */
bool kad_endpoint_is_usable(const struct kad_endpoint *at);

enum kad_scope kad_endpoint_scope(const struct kad_endpoint *at);

/* Whether something of SCOPE may be sent to AT, or believed when AT has sent it. */
static inline bool kad_endpoint_shares(const struct kad_endpoint *at, enum kad_scope scope)
{
	return scope <= kad_endpoint_scope(at);
}

/*
 * Its /24 or /48: the unit of addresses that one party easily has. 0 for private addresses,
 * 127.0.0.0/24 and ::1, where all nodes of a DHT may well share one network.
 */
uint64_t kad_endpoint_network(const struct kad_endpoint *at);
