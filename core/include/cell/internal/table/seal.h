/*
 * Encrypted columns: values sealed with a key of the database's cell (XChaCha20-Poly1305 of
 * libsodium, RFC 8439 with the extended nonce), each bound to its table, column and row.
 *
 * The key file has several keys, newest last, each with a number; the newest seals, all open,
 * so that rows can be sealed anew while others still have the old one: cell-keys(5).
 */
#pragma once

#include <cell/internal/table/value.h>

/* Number, nonce and tag around the sealed bytes. */
#define SEAL_OVERHEAD    (4 + 24 + 16)
#define SEAL_KEYS_MAX    256
#define SEAL_KEY_BYTES   32
#define SEAL_PRINT_BYTES 16

struct seal;

struct seal_key {
	uint32_t number; /* from 1, rising */
	uint8_t bytes[SEAL_KEY_BYTES];
};

/* Tells one key from all others, and does not give it away. */
struct seal_name {
	uint32_t number; /* 0 = no key */
	uint8_t print[SEAL_PRINT_BYTES];
};

/*
 * Open the key file PATH; one that is not there is made, with one key, mode 0600, durably.
 * Returns 0, -errno, or CELL_DATA_LOSS for a file that makes no sense, CELL_PERMISSION_DENIED
 * for one that others may read.
 */
int seal_open(struct seal **ret_seal, const char *path, struct cell_error *err);
void seal_close(struct seal *seal);

/* A new newest key, durable before it returns. */
int seal_rotate(struct seal *seal, struct cell_error *err);
uint32_t seal_newest(const struct seal *seal);
/* Forget the keys before NUMBER: nothing is sealed with them any more. */
int seal_forget(struct seal *seal, uint32_t number, struct cell_error *err);
/*
 * Add the keys of TEXT, which is another node's key file PATH; durable before it returns. No
 * key is lost, so several may then have one number. Of those, the last one of TEXT seals.
 */
int seal_merge(struct seal *seal, const char *text, const char *path, uint32_t *ret_n_added,
	       struct cell_error *err);

/* ---- keys that the copies of a database share ---- */

struct seal_name seal_key_name(const struct seal_key *key);
/* Of the key that seals. */
struct seal_name seal_in_use(const struct seal *seal);
/* The key of that name, until SEAL changes; or NULL. */
const struct seal_key *seal_find(const struct seal *seal, const struct seal_name *name);
uint32_t seal_oldest(const struct seal *seal);
/* Add KEY, in place of one with its number; durable before it returns. */
int seal_add(struct seal *seal, const struct seal_key *key, struct cell_error *err);
/* Have the keys that the file has now. */
int seal_reload(struct seal *seal, struct cell_error *err);
/*
 * From now on seal with the key NAME only. A key that is missing may still arrive, so sealing
 * and opening without it is CELL_UNAVAILABLE.
 */
void seal_share(struct seal *seal, const struct seal_name *name);

/* Where a value belongs; a value moved elsewhere does not open. */
struct seal_place {
	const char *store, *table;
	uint32_t column;
	const uint8_t *key; /* of its row, as row_key() has it */
	size_t key_len;
};

/* VALUE of COLUMN, not NULL, as VALUE_BYTES in ARENA; and back. CELL_DATA_LOSS: it does not
 * open. */
int seal_value(const struct seal *seal, const struct seal_place *place,
	       const struct table_column *column, const struct value *value,
	       struct value *ret_sealed, struct cell_arena *arena, struct cell_error *err);
int unseal_value(const struct seal *seal, const struct seal_place *place,
		 const struct table_column *column, const struct value *sealed,
		 struct value *ret_value, struct cell_arena *arena, struct cell_error *err);
/* The number of the key that SEALED was made with; 0 if it is none of ours. */
uint32_t seal_number(const struct value *sealed);
