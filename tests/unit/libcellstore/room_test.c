/* The room that a store keeps for deletes. */
#include "stored.h"
#include "test.h"

#include <sys/stat.h>

/* Only blocks of its own file are safe from other programs. Run 0 has no journal. */
TEST(a_store_holds_its_reserve_as_it_grows, .times = 2)
{
	struct stored stored;
	struct stat file;

	stored_init(&stored);
	stored.journal_bytes = _i ? 65536 : 0;
	stored_open(&stored, 0);
	for (int i = 0; i < 4; i++) {
		ck_assert_int_eq(stat(stored_path(&stored, "data.mdb"), &file), 0);
		ck_assert_int_ge(file.st_blocks * 512, file.st_size + (1 << 20));
		ck_assert_int_eq(stored_fill(&stored, (char)('a' + i), 2000, 1000), 0);
	}
	stored_deinit(&stored);
}
