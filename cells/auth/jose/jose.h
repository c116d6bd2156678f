/*
 * Signed tokens (JWT, RFC 7519) and their public keys (JWK, RFC 7517). We sign with EdDSA,
 * and verify EdDSA, ES256 and RS256. The key decides the algorithm. Nothing here waits.
 *
 * To accept a token: jose_token_parse(), find the key, jose_token_verify(). Until then its
 * claims are only good for finding the key. A refusal is CELL_UNAUTHENTICATED.
 */
#pragma once

#include <cell/arena.h>
#include <cell/error.h>
#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#define JOSE_TOKEN_MAX  (16 << 10) /* bytes; tokens with many roles have a few thousand */
#define JOSE_KEY_ID_MAX 255
#define JOSE_RSA_MIN    256 /* bytes of the modulus: 2048 bits, as RFC 7518 demands */
#define JOSE_RSA_MAX    1024

enum jose_algorithm { JOSE_EDDSA, JOSE_ES256, JOSE_RS256 };

/* A public key. Plain data. */
struct jose_key {
	enum jose_algorithm algorithm;
	char id[JOSE_KEY_ID_MAX + 1]; /* "" if it has none */
	uint8_t bytes[JOSE_RSA_MAX];  /* the point (for ES256 x, then y), or the modulus */
	uint8_t exponent[8];
	size_t len, exponent_len;
};

struct jose_token {
	json_t *header, *claims; /* both are objects */
	enum jose_algorithm algorithm;
	const char *key_id, *type, *issuer, *subject; /* kid, typ, iss, sub; "" if absent */
	int64_t expires_s;                            /* exp; 0 if absent */
	const char *text;                             /* the caller's */
	size_t signed_len, signature_len;
	uint8_t signature[JOSE_RSA_MAX];
};

/* The values that the claims must have. */
struct jose_demands {
	const char *issuer;
	const char *audience; /* `aud` is this text, or a list with it */
	int64_t now_s;        /* Unix time */
	int64_t leeway_s;     /* how far nbf may lie ahead */
	const char *audience_claim; /* in place of `aud`; or NULL */
};

/* ---- keys ---- */

/* The Ed25519 key PUBLIC_KEY. Its id is its thumbprint (RFC 7638): 43 characters. */
void jose_key_init(struct jose_key *key, const uint8_t public_key[32]);

/* Read one JWK. Returns 0, or CELL_INVALID_ARGUMENT if we cannot verify with it. */
int jose_key_parse(struct jose_key *ret_key, const json_t *jwk, struct cell_error *err);

/* The JWKS document of N Ed25519 KEYS, in ARENA. NULL without memory. */
const char *jose_keys_print(struct cell_arena *arena, const struct jose_key *keys, size_t n);

/* ---- tokens ---- */

/*
 * CLAIMS as a token, in ARENA. SECRET_KEY is from crypto_sign_keypair(); the header has the
 * id that jose_key_init() gives its public half. NULL without memory, or if CLAIMS is NULL.
 */
const char *jose_sign(struct cell_arena *arena, const uint8_t secret_key[64],
		      const json_t *claims);

/*
 * Split and decode TEXT, which must outlive TOKEN. Refuses other algorithms than ours, and a
 * header that brings its own key or has `crit`. Call jose_token_deinit() also after a
 * failure.
 */
int jose_token_parse(struct jose_token *token, const char *text, struct cell_error *err);
void jose_token_deinit(struct jose_token *token);

/* 0 if KEY has signed TOKEN, and its iss, aud, exp and nbf meet DEMANDS, and it has a sub. */
int jose_token_verify(const struct jose_token *token, const struct jose_key *key,
		      const struct jose_demands *demands, struct cell_error *err);

/* ---- parts ---- */

/* "EdDSA", "ES256" or "RS256". */
const char *jose_algorithm_name(enum jose_algorithm algorithm);

/* LEN BYTES as a JSON object, or NULL. Refuses repeated names and deep nesting. */
json_t *jose_object_parse(const uint8_t *bytes, size_t len);
/* The same, but it may also be a list. */
json_t *jose_json_parse(const uint8_t *bytes, size_t len);

/* The member NAME of OBJECT if it is a text, else "". OBJECT may be NULL. */
const char *jose_text(const json_t *object, const char *name);

/* Whether VALUE is the text WORD, or a list with it. VALUE may be NULL. */
bool jose_has(const json_t *value, const char *word);

/* LEN BYTES as base64url, in ARENA. NULL without memory. */
char *jose_encode(struct cell_arena *arena, const void *bytes, size_t len);

/* Decode LEN characters of base64url. False if TEXT is not that, or needs more than ROOM. */
bool jose_decode(uint8_t *out, size_t room, const char *text, size_t len, size_t *ret_len);

/* Whether KEY has made the signature of TOKEN. */
bool jose_signature_is_good(const struct jose_token *token, const struct jose_key *key);
