/* Tokens in the compact form of JWS: header, claims and signature, with dots between. */
#include "jose.h"

#include <cell/cell.h>
#include <cell/internal/inifile.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#define refuse(err, ...) cell_fail(err, CELL_UNAUTHENTICATED, __VA_ARGS__)

/* jansson recurses, and a handler's stack is small. */
#define DEPTH_MAX 32
/* The year 2255. Later times could overflow as nanoseconds. */
#define TIME_MAX_S 9000000000

const char *jose_sign(struct cell_arena *arena, const uint8_t secret_key[64],
		      const json_t *claims)
{
	char *body = claims ? json_dumps(claims, JSON_COMPACT) : NULL;
	const char *second = body ? jose_encode(arena, body, strlen(body)) : NULL;
	uint8_t public_key[crypto_sign_PUBLICKEYBYTES], signature[crypto_sign_BYTES];
	const char *header, *first, *both, *third;
	struct jose_key key;

	free(body);
	(void)crypto_sign_ed25519_sk_to_pk(public_key, secret_key);
	jose_key_init(&key, public_key);
	header =
		cell_arena_printf(arena, "{\"alg\":\"EdDSA\",\"typ\":\"JWT\",\"kid\":\"%s\"}",
				  key.id);
	first = header ? jose_encode(arena, header, strlen(header)) : NULL;
	both = first && second ? cell_arena_printf(arena, "%s.%s", first, second) : NULL;
	if (!both)
		return NULL;
	(void)crypto_sign_detached(signature, NULL, (const uint8_t *)both, strlen(both),
				   secret_key);
	third = jose_encode(arena, signature, sizeof signature);
	return third ? cell_arena_printf(arena, "%s.%s", both, third) : NULL;
}

json_t *jose_json_parse(const uint8_t *bytes, size_t len)
{
	bool is_quoted = false;
	long depth = 0;

	for (size_t i = 0; i < len; i++) {
		if (bytes[i] == '"')
			is_quoted = !is_quoted;
		else if (is_quoted)
			i += bytes[i] == '\\';
		else if (bytes[i] == ']' || bytes[i] == '}')
			depth--;
		else if ((bytes[i] == '[' || bytes[i] == '{') && ++depth > DEPTH_MAX)
			return NULL;
	}
	return json_loadb((const char *)bytes, len, JSON_REJECT_DUPLICATES, NULL);
}

json_t *jose_object_parse(const uint8_t *bytes, size_t len)
{
	json_t *object = jose_json_parse(bytes, len);

	if (json_is_object(object))
		return object;
	json_decref(object);
	return NULL;
}

static json_t *part_parse(const char *text, const char *end)
{
	size_t len = (size_t)(end - text);
	uint8_t *bytes = malloc(len + 1);
	json_t *object = bytes && jose_decode(bytes, len, text, len, &len)
				 ? jose_object_parse(bytes, len)
				 : NULL;

	free(bytes);
	return object;
}

/* A time of the claims, or 0. */
static int64_t time_read(const json_t *claims, const char *name)
{
	double s = json_number_value(json_object_get(claims, name));

	return s < 0 ? 0 : s > (double)TIME_MAX_S ? TIME_MAX_S : (int64_t)s;
}

static int header_read(struct jose_token *token, struct cell_error *err)
{
	const char *name = jose_text(token->header, "alg");

	/* Honest issuers write jku and x5c, too. Nothing reads them. */
	if (json_object_get(token->header, "jwk"))
		return refuse(err, "the token brings its own key");
	if (json_object_get(token->header, "crit"))
		return refuse(err, "the token needs an extension, in \"crit\"");
	/* RFC 9864 has a new name for EdDSA on this curve. */
	if (strcmp(name, "Ed25519") == 0)
		name = "EdDSA";
	for (token->algorithm = 0; token->algorithm <= JOSE_RS256; token->algorithm++)
		if (strcmp(name, jose_algorithm_name(token->algorithm)) == 0)
			return 0;
	return refuse(err, "the token's algorithm is '%s', not RS256, ES256 or EdDSA",
		      inifile_show(name).text);
}

int jose_token_parse(struct jose_token *token, const char *text, struct cell_error *err)
{
	const char *first = strchr(text, '.'),
		   *second = first ? strchr(first + 1, '.') : NULL;

	*token = (struct jose_token){ .text = text };
	if (strlen(text) > JOSE_TOKEN_MAX)
		return refuse(err, "the token has more than %d bytes", JOSE_TOKEN_MAX);
	if (second) {
		token->header = part_parse(text, first);
		token->claims = part_parse(first + 1, second);
	}
	token->key_id = jose_text(token->header, "kid");
	token->type = jose_text(token->header, "typ");
	token->issuer = jose_text(token->claims, "iss");
	token->subject = jose_text(token->claims, "sub");
	token->expires_s = time_read(token->claims, "exp");
	if (!token->header || !token->claims ||
	    !jose_decode(token->signature, sizeof token->signature, second + 1,
			 strlen(second + 1), &token->signature_len))
		return refuse(err, "the token is not a signed JWT");
	token->signed_len = (size_t)(second - text);
	return header_read(token, err);
}

void jose_token_deinit(struct jose_token *token)
{
	json_decref(cell_steal(&token->header));
	json_decref(cell_steal(&token->claims));
}

int jose_token_verify(const struct jose_token *token, const struct jose_key *key,
		      const struct jose_demands *demands, struct cell_error *err)
{
	const json_t *start = json_object_get(token->claims, "nbf");

	if (token->algorithm != key->algorithm)
		return refuse(err, "the token says %s, but its key is for %s",
			      jose_algorithm_name(token->algorithm),
			      jose_algorithm_name(key->algorithm));
	if (!jose_signature_is_good(token, key))
		return refuse(err, "the token's signature is wrong");
	if (strcmp(token->issuer, demands->issuer) != 0)
		return refuse(err, "the token's issuer is not '%s'", demands->issuer);
	if (!jose_has(json_object_get(token->claims, demands->audience_claim ?: "aud"),
		      demands->audience))
		return refuse(err, "the token's audience is not '%s'", demands->audience);
	if (!token->expires_s || !*token->subject)
		return refuse(err, "the token lacks \"%s\"",
			      token->expires_s ? "sub" : "exp");
	if (demands->now_s >= token->expires_s)
		return refuse(err, "the token expired %" PRId64 " s ago",
			      demands->now_s - token->expires_s);
	if (start && (!json_is_number(start) ||
		      time_read(token->claims, "nbf") > demands->now_s + demands->leeway_s))
		return refuse(err, "the token is not valid yet");
	return 0;
}
