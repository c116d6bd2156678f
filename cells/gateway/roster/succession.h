/*
 * A node's old key names its new one. The node shows that in each handshake, so a member
 * that has missed the change follows at the next link. Pure.
 */
#pragma once

#include "roster.h"

/* The same bytes are in the file key.proof, and in the node's certificate. */
struct succession {
	uint8_t former[IDENTITY_KEY_SIZE];
	uint8_t signature[64];
};

struct succession succession_sign(const struct identity *former,
				  const uint8_t key[IDENTITY_KEY_SIZE]);
/* Whether its former key has named KEY. */
bool succession_verify(const struct succession *succession,
		       const uint8_t key[IDENTITY_KEY_SIZE]);

/*
 * KEY takes the name, the role and the addresses of the member FORMER, which is removed. The
 * node stays the same, so nobody is told of a change. KEY may be this node's own.
 * Returns false and changes nothing if FORMER is no member, or if KEY has been another one.
 */
bool roster_succeed(struct roster *roster, const uint8_t former[IDENTITY_KEY_SIZE],
		    const uint8_t key[IDENTITY_KEY_SIZE], uint64_t now_ms);

/* Before roster_restore(): the stored list may still have this node under the key FORMER. */
void roster_set_former(struct roster *roster, const uint8_t former[IDENTITY_KEY_SIZE]);

/* Whether the record is a digest whose sender follows successions. */
bool roster_digest_takes_successions(const uint8_t *bytes, size_t len);
