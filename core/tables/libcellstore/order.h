/* The order of keys, in memory and in the map. */
#pragma once

#include <endian.h>
#include <string.h>

#include <cell/store.h>

static inline uint64_t order_word(const uint8_t *at)
{
	uint64_t word;

	memcpy(&word, at, sizeof word);
	return be64toh(word);
}

/*
 * The order of memcmp(), with the shorter key first: LMDB's default. Most keys have two or
 * three words, and calling memcmp() takes longer than comparing them here.
 */
static inline int bytes_compare(struct cell_store_bytes a, struct cell_store_bytes b)
{
	const uint8_t *p = a.at, *q = b.at;
	size_t len = a.len < b.len ? a.len : b.len;
	uint64_t x = 0, y = 0;

	if (len < sizeof x) {
		for (size_t i = 0; i < len && x == y; i++)
			x = p[i], y = q[i];
	} else {
		for (size_t i = 0; i < len - sizeof x && x == y; i += sizeof x)
			x = order_word(p + i), y = order_word(q + i);
		/* The last word may overlap bytes that are known to be equal. */
		if (x == y)
			x = order_word(p + len - sizeof x),
			y = order_word(q + len - sizeof x);
	}
	if (x != y)
		return x < y ? -1 : 1;
	return (a.len > b.len) - (a.len < b.len);
}
