/* The file `cursors`. */
#include "security_keys.cell.h"
#include "test.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/path.h>
#include <stdlib.h>

TEST(reads_who_has_voted)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const char *path = cell_arena_printf(&arena, "%s/tests/formats/security-cursors-1",
					     getenv("CELL_TOP") ?: ".");
	struct cell_bytes bytes;
	struct keys_cursors saved;
	char *file;

	ck_assert_int_eq(path_read(path, 4096, &arena, &file, &bytes.len, NULL), 0);
	bytes.at = (const uint8_t *)file;
	ck_assert_int_eq(message_decode(&arena, &keys_cursors_type, bytes, &saved, NULL), 0);
	ck_assert(saved.has_joined);
	ck_assert_uint_eq(saved.n_peers, 2);
	ck_assert_str_eq(saved.peers[0].node, "two");
	ck_assert(saved.peers[0].has_voted);
	ck_assert(!saved.peers[1].has_voted);
}
