/* Arrays as parameters, in the binary format. Pure. */
#include "pg.h"

#include <cell/arena.h>
#include <endian.h>

/* Dimensions, whether it has NULLs, the items' type, the length, the first index. */
#define HEAD_BYTES 20

static uint8_t *number_put(uint8_t *at, uint32_t number)
{
	const uint32_t big = htobe32(number);

	return mempcpy(at, &big, sizeof big);
}

bool pg_array(struct pg_value *ret, uint32_t oid, const struct pg_value *items, size_t n,
	      struct cell_arena *arena)
{
	size_t len = HEAD_BYTES;
	bool has_null = false;
	uint8_t *bytes, *at;

	for (size_t i = 0; i < n; i++) {
		len += sizeof(uint32_t) + items[i].len;
		has_null |= !items[i].bytes;
	}
	at = bytes = cell_arena_alloc(arena, len);
	if (!bytes)
		return false;
	at = number_put(at, 1);
	at = number_put(at, has_null);
	at = number_put(at, items[0].oid);
	at = number_put(at, (uint32_t)n);
	at = number_put(at, 1);
	for (size_t i = 0; i < n; i++) {
		at = number_put(at, items[i].bytes ? (uint32_t)items[i].len : UINT32_MAX);
		if (items[i].bytes)
			at = mempcpy(at, items[i].bytes, items[i].len);
	}
	*ret = (struct pg_value){ .bytes = bytes, .len = (size_t)(at - bytes), .oid = oid };
	return true;
}
