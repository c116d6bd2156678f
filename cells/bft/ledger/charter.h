/* The cards of members, and the charter that founds a ledger. Pure. */
#pragma once

#include <bft_ledger.cell.h>
#include <cell/internal/identity.h>

/* All validators must agree on these, so they cannot change. */
#define MEMBERS_MAX    32
#define NAME_SIZE      32
#define HOST_SIZE      128
#define KEY_MAX        256
#define VALUE_MAX      65536
#define HASH_SIZE      32
#define SIGNATURE_SIZE 64
#define KEY_ID_SIZE    20

/* A charter must fit into one call. */
#define CHARTER_BYTES_MAX (15u << 20)

/* The first letters of the keys in a store. */
#define PREFIX_PAYMENT   "p"
#define PREFIX_ROW       "r"
#define PREFIX_VALIDATOR "v"
#define ENTRY_KEY_SIZE   (1 + NAME_SIZE + KEY_MAX + 1)

struct keys {
	struct identity member, validator, peer;
};

struct key_id {
	char hex[2 * KEY_ID_SIZE + 1];
};

struct ledger_id {
	uint8_t hash[HASH_SIZE];
	char hex[2 * KEY_ID_SIZE + 1]; /* its start; CometBFT takes 50 characters */
};

/* CometBFT's name for the validator or peer with KEY. */
struct key_id key_id_of(const uint8_t key[IDENTITY_KEY_SIZE]);

/* Each check returns 0 or CELL_INVALID_ARGUMENT. */
int name_check(const char *name, struct cell_error *err);
int host_check(const char *address, struct cell_error *err);
int card_check(const struct bft_card *card, struct cell_error *err);
int charter_check(const struct bft_charter *charter, struct cell_error *err);

/* Add KEYS and their signatures to a CARD that has a name and an address. */
int card_sign(struct bft_card *card, const struct keys *keys, struct cell_arena *arena,
	      struct cell_error *err);

/* Returns 0, -ENOMEM, or CELL_OUT_OF_RANGE if CHARTER is too large. */
int charter_hash(const struct bft_charter *charter, struct ledger_id *ret_id,
		 struct cell_error *err);

/* The index of the card with the member's KEY, or -1. */
int charter_find(const struct bft_charter *charter, const uint8_t key[IDENTITY_KEY_SIZE]);
