#include <cell/internal/fnv.h>
#include <cell/internal/hash.h>

#include "test.h"

TEST(gives_the_published_values)
{
	ck_assert_uint_eq(fnv32_text(""), 0x811c9dc5);
	ck_assert_uint_eq(fnv32_text("foobar"), 0xbf9cf968);
	ck_assert_uint_eq(fnv64(FNV64_BASIS, "foobar", 6), 0x85944171f73967e8);
	ck_assert_uint_eq(fnv64(fnv64(FNV64_BASIS, "foo", 3), "bar", 3), 0x85944171f73967e8);
}

/* These numbers come from the library of release 463b0707. */
TEST(gives_the_released_values_for_bytes_above_127)
{
	ck_assert_uint_eq(fnv32_text("gr\xc3\xbc\xc3\x9f\xff"), 0x940f8f96);
	ck_assert_uint_eq(hash_text(7, "gr\xc3\xbc\xc3\x9f\xff"), 0x3aaa84269831cc3b);
}
