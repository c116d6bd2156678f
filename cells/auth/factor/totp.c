#include "totp.h"

#include <cell/internal/url.h>
#include <endian.h>
#include <gnutls/crypto.h>
#include <stdio.h>

#define KEY_BYTES  (TOTP_KEY_CHARS * 5 / 8)
#define SHA1_BYTES 20

static const char alphabet[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";

void base32_from_random(char *text, const uint8_t *random, size_t n)
{
	for (size_t i = 0; i < n; i++)
		text[i] = alphabet[random[i] % 32];
	text[n] = '\0';
}

static bool key_decode(uint8_t bytes[KEY_BYTES], const char *key)
{
	unsigned bits = 0, n_bits = 0;

	if (strspn(key, alphabet) != TOTP_KEY_CHARS || key[TOTP_KEY_CHARS])
		return false;
	for (; *key; key++) {
		bits = bits << 5 | (unsigned)(strchr(alphabet, *key) - alphabet);
		n_bits += 5;
		if (n_bits >= 8) {
			n_bits -= 8;
			*bytes++ = (uint8_t)(bits >> n_bits);
		}
	}
	return true;
}

int64_t totp_step(cell_time time)
{
	return time / (TOTP_STEP_S * CELL_TIME_SECOND);
}

bool totp_code(char code[TOTP_DIGITS + 1], const char *key, int64_t step)
{
	const uint64_t counter = htobe64((uint64_t)step);
	uint8_t bytes[KEY_BYTES], mac[SHA1_BYTES];
	uint32_t word;

	if (!key_decode(bytes, key))
		return false;
	if (gnutls_hmac_fast(GNUTLS_MAC_SHA1, bytes, sizeof bytes, &counter, sizeof counter,
			     mac) < 0)
		return false;
	/* RFC 4226, section 5.3. */
	memcpy(&word, mac + (mac[SHA1_BYTES - 1] & 0xf), sizeof word);
	(void)snprintf(code, TOTP_DIGITS + 1, "%06u", (be32toh(word) & 0x7fffffff) % 1000000);
	return true;
}

const char *totp_uri(struct cell_arena *arena, const char *host, const char *account,
		     const char *key)
{
	/* An issuer may have no colon. So a port goes, and an IPv6 address cannot be one. */
	const char *issuer = "cell";
	struct strbuf uri = strbuf_new(arena);

	if (*host && *host != '[')
		issuer = cell_arena_strndup(arena, host, strcspn(host, ":"));
	if (!issuer)
		return NULL;
	strbuf_put(&uri, "otpauth://totp/");
	url_escape(&uri, issuer, "");
	strbuf_put(&uri, ":");
	url_escape(&uri, account, "");
	strbuf_put(&uri, "?secret=%s&issuer=", key);
	url_escape(&uri, issuer, "");
	return strbuf_text(&uri);
}
