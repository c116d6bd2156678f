/* The input as the data of a revert, as a number, as an address and as a key. */
#include "../unit/chain/abi_sample.h"
#include "chain/eth/key.h"

#include <cell/cell.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void text_check(const char *text, uint8_t decimals)
{
	char again[CELL_UINT256_TEXT_SIZE];
	struct cell_chain_address address;
	struct cell_int256 first, second;

	if (cell_chain_address_parse(text, &address, NULL) == 0)
		cell_assert(strcasecmp(text, cell_chain_address_format(address, again)) == 0);
	if (cell_int256_parse(text, decimals, &first, NULL) < 0)
		return;
	(void)cell_int256_format(first, decimals, again);
	cell_assert(cell_int256_parse(again, decimals, &second, NULL) == 0);
	cell_assert(memcmp(&first, &second, sizeof first) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct cell_arena arena = { 0 };
	const char *text = cell_arena_strndup(&arena, (const char *)data, size);
	char reason[CELL_ERROR_TEXT_MAX];
	struct eth_key key;

	(void)cell_abi_revert_text(sample_errors, (struct cell_bytes){ size, data }, reason);
	cell_assert(*reason && !strchr(reason, '\n'));
	text_check(text, 0);
	text_check(text, (uint8_t)size);
	if (eth_key_parse((const char *)data, size, &key, NULL) == 0)
		cell_assert(size >= 64);
	cell_arena_deinit(&arena);
	return 0;
}
