#include "test.h"

#include "auth/users/brake.h"

#include <stdbool.h>
#include <stdio.h>

#define SECOND UINT64_C(1000000000)

static struct brake brake;
static uint64_t now_ns = 1000 * SECOND;

static unsigned wait_s(const char *name, const char *address)
{
	const struct attempt attempt = brake_find(&brake, name, address);

	return attempt_wait_s(&attempt, now_ns);
}

/* False if the brake refuses the guess. */
static bool guess(const char *name, const char *address)
{
	const struct attempt attempt = brake_find(&brake, name, address);

	if (attempt_wait_s(&attempt, now_ns))
		return false;
	attempt_fail(&attempt, now_ns);
	return true;
}

/* How many of 1,000 guesses pass. Each has its number in place of a %u. */
static unsigned flood(const char *names, const char *addresses)
{
	unsigned n = 0;

	for (unsigned i = 0; i < 1000; i++) {
		char number[16], texts[2][64];

		(void)snprintf(number, sizeof number, "%u", i);
		for (int k = 0; k < 2; k++) {
			const char *form = (k ? addresses : names) ?: "",
				   *at = strstr(form, "%u");

			(void)snprintf(texts[k], sizeof texts[k], "%.*s%s%s",
				       at ? (int)(at - form) : 63, form, at ? number : "",
				       at ? at + 2 : "");
		}
		n += guess(texts[0], addresses ? texts[1] : NULL);
	}
	return n;
}

TEST(gives_five_guesses_and_then_one_in_30_seconds)
{
	ck_assert_uint_eq(flood("ada", "192.0.2.1"), 5);
	ck_assert_uint_eq(wait_s("ada", "192.0.2.1"), 30);
	now_ns += 30 * SECOND - 1;
	ck_assert_uint_eq(wait_s("ada", "192.0.2.1"), 1);
	now_ns++;
	ck_assert_uint_eq(flood("ada", "192.0.2.1"), 1);
}

TEST(one_address_never_locks_out_another)
{
	for (int i = 0; i < 3600; i++, now_ns += SECOND) {
		(void)guess("ada", "192.0.2.1");
		ck_assert_uint_eq(wait_s("ada", "192.0.2.2"), 0);
	}
}

TEST(slows_one_address_that_tries_many_names)
{
	ck_assert_uint_eq(flood("user%u", "192.0.2.1"), 100);
}

TEST(slows_many_addresses_that_try_one_name)
{
	ck_assert_uint_eq(flood("ada", "2001:db8:%u::1"), 50);
}

TEST(counts_an_ipv6_network_as_one_address)
{
	ck_assert_uint_eq(flood("ada", "2001:db8::%u"), 5);
	ck_assert_uint_eq(flood("bob", "::ffff:0:%u"), 50);
}

TEST(without_an_address_counts_only_the_name)
{
	ck_assert_uint_eq(flood("shop:ada", NULL), 10);
	ck_assert_uint_gt(flood("shop:%u", NULL), 990);
}

TEST(a_success_does_not_clear_the_address)
{
	const struct attempt own = brake_find(&brake, "eve", "192.0.2.1");

	ck_assert_uint_eq(flood("eve", "192.0.2.1"), 5);
	attempt_succeed(&own);
	ck_assert_uint_eq(wait_s("eve", "192.0.2.1"), 0);
	ck_assert_uint_eq(flood("user%u", "192.0.2.1"), 95);
}
