#include "key.h"

#include <cell/cell.h>
#include <cell/internal/decoder.h>
#include <cell/internal/text.h>
#include <secp256k1_recovery.h>
#include <sodium.h>

#define SPACE " \t\n"
/* Bytes of a key as it was saved, also in UTF-16. */
#define SAVED_MAX 256

static void context_freep(secp256k1_context **context)
{
	if (*context)
		secp256k1_context_destroy(*context);
}

/* The seed blinds the arithmetic against side channels. It does not change a result. */
static secp256k1_context *context_new(void)
{
	cell_cleanup(context_freep) secp256k1_context *context =
		secp256k1_context_create(SECP256K1_CONTEXT_NONE);
	uint8_t seed[32];

	if (!context || sodium_init() < 0)
		return NULL;
	randombytes_buf(seed, sizeof seed);
	if (!secp256k1_context_randomize(context, seed))
		return NULL;
	return cell_steal(&context);
}

static bool secret_read(const char *saved, size_t len, struct eth_key *key)
{
	char text[DECODER_WHOLE_ROOM(SAVED_MAX)];
	const char *at, *end;
	size_t n_bytes = 0;
	int r;

	if (len > SAVED_MAX)
		return false;
	end = text + decoder_whole(saved, len, text);
	at = text + strspn(text, SPACE);
	at = text_after(at, "0x") ?: at;
	r = sodium_hex2bin(key->secret, sizeof key->secret, at, (size_t)(end - at), SPACE,
			   &n_bytes, NULL);
	sodium_memzero(text, sizeof text);
	return r == 0 && n_bytes == sizeof key->secret;
}

/* An address is the end of the hash of the point's two coordinates. */
static struct cell_chain_address address_of(const secp256k1_context *context,
					    const secp256k1_pubkey *point)
{
	struct cell_chain_address address;
	struct cell_bytes32 hash;
	uint8_t bytes[65];
	size_t len = sizeof bytes;

	(void)secp256k1_ec_pubkey_serialize(context, bytes, &len, point,
					    SECP256K1_EC_UNCOMPRESSED);
	hash = cell_keccak256(bytes + 1, len - 1);
	memcpy(&address, hash.bytes + sizeof hash - sizeof address, sizeof address);
	return address;
}

int eth_key_parse(const char *text, size_t len, struct eth_key *ret_key,
		  struct cell_error *err)
{
	cell_cleanup(context_freep) secp256k1_context *context = context_new();
	cell_cleanup(eth_key_wipe) struct eth_key key = { 0 };
	secp256k1_pubkey point;

	if (!context)
		return cell_fail(err, CELL_INTERNAL, "cannot set up libsecp256k1");
	if (!secret_read(text, len, &key))
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"a key is 64 hexadecimal digits, and not a phrase or a keystore");
	if (!secp256k1_ec_pubkey_create(context, &point, key.secret))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the key is 0, or too large for secp256k1");
	key.address = address_of(context, &point);
	*ret_key = key;
	return 0;
}

void eth_key_wipe(struct eth_key *key)
{
	sodium_memzero(key, sizeof *key);
}

int eth_key_sign(const struct eth_key *key, struct cell_bytes32 hash,
		 struct eth_signature *ret_signature, struct cell_error *err)
{
	cell_cleanup(context_freep) secp256k1_context *context = context_new();
	secp256k1_ecdsa_recoverable_signature signature;
	uint8_t bytes[64];
	int recovery_id;

	if (!context || !secp256k1_ecdsa_sign_recoverable(context, &signature, hash.bytes,
							  key->secret, NULL, NULL))
		return cell_fail(err, CELL_INTERNAL, "libsecp256k1 cannot sign");
	(void)secp256k1_ecdsa_recoverable_signature_serialize_compact(context, bytes,
								      &recovery_id,
								      &signature);
	memcpy(&ret_signature->r, bytes, 32);
	memcpy(&ret_signature->s, bytes + 32, 32);
	ret_signature->y_parity = recovery_id & 1;
	return 0;
}
