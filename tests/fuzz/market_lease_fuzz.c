/* The input as a lease, as a buyer's object, and as a seller's answer. */
#include "market/storage/lease.h"

#include <cell/cell.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct market_order order = { .units = 1, .input = data, .n_input = size };
	struct cell_bytes bytes = { .at = data, .len = size };
	struct market_rented_object object;
	struct lease lease = { 0 };
	struct cell_arena arena;
	const char *text;

	cell_arena_init(&arena, 0);
	text = cell_arena_strndup(&arena, (const char *)data, size);
	if (lease_parse(text ?: "", &lease, NULL) == 0)
		cell_assert(lease_parse(lease_format(&lease, &arena), &lease, NULL) == 0);
	if (object_read(&order, true, &arena, &object, NULL) == 0)
		cell_assert(object.n_id == OBJECT_ID_BYTES && object.last_s <= LEASE_MAX_S);
	cell_assert(lease_open(&lease, bytes, &arena, &bytes) < 0);
	cell_arena_deinit(&arena);
	return 0;
}
