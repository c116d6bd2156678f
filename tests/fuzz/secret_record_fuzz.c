/* A copy from another node, a value from a pipe, and a file on the disk. */
#include "secret/record.h"
#include "secret/seal.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct cell_bytes bytes = { .at = data, .len = size };
	static const struct keys keys;
	struct secret_record record;
	struct cell_arena arena;

	cell_arena_init(&arena, 0);
	cell_assert(size - value_trimmed_len(data, size) <= 2);
	cell_assert(!seal_decrypt(&keys, "a", bytes, &arena).at);
	if (message_decode(&arena, &secret_record_type, bytes, &record, NULL) == 0 &&
	    record_check(&record, NULL) == 0)
		cell_assert(!strpbrk(record.name, "./") &&
			    (record.source == SECRET_SOURCE_FILE ||
			     !strpbrk(record.place, "?%\n")));
	cell_arena_deinit(&arena);
	return 0;
}
