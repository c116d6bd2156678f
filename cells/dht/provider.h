/*
 * The value of an announcement: where its node is.
 *
 *	length of the node's name (1), the name, number of addresses (1),
 *	the addresses, data to the end
 *
 * An address is its IPv6 or mapped IPv4 form (16), its port (2, little-endian), and 1 if it
 *is that of a rendezvous, else 0.
 */
#pragma once

#include "kad/record.h"

#include <cell/announce.h>

#define PROVIDER_NAME_MAX      63
#define PROVIDER_ADDRESSES_MAX 8
#define PROVIDER_DATA_MAX      CELL_ANNOUNCE_DATA_MAX

struct provider {
	char node[PROVIDER_NAME_MAX + 1];
	struct endpoint addresses[PROVIDER_ADDRESSES_MAX];
	bool is_via[PROVIDER_ADDRESSES_MAX];
	unsigned n_addresses;
	const uint8_t *data;
	size_t data_len;
};

/* Add AT if there is room, and if the nodes of a DHT of SCOPE can use it. */
void provider_add(struct provider *provider, const struct endpoint *at, bool is_via,
		  enum endpoint_scope scope);
/* The narrowest scope of its addresses. */
enum endpoint_scope provider_scope(const struct provider *provider);

/* Returns the length. */
size_t provider_encode(uint8_t out[KAD_ANNOUNCEMENT_MAX], const struct provider *provider);
/* Leaves out addresses that are narrower than RECORD's scope. The data stays in RECORD. */
bool provider_decode(struct provider *ret_provider, const struct kad_record *record);
