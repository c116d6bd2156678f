/*
 * An IP address and a UDP port as plain bytes, so that the logic needs no socket header.
 * Pure.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* IPv4 addresses are mapped: ::ffff:10.0.0.5. All zeros is no endpoint. */
struct endpoint {
	uint8_t ip[16];
	uint16_t port;
};

/* Both ends of a datagram's way. A LOCAL of all zeros lets the system choose. */
struct endpoint_pair {
	struct endpoint local, remote;
};

/* The addresses of a node on its own networks. */
#define ENDPOINT_LIST_MAX 3

struct endpoint_list {
	size_t n;
	struct endpoint at[ENDPOINT_LIST_MAX];
};

bool endpoint_is_v4(const struct endpoint *endpoint);
bool endpoint_is_equal(const struct endpoint *a, const struct endpoint *b);
bool endpoint_is_same_ip(const struct endpoint *a, const struct endpoint *b);

/* The part that limits count by: the IPv4 address or the IPv6 /64, with port 0. */
struct endpoint endpoint_site(const struct endpoint *endpoint);

/*
 * Whether we may send to ENDPOINT because the rendezvous at SOURCE names it. It must be
 * unicast. Only a rendezvous on this machine may name a loopback address.
 */
bool endpoint_is_acceptable(const struct endpoint *endpoint, const struct endpoint *source);
