/*
 * An IP address and a port as plain bytes, and what kind of network it belongs to. Pure:
 * address.h turns them into text and into what sockets take.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

struct endpoint {
	uint8_t ip[16]; /* IPv4 as ::ffff:a.b.c.d */
	uint16_t port;
};

/* The numbers of Scope in proto/dht.proto. A higher one is narrower. */
enum endpoint_scope { ENDPOINT_PUBLIC, ENDPOINT_PRIVATE, ENDPOINT_LOOPBACK };

enum endpoint_family { ENDPOINT_IPV4 = 1, ENDPOINT_IPV6 = 2 };

struct endpoint endpoint_v4(const uint8_t ip[4], uint16_t port);

static inline bool endpoint_is_same_ip(const struct endpoint *a, const struct endpoint *b)
{
	return memcmp(a->ip, b->ip, sizeof a->ip) == 0;
}

static inline bool endpoint_is_equal(const struct endpoint *a, const struct endpoint *b)
{
	return a->port == b->port && endpoint_is_same_ip(a, b);
}

static inline enum endpoint_family endpoint_family(const struct endpoint *at)
{
	return memcmp(at->ip, "\0\0\0\0\0\0\0\0\0\0\xff\xff", 12) == 0 ? ENDPOINT_IPV4
								       : ENDPOINT_IPV6;
}

static inline bool endpoint_is_v4(const struct endpoint *at)
{
	return endpoint_family(at) == ENDPOINT_IPV4;
}

/* The part that one machine has: the IPv4 address or the IPv6 /64, with port 0. */
struct endpoint endpoint_site(const struct endpoint *at);

/* False for port 0, and for unspecified, link-local, multicast and reserved addresses. */
bool endpoint_is_usable(const struct endpoint *at);

enum endpoint_scope endpoint_scope(const struct endpoint *at);

/* Whether something of SCOPE may be sent to AT, or believed when AT has sent it. */
static inline bool endpoint_shares(const struct endpoint *at, enum endpoint_scope scope)
{
	return scope <= endpoint_scope(at);
}

/*
 * Its /24 or /48: the unit of addresses that one party easily has. 0 for private addresses,
 * 127.0.0.0/24 and ::1, where all nodes of a DHT may well share one network.
 */
uint64_t endpoint_network(const struct endpoint *at);
