/* Signed transactions, and the checks that need no state. Pure. */
#pragma once

#include "charter.h"

#include <cell/internal/hash.h>

#define TRANSACTION_BYTES_MAX (256u << 10)
#define OPERATIONS_MAX        2048

/* Twice the share of one member in the mempool. */
#define VERIFIED_MAX 16384

enum { TRANSACTION_INVALID = 1 };

struct transaction {
	size_t signer; /* the index of its card */
	uint8_t hash[HASH_SIZE];
	struct bft_transaction body;
};

struct verified {
	struct hash_link link;
	uint8_t hash[HASH_SIZE], signature[SIGNATURE_SIZE];
};

/*
 * CometBFT shows each transaction at least three times. A verifier remembers the last good
 * signatures, and so verifies each once. Set the first two members, and zero the rest.
 */
struct verifier {
	const struct bft_charter *charter;
	const struct ledger_id *id;
	uint64_t n_verified;
	struct hash index;
	struct verified ring[VERIFIED_MAX];
};

void verifier_deinit(struct verifier *verifier);

/* These return 0 or CELL_INVALID_ARGUMENT. NOUN is "key" or "reference". */
int key_check(const char *key, const char *noun, struct cell_error *err);
int operation_check(const struct bft_operation *operation, struct cell_error *err);

/* The bytes for CometBFT, in ARENA. `at` is NULL without memory. */
struct cell_bytes transaction_sign(const struct bft_transaction *body,
				   const struct ledger_id *id, size_t signer,
				   const struct identity *key, struct cell_arena *arena);

/* Check BYTES, and decode them into ARENA. Returns 0, TRANSACTION_INVALID or -ENOMEM. */
int transaction_open(struct verifier *verifier, struct cell_bytes bytes,
		     struct cell_arena *arena, struct transaction *ret_transaction,
		     struct cell_error *err);
