#include "address.h"

#include <cell/internal/encode.h>
#include <cell/internal/text.h>
#include <cell/internal/url.h>
#include <sodium.h>

#define QUERY       "?token="
#define BASE64      sodium_base64_VARIANT_URLSAFE_NO_PADDING
#define MAC_BYTES   crypto_auth_hmacsha256_BYTES
#define KEY_BYTES   crypto_auth_hmacsha256_KEYBYTES
#define NONCE_BYTES crypto_secretbox_NONCEBYTES
#define BOX_BYTES   (NONCE_BYTES + crypto_secretbox_MACBYTES)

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

/* An earlier release would take the outer permit for real, so that has a key of its own. */
enum purpose { PURPOSE_PLAIN, PURPOSE_OUTER, PURPOSE_NONCE, PURPOSE_BOX };

/* SECRET has KEY_BYTES. */
static const uint8_t *key_for(uint8_t key[static KEY_BYTES], struct cell_bytes secret,
			      enum purpose purpose)
{
	if (purpose == PURPOSE_PLAIN)
		return secret.at;
	(void)crypto_kdf_derive_from_key(key, KEY_BYTES, purpose, "cellblob", secret.at);
	return key;
}

static const char *token_sign(struct cell_arena *arena, const struct blob_permit *permit,
			      const uint8_t *key)
{
	const struct cell_bytes encoded = message_encode(arena, &blob_permit_type, permit);
	const size_t len = encoded.len + MAC_BYTES,
		     size = sodium_base64_encoded_len(len, BASE64);
	uint8_t *bytes = cell_arena_alloc(arena, len);
	char *token = cell_arena_alloc(arena, size);
	struct strbuf url = start_of(arena, permit);

	if (!encoded.at || !bytes || !token)
		return NULL;
	memcpy(bytes, encoded.at, encoded.len);
	(void)crypto_auth_hmacsha256(bytes + encoded.len, bytes, encoded.len, key);
	strbuf_put(&url, "%s", sodium_bin2base64(token, size, bytes, len, BASE64));
	return strbuf_text(&url);
}

/* The nonce follows from the permit, so a browser still sees the same address. */
const char *address_seal(struct cell_arena *arena, const struct blob_permit *permit,
			 struct cell_bytes secret)
{
	const struct cell_bytes real = message_encode(arena, &blob_permit_type, permit);
	const size_t len = BOX_BYTES + real.len;
	uint8_t *sealed = cell_arena_alloc(arena, len), key[KEY_BYTES];
	struct blob_key name = *permit->key;
	const struct blob_permit outer = { .key = &name,
					   .until_s = permit->until_s,
					   .is_upload = permit->is_upload,
					   .hides_name = true,
					   .sealed = sealed,
					   .n_sealed = len };

	name.name = cell_arena_printf(arena, "file%s", extension_of(name.name));
	if (!real.at || !sealed || !name.name || secret.len != KEY_BYTES)
		return NULL;
	(void)crypto_generichash(sealed, NONCE_BYTES, real.at, real.len,
				 key_for(key, secret, PURPOSE_NONCE), KEY_BYTES);
	(void)crypto_secretbox_easy(sealed + NONCE_BYTES, real.at, real.len, sealed,
				    key_for(key, secret, PURPOSE_BOX));
	return token_sign(arena, &outer, key_for(key, secret, PURPOSE_OUTER));
}

const char *address_sign(struct cell_arena *arena, const struct blob_permit *permit,
			 struct cell_bytes secret)
{
	if (secret.len != KEY_BYTES)
		return NULL;
	return token_sign(arena, permit, secret.at);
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
	address.is_sealed = address.permit.n_sealed > 0;
	*ret_address = address;
	return true;
}

bool address_is_signed(const struct address *address, struct cell_bytes secret)
{
	const struct cell_bytes encoded = address->encoded;
	const enum purpose purpose = address->is_sealed ? PURPOSE_OUTER : PURPOSE_PLAIN;
	uint8_t key[KEY_BYTES];

	return secret.len == KEY_BYTES &&
	       crypto_auth_hmacsha256_verify(encoded.at + encoded.len, encoded.at,
					     encoded.len, key_for(key, secret, purpose)) == 0;
}

bool address_unseal(struct cell_arena *arena, struct address *address,
		    struct cell_bytes secret)
{
	const uint8_t *sealed = address->permit.sealed;
	const size_t len = address->permit.n_sealed;
	uint8_t *bytes = cell_arena_alloc(arena, len), key[KEY_BYTES];
	struct cell_error ignored;

	if (!bytes || len < BOX_BYTES || !address_is_signed(address, secret))
		return false;
	if (crypto_secretbox_open_easy(bytes, sealed + NONCE_BYTES, len - NONCE_BYTES, sealed,
				       key_for(key, secret, PURPOSE_BOX)) < 0)
		return false;
	return message_decode(arena, &blob_permit_type,
			      (struct cell_bytes){ .at = bytes, .len = len - BOX_BYTES },
			      &address->permit, &ignored) == 0;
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
