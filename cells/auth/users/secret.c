#include "secret.h"

#include <cell/internal/text.h>
#include <sodium.h>
#include <strings.h>

static const char *const prefixes[] = { [SECRET_COOKIE] = "cell_cookie_",
					[SECRET_REFRESH] = "cell_refresh_",
					[SECRET_KEY] = "cell_key_",
					[SECRET_RESET] = "cell_reset_",
					[SECRET_LINK] = "cell_link_" };

struct secret secret_make(enum secret_kind kind, const uint8_t stem[SECRET_STEM_BYTES],
			  const uint8_t tail[SECRET_TAIL_BYTES])
{
	struct secret secret = { 0 };
	char *at = stpcpy(secret.text, prefixes[kind]);
	uint8_t id[32];

	memcpy(secret.stem, stem, SECRET_STEM_BYTES);
	sodium_bin2hex(at, 2 * SECRET_STEM_BYTES + 1, stem, SECRET_STEM_BYTES);
	sodium_bin2hex(at + 2 * SECRET_STEM_BYTES, 2 * SECRET_TAIL_BYTES + 1, tail,
		       SECRET_TAIL_BYTES);
	(void)crypto_generichash(secret.hash, sizeof secret.hash, (uint8_t *)secret.text,
				 strlen(secret.text), NULL, 0);
	(void)crypto_generichash(id, sizeof id, stem, SECRET_STEM_BYTES, NULL, 0);
	sodium_bin2hex(secret.id, sizeof secret.id, id, sizeof secret.id / 2);
	return secret;
}

bool secret_parse(struct secret *ret_secret, enum secret_kind kind, const char *text)
{
	const char *hex = text_after(text, prefixes[kind]);
	uint8_t bytes[SECRET_STEM_BYTES + SECRET_TAIL_BYTES];

	if (!hex || strlen(hex) != 2 * sizeof bytes || hex[strspn(hex, "0123456789abcdef")])
		return false;
	(void)!sodium_hex2bin(bytes, sizeof bytes, hex, 2 * sizeof bytes, NULL, NULL, NULL);
	*ret_secret = secret_make(kind, bytes, bytes + SECRET_STEM_BYTES);
	return true;
}

bool secret_matches(const struct secret *secret, const uint8_t hash[32])
{
	return sodium_memcmp(secret->hash, hash, sizeof secret->hash) == 0;
}

const char *bearer_of(const char *authorization)
{
	size_t len = strcspn(authorization, " ");

	if (strncasecmp(authorization, "Bearer ", 7) != 0 &&
	    strncasecmp(authorization, "Token ", 6) != 0)
		return NULL;
	return authorization + len + strspn(authorization + len, " ");
}
