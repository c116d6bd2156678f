/*
 * Cookies, refresh tokens, API keys, reset tokens and mailed links: "cell_KIND_", a stem and
 * a tail. Pure.
 *
 * The stem stays the same for a whole session, and its hash is the id of the session's row.
 * The row has the hash of the whole text. So an old refresh token still finds its session,
 * and can end it. The id is public, and opens or ends nothing.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define SECRET_STEM_BYTES 16
#define SECRET_TAIL_BYTES 24

enum secret_kind { SECRET_COOKIE, SECRET_REFRESH, SECRET_KEY, SECRET_RESET, SECRET_LINK };

struct secret {
	uint8_t stem[SECRET_STEM_BYTES];
	char text[sizeof "cell_refresh_" + 2 * (SECRET_STEM_BYTES + SECRET_TAIL_BYTES)];
	char id[2 * 12 + 1];
	uint8_t hash[32];
};

/* STEM and TAIL are random. */
struct secret secret_make(enum secret_kind kind, const uint8_t stem[SECRET_STEM_BYTES],
			  const uint8_t tail[SECRET_TAIL_BYTES]);

/* False unless secret_make() could have made TEXT for KIND. */
bool secret_parse(struct secret *ret_secret, enum secret_kind kind, const char *text);

/* In constant time. */
bool secret_matches(const struct secret *secret, const uint8_t hash[32]);

/* The credential in the value of an Authorization header, or NULL for another scheme. */
const char *bearer_of(const char *authorization);
