#include "session.h"

#include <sodium.h>

#define CONTEXT "cell.dht.v1 session"

void kad_sessions_init(struct kad_sessions *sessions, const uint8_t secret[KAD_SECRET_SIZE])
{
	memset(sessions, 0, sizeof *sessions);
	(void)crypto_sign_ed25519_sk_to_curve25519(sessions->secret, secret);
	(void)crypto_generichash(sessions->hash_key, sizeof sessions->hash_key,
				 sessions->secret, sizeof sessions->secret, NULL, 0);
}

static bool agree(const struct kad_sessions *sessions, const uint8_t peer[KAD_KEY_SIZE],
		  struct kad_session *ret_session)
{
	uint8_t point[crypto_scalarmult_BYTES], shared[crypto_scalarmult_BYTES];

	if (crypto_sign_ed25519_pk_to_curve25519(point, peer) != 0 ||
	    crypto_scalarmult(shared, sessions->secret, point) != 0)
		return false;
	(void)crypto_generichash(ret_session->secret, KAD_SESSION_SIZE,
				 (const uint8_t *)CONTEXT, strlen(CONTEXT), shared,
				 sizeof shared);
	sodium_memzero(shared, sizeof shared);
	memcpy(ret_session->peer, peer, KAD_KEY_SIZE);
	ret_session->is_used = true;
	return true;
}

static bool is_of(const struct kad_session *session, const uint8_t peer[KAD_KEY_SIZE])
{
	return session->is_used && memcmp(session->peer, peer, KAD_KEY_SIZE) == 0;
}

enum kad_agreement kad_sessions_get(struct kad_sessions *sessions,
				    const uint8_t peer[KAD_KEY_SIZE],
				    uint8_t ret_secret[KAD_SESSION_SIZE])
{
	enum kad_agreement agreement = KAD_KNOWN_KEY;
	uint8_t hash[crypto_shorthash_BYTES];
	struct kad_session *set;

	(void)crypto_shorthash(hash, peer, KAD_KEY_SIZE, sessions->hash_key);
	set = sessions->sets[cell_load_u64(hash) % (KAD_SESSIONS / 2)];
	if (!is_of(&set[0], peer)) {
		struct kad_session session = set[1];

		if (!is_of(&session, peer)) {
			if (!agree(sessions, peer, &session))
				return KAD_NO_KEY;
			agreement = KAD_NEW_KEY;
		}
		set[1] = set[0];
		set[0] = session;
	}
	memcpy(ret_secret, set[0].secret, KAD_SESSION_SIZE);
	return agreement;
}
