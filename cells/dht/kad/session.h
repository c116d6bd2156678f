/*
 * The secret that two nodes share by their keys alone (X25519). It tags replies, and so
 * proves that a node has the key from which its id is made. Recent ones are cached.
 */
#pragma once

#include "packet.h"

#define KAD_SESSIONS 4096

enum kad_agreement { KAD_NO_KEY = -1, KAD_KNOWN_KEY, KAD_NEW_KEY };

struct kad_session {
	uint8_t peer[KAD_KEY_SIZE];
	uint8_t secret[KAD_SESSION_SIZE];
	bool is_used;
};

struct kad_sessions {
	uint8_t secret[32];
	uint8_t hash_key[16];
	struct kad_session sets[KAD_SESSIONS / 2][2]; /* the more recent one first */
};

void kad_sessions_init(struct kad_sessions *sessions, const uint8_t secret[KAD_SECRET_SIZE]);

/* KAD_NEW_KEY has cost about 100 us. After KAD_NO_KEY, RET_SECRET is not written. */
enum kad_agreement kad_sessions_get(struct kad_sessions *sessions,
				    const uint8_t peer[KAD_KEY_SIZE],
				    uint8_t ret_secret[KAD_SESSION_SIZE]);
