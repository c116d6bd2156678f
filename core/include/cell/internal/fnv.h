/*
 * FNV-1a (RFC 9923): a short, fast hash that resists no attacker. Pure.
 *
 * Its values are stored and sent, so they never change. HASH is the basis, or the result for
 * the bytes before these. For a new table in memory, use hash_bytes() of hash.h.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>
#include <string.h>

#define FNV32_BASIS UINT32_C(0x811c9dc5)
#define FNV64_BASIS UINT64_C(0xcbf29ce484222325)

static inline uint32_t fnv32(uint32_t hash, const void *bytes, size_t len)
{
	for (size_t i = 0; i < len; i++)
		hash = (hash ^ ((const uint8_t *)bytes)[i]) * UINT32_C(0x01000193);
	return hash;
}

static inline uint64_t fnv64(uint64_t hash, const void *bytes, size_t len)
{
	for (size_t i = 0; i < len; i++)
		hash = (hash ^ ((const uint8_t *)bytes)[i]) * UINT64_C(0x100000001b3);
	return hash;
}

static inline uint32_t fnv32_text(const char *text)
{
	return fnv32(FNV32_BASIS, text, strlen(text));
}
