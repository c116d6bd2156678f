/*
 * A listing: the nodes at which a mesh takes calls, signed by its key. It is the value
 * LISTING_NAME of that key in the DHT, and has no names of nodes or cells. Pure.
 *
 *	version (1) = 1   sequence (8)   expires_ms (8)   number of nodes (1)
 *	for each node:    key (32)   addresses, as in roster/field.h
 *	signature (64)    over "cell mesh listing 1", a NUL, and all before it
 *
 * The DHT checks a signature of its own. This one means that a gateway need not trust the
 *DHT.
 */
#pragma once

#include "../roster/roster.h"

#define LISTING_NAME "cell.mesh.v1"
/* The most that the DHT stores under one key. */
#define LISTING_SIZE_MAX 1000
/* A caller links to all of them. So many fit with one IPv4 address each. */
#define LISTING_NODES_MAX 16

struct listing_node {
	uint8_t key[IDENTITY_KEY_SIZE];
	struct roster_addresses addresses;
};

struct listing {
	uint64_t sequence;   /* rises with each version */
	uint64_t expires_ms; /* since 1970 */
	size_t n_nodes;
	struct listing_node nodes[LISTING_NODES_MAX];
};

/* False, and nothing has changed: it does not fit. */
bool listing_add(struct listing *listing, const uint8_t key[IDENTITY_KEY_SIZE],
		 const struct roster_addresses *addresses);
/* NULL: KEY is not listed. */
const struct listing_node *listing_find(const struct listing *listing,
					const uint8_t key[IDENTITY_KEY_SIZE]);
bool listing_addresses_are_equal(const struct roster_addresses *a,
				 const struct roster_addresses *b);
bool listing_nodes_are_equal(const struct listing *a, const struct listing *b);

/* Returns the number of bytes. */
size_t listing_encode(const struct listing *listing, const struct identity *mesh,
		      uint8_t out[LISTING_SIZE_MAX]);
/* 0, or CELL_DATA_LOSS: malformed, or not signed by MESH. The time is not checked. */
int listing_decode(struct listing *ret_listing, const uint8_t *bytes, size_t len,
		   const uint8_t mesh[IDENTITY_KEY_SIZE], struct cell_error *err);

/* The DHT's signature for the encoded LISTING in BYTES: `Signed` in proto/dht.proto. */
void listing_sign_for_dht(uint8_t ret_signature[64], const struct listing *listing,
			  const struct identity *mesh, uint8_t scope, const uint8_t *bytes,
			  size_t len);
