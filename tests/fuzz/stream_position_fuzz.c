/* The id from which a page resumes. */
/* NOLINTNEXTLINE(bugprone-suspicious-include): tests do not link that library. */
#include "stream/client/position.c"

#include <cell/cell.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const char *text = cell_arena_strndup(&arena, (const char *)data, size);
	struct stream_position first, second;
	char *id;

	if (cell_position_read(text, &arena, &first) < 0)
		return 0;
	id = cell_arena_alloc(&arena, POSITION_ID_SIZE(first.n_offsets));
	cell_assert(cell_position_read(cell_position_write(&first, id), &arena, &second) ==
		    0);
	cell_assert(first.log == second.log && first.time_ms == second.time_ms);
	cell_assert(first.n_offsets == second.n_offsets);
	cell_assert(memcmp(first.offsets, second.offsets,
			   first.n_offsets * sizeof(uint64_t)) == 0);
	return 0;
}
