/* Ids of requests. */
#pragma once

#include <cell/internal/clock.h>
#include <sodium.h>

#define UUID_BYTES 16

/* A UUID of version 7 (RFC 9562): 48 bits of time, then random bits. */
static inline void uuid_make(uint8_t id[static UUID_BYTES])
{
	uint64_t now_ms = clock_ms(CLOCK_REALTIME);

	randombytes_buf(id, UUID_BYTES);
	for (unsigned i = 0; i < 6; i++)
		id[i] = (uint8_t)(now_ms >> (40 - 8 * i));
	id[6] = 0x70 | (id[6] & 0x0f);
	id[8] = 0x80 | (id[8] & 0x3f);
}
