/* Public keys, and the small parts that keys and tokens share. */
#include "jose.h"

#include <cell/internal/strbuf.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#define BASE64URL   sodium_base64_VARIANT_URLSAFE_NO_PADDING
#define POINT_BYTES 32

/* The members of an Ed25519 key, in the order of its thumbprint. */
#define ED25519_MEMBERS "\"crv\":\"Ed25519\",\"kty\":\"OKP\",\"x\":\"%s\""

const char *jose_algorithm_name(enum jose_algorithm algorithm)
{
	return algorithm == JOSE_EDDSA   ? "EdDSA"
	       : algorithm == JOSE_ES256 ? "ES256"
					 : "RS256";
}

const char *jose_text(const json_t *object, const char *name)
{
	return json_string_value(json_object_get(object, name)) ?: "";
}

bool jose_has(const json_t *value, const char *word)
{
	for (size_t i = 0; i < (json_array_size(value) ?: 1); i++) {
		const char *text = json_string_value(json_array_get(value, i) ?: value);

		if (text && strcmp(text, word) == 0)
			return true;
	}
	return false;
}

char *jose_encode(struct cell_arena *arena, const void *bytes, size_t len)
{
	size_t size = sodium_base64_encoded_len(len, BASE64URL);
	char *text = cell_arena_alloc(arena, size);

	return text ? sodium_bin2base64(text, size, bytes, len, BASE64URL) : NULL;
}

bool jose_decode(uint8_t *out, size_t room, const char *text, size_t len, size_t *ret_len)
{
	/* libsodium 1.0.18 takes bytes above 127 for digits. */
	for (size_t i = 0; i < len; i++)
		if (text[i] & 0x80)
			return false;
	return sodium_base642bin(out, room, text, len, NULL, ret_len, NULL, BASE64URL) == 0;
}

void jose_key_init(struct jose_key *key, const uint8_t public_key[32])
{
	uint8_t hash[crypto_hash_sha256_BYTES];
	char x[44], members[96];

	*key = (struct jose_key){ .algorithm = JOSE_EDDSA, .len = POINT_BYTES };
	memcpy(key->bytes, public_key, POINT_BYTES);
	(void)snprintf(members, sizeof members, "{" ED25519_MEMBERS "}",
		       sodium_bin2base64(x, sizeof x, key->bytes, key->len, BASE64URL));
	(void)crypto_hash_sha256(hash, (const uint8_t *)members, strlen(members));
	(void)sodium_bin2base64(key->id, sizeof key->id, hash, sizeof hash, BASE64URL);
}

const char *jose_keys_print(struct cell_arena *arena, const struct jose_key *keys, size_t n)
{
	struct strbuf out = strbuf_new(arena);
	char x[44];

	strbuf_put(&out, "{\"keys\":[");
	for (size_t i = 0; i < n; i++)
		strbuf_put(&out,
			   "%s{" ED25519_MEMBERS
			   ",\"kid\":\"%s\",\"alg\":\"EdDSA\",\"use\":\"sig\"}",
			   i ? "," : "",
			   sodium_bin2base64(x, sizeof x, keys[i].bytes, POINT_BYTES,
					     BASE64URL),
			   keys[i].id);
	strbuf_put(&out, "]}");
	return strbuf_text(&out);
}

/* Decode the member NAME of JWK. Returns its length, or 0. Some issuers add padding. */
static size_t member_decode(uint8_t *out, size_t room, const json_t *jwk, const char *name)
{
	const char *text = jose_text(jwk, name);
	size_t len;

	return jose_decode(out, room, text, strcspn(text, "="), &len) ? len : 0;
}

static bool rsa_read(struct jose_key *key, const json_t *jwk)
{
	key->len = member_decode(key->bytes, sizeof key->bytes, jwk, "n");
	key->exponent_len = member_decode(key->exponent, sizeof key->exponent, jwk, "e");
	/* Some issuers write a sign byte. */
	while (key->len && !key->bytes[0])
		memmove(key->bytes, key->bytes + 1, --key->len);
	/* With the exponent 1, anybody can sign. */
	return key->len >= JOSE_RSA_MIN && key->exponent_len &&
	       (key->exponent[key->exponent_len - 1] > 1 ||
		!sodium_is_zero(key->exponent, key->exponent_len - 1));
}

int jose_key_parse(struct jose_key *ret_key, const json_t *jwk, struct cell_error *err)
{
	const char *type = jose_text(jwk, "kty"), *curve = jose_text(jwk, "crv");
	const char *id = jose_text(jwk, "kid"), *algorithm = jose_text(jwk, "alg");
	const json_t *use = json_object_get(jwk, "use"),
		     *ops = json_object_get(jwk, "key_ops");
	struct jose_key key = { 0 };
	bool is_whole;

	if ((use && !jose_has(use, "sig")) || (ops && !jose_has(ops, "verify")))
		return cell_fail(err, CELL_INVALID_ARGUMENT, "the key is not for signatures");
	if (strcmp(type, "RSA") == 0) {
		key.algorithm = JOSE_RS256;
		is_whole = rsa_read(&key, jwk);
	} else if (strcmp(type, "EC") == 0 && strcmp(curve, "P-256") == 0) {
		key.algorithm = JOSE_ES256;
		key.len = member_decode(key.bytes, POINT_BYTES, jwk, "x") +
			  member_decode(key.bytes + POINT_BYTES, POINT_BYTES, jwk, "y");
		is_whole = key.len == 2 * POINT_BYTES;
	} else if (strcmp(type, "OKP") == 0 && strcmp(curve, "Ed25519") == 0) {
		key.algorithm = JOSE_EDDSA;
		key.len = member_decode(key.bytes, POINT_BYTES, jwk, "x");
		is_whole = key.len == POINT_BYTES;
		if (strcmp(algorithm, "Ed25519") == 0)
			algorithm = "EdDSA";
	} else {
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the key is not RSA, P-256 or Ed25519");
	}
	if (*algorithm && strcmp(algorithm, jose_algorithm_name(key.algorithm)) != 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the key is not for RS256, ES256 or EdDSA");
	if (!is_whole || strlen(id) > JOSE_KEY_ID_MAX)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the key is malformed, or has under 2048 bits of RSA");
	strcpy(key.id, id);
	*ret_key = key;
	return 0;
}
