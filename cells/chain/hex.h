/* Bytes as JSON-RPC writes them, and as the tables keep them: "0x", then two digits each.
 * Pure. */
#pragma once

#include <cell/arena.h>
#include <cell/chain.h>
#include <sodium.h>
#include <string.h>

#define ADDRESS_BYTES 20
#define HASH_BYTES    32

/* NULL without memory. */
static inline const char *hex_encode(const uint8_t *bytes, size_t len,
				     struct cell_arena *arena)
{
	char *text = cell_arena_alloc(arena, CELL_CHAIN_HEX_SIZE(len));

	return text ? cell_chain_hex_format(bytes, len, text) : NULL;
}

/* Write at most LEN bytes. TEXT is checked already, or "". */
static inline void hex_copy(uint8_t *out, size_t len, const char *text)
{
	if (*text)
		(void)sodium_hex2bin(out, len, text + 2, strnlen(text + 2, 2 * len), NULL,
				     NULL, NULL);
}

/* `at` is NULL without memory. */
static inline struct cell_bytes hex_decode(const char *text, struct cell_arena *arena)
{
	const size_t len = *text ? strlen(text) / 2 - 1 : 0;
	uint8_t *bytes = cell_arena_alloc(arena, len + 1);

	if (!bytes)
		return (struct cell_bytes){ 0 };
	hex_copy(bytes, len, text);
	return (struct cell_bytes){ .at = bytes, .len = len };
}
