/* The node's keys, and the sealed form of a file. cell-secret(8) has the format. Pure. */
#pragma once

#include <cell/arena.h>
#include <cell/codec.h>

#define SEAL_KEY_BYTES   32
#define SEAL_NONCE_BYTES 24

struct keys {
	uint8_t file[SEAL_KEY_BYTES];
	uint8_t box_public[SEAL_KEY_BYTES], box_secret[SEAL_KEY_BYTES]; /* for copies */
};

void keys_derive(struct keys *ret_keys, const uint8_t master[SEAL_KEY_BYTES]);

/* PLAIN as the content of the file NAME, in ARENA. `at` is NULL without memory. */
struct cell_bytes seal_encrypt(const struct keys *keys, const char *name,
			       const uint8_t nonce[SEAL_NONCE_BYTES], struct cell_bytes plain,
			       struct cell_arena *arena);

/* The opposite. `at` is also NULL if SEALED was changed, or has another key or name. */
struct cell_bytes seal_decrypt(const struct keys *keys, const char *name,
			       struct cell_bytes sealed, struct cell_arena *arena);

/* Overwrite BYTES, which must be ours. */
void seal_wipe(struct cell_bytes bytes);
