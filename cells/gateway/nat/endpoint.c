#include "endpoint.h"

#include <string.h>

#define V4_AT 12

bool endpoint_is_v4(const struct endpoint *endpoint)
{
	static const uint8_t prefix[V4_AT] = { [10] = 0xff, [11] = 0xff };

	return memcmp(endpoint->ip, prefix, sizeof prefix) == 0;
}

bool endpoint_is_same_ip(const struct endpoint *a, const struct endpoint *b)
{
	return memcmp(a->ip, b->ip, sizeof a->ip) == 0;
}

bool endpoint_is_equal(const struct endpoint *a, const struct endpoint *b)
{
	return a->port == b->port && endpoint_is_same_ip(a, b);
}

struct endpoint endpoint_site(const struct endpoint *endpoint)
{
	struct endpoint site = { 0 };

	memcpy(site.ip, endpoint->ip, endpoint_is_v4(endpoint) ? sizeof site.ip : 8);
	return site;
}

static bool is_loopback(const struct endpoint *endpoint)
{
	static const struct endpoint v6 = { .ip[15] = 1 };

	return endpoint_is_v4(endpoint) ? endpoint->ip[V4_AT] == 127
					: endpoint_is_same_ip(endpoint, &v6);
}

/* Neither unspecified, nor link-local, nor multicast or broadcast. */
static bool is_routable(const struct endpoint *endpoint)
{
	const uint8_t *ip = endpoint->ip, *v4 = ip + V4_AT;

	if (endpoint_is_v4(endpoint))
		return v4[0] != 0 && v4[0] < 224 && !(v4[0] == 169 && v4[1] == 254);
	return ip[0] != 0 && ip[0] != 0xff && !(ip[0] == 0xfe && (ip[1] & 0xc0) == 0x80);
}

bool endpoint_is_acceptable(const struct endpoint *endpoint, const struct endpoint *source)
{
	if (endpoint->port == 0)
		return false;
	return is_loopback(endpoint) ? is_loopback(source) : is_routable(endpoint);
}
