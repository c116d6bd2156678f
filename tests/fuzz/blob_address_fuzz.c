/* A signed address. */
#include "blob/web/address.h"

#include <cell/cell.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const char *text = cell_arena_strndup(&arena, (const char *)data, size);
	const uint8_t key[32] = { 1 };
	struct address address;

	if (address_parse(&arena, text, &address))
		cell_assert(!address_is_signed(&address,
					       (struct cell_bytes){ .at = key,
								    .len = sizeof key }));
	return 0;
}
