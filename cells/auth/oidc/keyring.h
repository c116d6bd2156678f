/* An issuer's public keys, and when to ask for them again. Times are monotonic. Pure. */
#pragma once

#include "../jose/jose.h"

#define KEYRING_MAX 32 /* a token without a key id is tried with each */

#define KEYRING_S         ((uint64_t)1000000000)
#define KEYRING_FRESH_NS  (300 * KEYRING_S)       /* so a withdrawn key soon stops working */
#define KEYRING_USABLE_NS (24 * 3600 * KEYRING_S) /* while the issuer is out of reach */
#define KEYRING_PAUSE_NS  (30 * KEYRING_S)        /* after a request in vain for a key */
#define KEYRING_RETRY_NS  KEYRING_S               /* after a request that failed */

/* Zeroed, it is empty. */
struct keyring {
	struct jose_key keys[KEYRING_MAX];
	char issuers[KEYRING_MAX]
		    [256]; /* Entra ID says for whom each key may sign; else "" */
	size_t n;
	uint64_t fresh_until_ns, usable_until_ns;
	uint64_t pause_until_ns, retry_at_ns;
};

/*
 * Replace the keys by those of the document JWKS that we can verify with. If there is none,
 * RING is empty then, and the result is CELL_FAILED_PRECONDITION. It is the same if JWKS is
 * no key set, but then the keys stay.
 */
int keyring_fill(struct keyring *ring, const json_t *jwks, uint64_t now_ns,
		 struct cell_error *err);

/* The key for TOKEN, or NULL. It is good until the next keyring_fill(). */
const struct jose_key *keyring_find(const struct keyring *ring,
				    const struct jose_token *token, uint64_t now_ns);

/* Whether to ask the issuer now. LACKS_KEY: a token has come for which RING has none. */
bool keyring_is_due(const struct keyring *ring, bool lacks_key, uint64_t now_ns);

/* A request has failed. Or it has not brought the key that a token wanted. */
void keyring_fail(struct keyring *ring, uint64_t now_ns);
void keyring_miss(struct keyring *ring, uint64_t now_ns);
