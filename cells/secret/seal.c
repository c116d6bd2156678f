#include "seal.h"

#include <sodium.h>
#include <string.h>

#define MAGIC      "CELLSEC1"
#define MAGIC_LEN  (sizeof MAGIC - 1)
#define HEAD_BYTES (MAGIC_LEN + SEAL_NONCE_BYTES)
#define TAG_BYTES  crypto_aead_xchacha20poly1305_ietf_ABYTES

void keys_derive(struct keys *ret_keys, const uint8_t master[SEAL_KEY_BYTES])
{
	uint8_t seed[crypto_box_SEEDBYTES];

	(void)crypto_kdf_derive_from_key(ret_keys->file, SEAL_KEY_BYTES, 1, MAGIC, master);
	(void)crypto_kdf_derive_from_key(seed, sizeof seed, 2, MAGIC, master);
	(void)crypto_box_seed_keypair(ret_keys->box_public, ret_keys->box_secret, seed);
	sodium_memzero(seed, sizeof seed);
}

struct cell_bytes seal_encrypt(const struct keys *keys, const char *name,
			       const uint8_t nonce[SEAL_NONCE_BYTES], struct cell_bytes plain,
			       struct cell_arena *arena)
{
	size_t len = HEAD_BYTES + plain.len + TAG_BYTES;
	uint8_t *out = plain.at ? cell_arena_alloc(arena, len) : NULL;

	if (!out)
		return (struct cell_bytes){ 0 };
	memcpy(out, MAGIC, MAGIC_LEN);
	memcpy(out + MAGIC_LEN, nonce, SEAL_NONCE_BYTES);
	(void)crypto_aead_xchacha20poly1305_ietf_encrypt(out + HEAD_BYTES, NULL, plain.at,
							 plain.len, (const uint8_t *)name,
							 strlen(name), NULL, nonce,
							 keys->file);
	return (struct cell_bytes){ .at = out, .len = len };
}

struct cell_bytes seal_decrypt(const struct keys *keys, const char *name,
			       struct cell_bytes sealed, struct cell_arena *arena)
{
	uint8_t *out;

	if (sealed.len < HEAD_BYTES + TAG_BYTES || memcmp(sealed.at, MAGIC, MAGIC_LEN) != 0)
		return (struct cell_bytes){ 0 };
	out = cell_arena_alloc(arena, sealed.len);
	if (!out || crypto_aead_xchacha20poly1305_ietf_decrypt(
			    out, NULL, NULL, sealed.at + HEAD_BYTES, sealed.len - HEAD_BYTES,
			    (const uint8_t *)name, strlen(name), sealed.at + MAGIC_LEN,
			    keys->file) != 0)
		return (struct cell_bytes){ 0 };
	return (struct cell_bytes){ .at = out, .len = sealed.len - HEAD_BYTES - TAG_BYTES };
}

void seal_wipe(struct cell_bytes bytes)
{
	if (bytes.len)
		sodium_memzero((void *)(uintptr_t)bytes.at, bytes.len);
}
