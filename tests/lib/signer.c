#include "signer.h"

#include <stdio.h>
#include <string.h>

struct wire {
	uint8_t bytes[255];
	size_t len;
};

/* A string of RFC 4251. Its length fits the last of four bytes. */
static void put(struct wire *wire, const void *bytes, size_t len)
{
	wire->bytes[wire->len + 3] = (uint8_t)len;
	memcpy(wire->bytes + wire->len + 4, bytes, len);
	wire->len += 4 + len;
}

static void put_typed(struct wire *wire, const void *bytes, size_t len)
{
	struct wire inner = { 0 };

	put(&inner, "ssh-ed25519", 11);
	put(&inner, bytes, len);
	put(wire, inner.bytes, inner.len);
}

static void put_purpose(struct wire *wire, const char *space)
{
	put(wire, space, strlen(space));
	put(wire, "", 0);
	put(wire, "sha512", 6);
}

struct signer signer_make(const char *name)
{
	struct signer signer = { .key = "ed25519:" };
	uint8_t seed[crypto_sign_SEEDBYTES];

	(void)crypto_hash_sha256(seed, (const uint8_t *)name, strlen(name));
	(void)crypto_sign_seed_keypair(signer.public_key, signer.secret_key, seed);
	(void)sodium_bin2hex(strchr(signer.key, '\0'), 65, signer.public_key,
			     sizeof signer.public_key);
	return signer;
}

char *signer_sign(const struct signer *signer, const char *space, const char *text,
		  char armor[static SIGNER_ARMOR_SIZE])
{
	struct wire message = { "SSHSIG", 6 }, blob = { "SSHSIG\0\0\0\1", 10 };
	uint8_t hash[crypto_hash_sha512_BYTES], signature[crypto_sign_BYTES];
	char base64[400];

	(void)crypto_hash_sha512(hash, (const uint8_t *)text, strlen(text));
	put_purpose(&message, space);
	put(&message, hash, sizeof hash);
	(void)crypto_sign_detached(signature, NULL, message.bytes, message.len,
				   signer->secret_key);

	put_typed(&blob, signer->public_key, sizeof signer->public_key);
	put_purpose(&blob, space);
	put_typed(&blob, signature, sizeof signature);
	(void)sodium_bin2base64(base64, sizeof base64, blob.bytes, blob.len,
				sodium_base64_VARIANT_ORIGINAL);
	(void)snprintf(armor, SIGNER_ARMOR_SIZE,
		       "-----BEGIN SSH SIGNATURE-----\n%s\n-----END SSH SIGNATURE-----\n",
		       base64);
	return armor;
}
