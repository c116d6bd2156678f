#include <cell/internal/bucket.h>

#include "test.h"

static unsigned drain(uint64_t *full_ns, uint64_t now_ns)
{
	unsigned n = 0;

	while (bucket_take(full_ns, 10, 50, now_ns))
		n++;
	return n;
}

TEST(allows_a_burst_and_then_the_rate)
{
	uint64_t full_ns = 0;

	ck_assert_uint_eq(drain(&full_ns, 1000), 5);
	ck_assert_uint_eq(bucket_debt_ns(full_ns, 1000), 50);
	ck_assert_uint_eq(drain(&full_ns, 1009), 0);
	ck_assert_uint_eq(drain(&full_ns, 1020), 2);
	ck_assert_uint_eq(drain(&full_ns, 9000), 5);
}
