#include "scope.h"

#include <cell/internal/address.h>
#include <string.h>

enum dht_scope scope_of(const char *text)
{
	const char *via = address_via(text);
	struct endpoint at;

	if (endpoint_parse(&at, via ? via : text, NULL) < 0)
		return DHT_SCOPE_LOOPBACK;
	/* An unspecified or multicast address is nobody's, so it stays on this machine. */
	if (!endpoint_is_usable(&at) && endpoint_scope(&at) == ENDPOINT_PUBLIC)
		return DHT_SCOPE_LOOPBACK;
	return (enum dht_scope)endpoint_scope(&at);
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
