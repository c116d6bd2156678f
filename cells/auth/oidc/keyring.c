#include "keyring.h"

#include <stdio.h>
#include <string.h>

int keyring_fill(struct keyring *ring, const json_t *jwks, uint64_t now_ns,
		 struct cell_error *err)
{
	const json_t *keys = json_object_get(jwks, "keys");
	struct cell_error why = { .text = "the list is empty" };

	if (!json_is_array(keys))
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "its jwks_uri has no key set");
	ring->n = 0;
	for (size_t i = 0; i < json_array_size(keys) && ring->n < KEYRING_MAX; i++) {
		const json_t *jwk = json_array_get(keys, i);

		if (jose_key_parse(&ring->keys[ring->n], jwk, &why) < 0)
			continue;
		(void)snprintf(ring->issuers[ring->n], sizeof *ring->issuers, "%s",
			       jose_text(jwk, "issuer"));
		ring->n++;
	}
	if (!ring->n)
		return cell_fail(err, CELL_FAILED_PRECONDITION, "it has no usable key: %s",
				 why.text);
	ring->fresh_until_ns = now_ns + KEYRING_FRESH_NS;
	ring->usable_until_ns = now_ns + KEYRING_USABLE_NS;
	return 0;
}

const struct jose_key *keyring_find(const struct keyring *ring,
				    const struct jose_token *token, uint64_t now_ns)
{
	const struct jose_key *found = NULL;

	for (size_t i = 0; i < ring->n && now_ns < ring->usable_until_ns; i++) {
		const struct jose_key *key = &ring->keys[i];
		bool fits = key->algorithm == token->algorithm;

		if (!*token->key_id && fits && jose_signature_is_good(token, key))
			return key;
		/* Keys of different kinds may share an id. */
		if (*token->key_id && strcmp(key->id, token->key_id) == 0 && (fits || !found))
			found = key;
	}
	return found;
}

bool keyring_is_due(const struct keyring *ring, bool lacks_key, uint64_t now_ns)
{
	return now_ns >= ring->retry_at_ns && (now_ns >= ring->fresh_until_ns ||
					       (lacks_key && now_ns >= ring->pause_until_ns));
}

void keyring_fail(struct keyring *ring, uint64_t now_ns)
{
	ring->fresh_until_ns = 0;
	ring->retry_at_ns = now_ns + KEYRING_RETRY_NS;
}

void keyring_miss(struct keyring *ring, uint64_t now_ns)
{
	ring->pause_until_ns = now_ns + KEYRING_PAUSE_NS;
}
