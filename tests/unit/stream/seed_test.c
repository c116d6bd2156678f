/* The first entry of a log that begins with a copy. */
#include "topics.cell.h"
#include "test.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/path.h>
#include <stdlib.h>

TEST(reads_which_copy_a_seed_names)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const char *path = cell_arena_printf(&arena, "%s/tests/formats/stream-seed-1",
					     getenv("CELL_TOP") ?: ".");
	struct cell_bytes bytes;
	struct topics_entry entry;
	char *file;

	ck_assert_int_eq(path_read(path, 4096, &arena, &file, &bytes.len, NULL), 0);
	bytes.at = (const uint8_t *)file;
	ck_assert_int_eq(message_decode(&arena, &topics_entry_type, bytes, &entry, NULL), 0);
	ck_assert_str_eq(entry.seed, "one");
	ck_assert_uint_eq(entry.seed_incarnation, 0x0123456789abcdef);
	ck_assert_uint_eq(entry.seed_index, 12);
}
