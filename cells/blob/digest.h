/* The SHA-256 of a content. nettle uses the processor's instructions for it. Pure. */
#pragma once

#include "layout.h"

#include <nettle/sha2.h>
#include <nettle/version.h>
#include <sodium.h>

static inline void digest_finish(struct sha256_ctx *state, char text[SHA256_LEN + 1])
{
	uint8_t bytes[SHA256_DIGEST_SIZE];

#if NETTLE_VERSION_MAJOR >= 4
	sha256_digest(state, bytes);
#else
	sha256_digest(state, sizeof bytes, bytes);
#endif
	(void)sodium_bin2hex(text, SHA256_LEN + 1, bytes, sizeof bytes);
}
