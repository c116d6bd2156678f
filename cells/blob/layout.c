#include "layout.h"

#include <string.h>
#include <sys/param.h>
#include <xxhash.h>
/* The same sums, with the widest vectors that the processor has. */
#if defined(__x86_64__) && __has_include(<xxh_x86dispatch.h>)
#include <xxh_x86dispatch.h>
#endif

static const uint8_t format[8] = { 'c', 'e', 'l', 'l', 'b', 'l', 'b', '1' };

bool id_is_valid(const char *id)
{
	return strspn(id, "0123456789abcdef") == ID_LEN && !id[ID_LEN];
}

uint64_t layout_n_blocks(uint64_t size_bytes)
{
	return size_bytes / BLOCK_BYTES + (size_bytes % BLOCK_BYTES != 0);
}

size_t layout_block_len(uint64_t size_bytes, uint64_t number)
{
	if (number >= layout_n_blocks(size_bytes))
		return 0;
	return MIN(size_bytes - number * BLOCK_BYTES, BLOCK_BYTES);
}

uint64_t layout_file_bytes(uint64_t size_bytes)
{
	return size_bytes + layout_n_blocks(size_bytes) * CHECKSUM_BYTES + FOOTER_BYTES;
}

uint64_t layout_checksum(const char *id, uint64_t number, struct cell_bytes block)
{
	return XXH3_64bits_withSeed(block.at, block.len, XXH3_64bits(id, ID_LEN) + number);
}

void footer_encode(uint8_t footer[FOOTER_BYTES], uint64_t size_bytes)
{
	cell_store_u64(footer, size_bytes);
	memcpy(footer + 8, format, sizeof format);
}

bool footer_decode(const uint8_t footer[FOOTER_BYTES], uint64_t file_bytes,
		   uint64_t *ret_size_bytes)
{
	const uint64_t size_bytes = cell_load_u64(footer);

	if (memcmp(footer + 8, format, sizeof format) != 0 || size_bytes > file_bytes ||
	    layout_file_bytes(size_bytes) != file_bytes)
		return false;
	*ret_size_bytes = size_bytes;
	return true;
}
