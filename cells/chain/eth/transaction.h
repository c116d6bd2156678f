/* Signed transactions of EIP-1559, as eth_sendRawTransaction takes them. */
#pragma once

#include "key.h"

/* An entry of an access list: EIP-2930. */
struct eth_access {
	struct cell_chain_address address;
	size_t n_keys;
	const struct cell_bytes32 *keys;
};

struct eth_transaction {
	uint64_t chain_id, nonce, gas;
	struct cell_uint256 max_fee, priority_fee; /* in wei for each gas */
	struct cell_chain_address to;
	struct cell_uint256 value;
	struct cell_bytes data;
	size_t n_access;
	const struct eth_access *access;
};

/*
 * *ret_raw lives in ARENA. Its cell_keccak256() is the transaction's hash. Equal arguments
 * give equal bytes. Returns 0, CELL_INVALID_ARGUMENT, CELL_INTERNAL or -ENOMEM.
 */
int eth_transaction_sign(struct cell_arena *arena, const struct eth_transaction *transaction,
			 const struct eth_key *key, struct cell_bytes *ret_raw,
			 struct cell_error *err);
