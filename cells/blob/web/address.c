#include "address.h"

#include <cell/internal/encode.h>
#include <cell/internal/text.h>
#include <cell/internal/url.h>
#include <sodium.h>

#define QUERY     "?token="
#define BASE64    sodium_base64_VARIANT_URLSAFE_NO_PADDING
#define MAC_BYTES crypto_auth_hmacsha256_BYTES
#define KEY_BYTES crypto_auth_hmacsha256_KEYBYTES

#define DEFAULT_EXPIRES_S 3600
#define EXTENSION_MAX     4

/* With its dot, or "". The door takes the type of an upload from it. */
static const char *extension_of(const char *name)
{
	const char *dot = strrchr(name, '.');

	if (!dot || strlen(dot + 1) > EXTENSION_MAX || strchr(dot, '/'))
		return "";
	return dot;
}

/* All that stands before the token. */
static struct strbuf start_of(struct cell_arena *arena, const struct blob_permit *permit)
{
	const char *name = permit->key->name;
	struct strbuf url = strbuf_new(arena);

	strbuf_put(&url, "/.cell/blob/%s/", permit->key->bucket);
	if (permit->hides_name) {
		strbuf_put(&url, "file");
		name = extension_of(name);
	}
	url_escape(&url, name, "/");
	strbuf_add(&url, QUERY, strlen(QUERY));
	return url;
}

const char *address_sign(struct cell_arena *arena, const struct blob_permit *permit,
			 struct cell_bytes secret)
{
	const struct cell_bytes encoded = message_encode(arena, &blob_permit_type, permit);
	const size_t len = encoded.len + MAC_BYTES,
		     size = sodium_base64_encoded_len(len, BASE64);
	uint8_t *bytes = cell_arena_alloc(arena, len);
	char *token = cell_arena_alloc(arena, size);
	struct strbuf url = start_of(arena, permit);

	if (!encoded.at || !bytes || !token || secret.len != KEY_BYTES)
		return NULL;
	memcpy(bytes, encoded.at, encoded.len);
	(void)crypto_auth_hmacsha256(bytes + encoded.len, bytes, encoded.len, secret.at);
	strbuf_put(&url, "%s", sodium_bin2base64(token, size, bytes, len, BASE64));
	return strbuf_text(&url);
}

bool address_parse(struct cell_arena *arena, const char *url, struct address *ret_address)
{
	const char *token = text_after(url + strcspn(url, "?"), QUERY);
	struct cell_error ignored;
	struct address address;
	struct strbuf start;
	uint8_t *bytes;
	size_t len;

	/* libsodium 1.0.18 reads each byte above 127 as a digit. */
	if (!token || token[token_len(token)])
		return false;
	len = strlen(token);
	bytes = cell_arena_alloc(arena, len);
	if (!bytes ||
	    sodium_base642bin(bytes, len, token, len, NULL, &len, NULL, BASE64) < 0 ||
	    len < MAC_BYTES)
		return false;
	address.encoded = (struct cell_bytes){ .at = bytes, .len = len - MAC_BYTES };
	if (message_decode(arena, &blob_permit_type, address.encoded, &address.permit,
			   &ignored) < 0 ||
	    !address.permit.key)
		return false;
	start = start_of(arena, &address.permit);
	if (start.failed || text_after(url, start.text) != token)
		return false;
	*ret_address = address;
	return true;
}

bool address_is_signed(const struct address *address, struct cell_bytes secret)
{
	const struct cell_bytes encoded = address->encoded;

	return secret.len == KEY_BYTES &&
	       crypto_auth_hmacsha256_verify(encoded.at + encoded.len, encoded.at,
					     encoded.len, secret.at) == 0;
}

int64_t address_until_s(int64_t now_s, uint32_t expires_s)
{
	const int64_t life_s = expires_s ?: DEFAULT_EXPIRES_S;
	const int64_t step_s = life_s / 10 ?: 1;

	return now_s - now_s % step_s + life_s;
}

bool address_allows_type(const char *allowed, const char *type)
{
	const size_t family_len = len_before(allowed, "*"), len = strcspn(type, "; ");

	if (!*allowed)
		return true;
	if (strchr(type, ','))
		return false;
	if (family_len)
		return strncasecmp(type, allowed, family_len) == 0;
	return strcspn(allowed, "; ") == len && strncasecmp(type, allowed, len) == 0;
}
