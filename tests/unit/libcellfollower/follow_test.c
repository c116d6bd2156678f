#include "test.h"

#include <cell/internal/follower.h>

/* Copies on disk hold such hashes. */
TEST(the_hash_of_an_entry_stays)
{
	struct logs_entry entry = { .term = 7,
				    .data = (const uint8_t *)"order",
				    .n_data = 5 };

	ck_assert_uint_eq(follower_hash(&entry), 0x403ef7e3654e574du);
	entry.term++;
	ck_assert_uint_ne(follower_hash(&entry), 0x403ef7e3654e574du);
}
