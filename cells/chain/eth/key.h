/* An account's key on the curve secp256k1, and its signatures. */
#pragma once

#include <cell/chain.h>

/* Declare it with cell_cleanup(eth_key_wipe). */
struct eth_key {
	uint8_t secret[32];
	struct cell_chain_address address;
};

struct eth_signature {
	struct cell_uint256 r, s;
	unsigned y_parity;
};

/*
 * Read 64 hexadecimal digits, with or without "0x" and white space around them.
 * Returns 0, CELL_INVALID_ARGUMENT or CELL_INTERNAL.
 */
int eth_key_parse(const char *text, size_t len, struct eth_key *ret_key,
		  struct cell_error *err);
void eth_key_wipe(struct eth_key *key);

/* Sign with the nonce of RFC 6979, and the low s of EIP-2. Returns 0 or CELL_INTERNAL. */
int eth_key_sign(const struct eth_key *key, struct cell_bytes32 hash,
		 struct eth_signature *ret_signature, struct cell_error *err);
