#include "scope.h"

#include "../address.h"

#include <string.h>

static enum dht_scope scope_of_v4(const uint8_t b[4])
{
	if (b[0] == 0 || b[0] == 127 || b[0] >= 224)
		return DHT_SCOPE_LOOPBACK;
	/* RFC 1918, RFC 6598 (carrier-grade NAT) and RFC 3927 (link-local). */
	if (b[0] == 10 || (b[0] == 172 && (b[1] & 0xf0) == 16) ||
	    (b[0] == 192 && b[1] == 168) || (b[0] == 100 && (b[1] & 0xc0) == 64) ||
	    (b[0] == 169 && b[1] == 254))
		return DHT_SCOPE_PRIVATE;
	return DHT_SCOPE_PUBLIC;
}

static enum dht_scope scope_of_v6(const struct in6_addr *address)
{
	const uint8_t *b = address->s6_addr;

	if (IN6_IS_ADDR_V4MAPPED(address))
		return scope_of_v4(b + 12);
	if ((b[0] & 0xe0) == 0x20) /* global unicast */
		return DHT_SCOPE_PUBLIC;
	/* Unique local. A link-local address names an interface of one machine. */
	return (b[0] & 0xfe) == 0xfc ? DHT_SCOPE_PRIVATE : DHT_SCOPE_LOOPBACK;
}

enum dht_scope scope_of(const char *text)
{
	const char *via = address_via(text);
	union address address;
	struct cell_error err;

	if (address_parse(&address, via ? via : text, &err) < 0)
		return DHT_SCOPE_LOOPBACK;
	return address.any.sa_family == AF_INET
		       ? scope_of_v4((const uint8_t *)&address.v4.sin_addr)
		       : scope_of_v6(&address.v6.sin6_addr);
}

enum dht_scope scope_filter(struct roster_addresses *ret_addresses,
			    const struct roster_addresses *addresses, enum dht_scope network)
{
	enum dht_scope narrowest = DHT_SCOPE_PUBLIC;

	*ret_addresses = (struct roster_addresses){ 0 };
	for (size_t i = 0; i < addresses->n; i++) {
		enum dht_scope scope = scope_of(addresses->at[i]);

		/* A higher number is a narrower scope. */
		if (scope > network)
			continue;
		memcpy(ret_addresses->at[ret_addresses->n++], addresses->at[i],
		       ROSTER_ADDRESS_SIZE);
		if (scope > narrowest)
			narrowest = scope;
	}
	return narrowest;
}
