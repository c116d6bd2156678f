#include "market/offer.h"

#include "test.h"

#define AT(hour) (INT64_C(20000) * 86400 + (hour) * 3600)

TEST(hours_may_pass_midnight_and_exclude_their_end)
{
	ck_assert(!hours_contain("22-06", AT(22) - 1));
	ck_assert(hours_contain("22-06", AT(22)));
	ck_assert(hours_contain("22-06", AT(6) - 1));
	ck_assert(!hours_contain("22-06", AT(6)));
	for (int hour = 0; hour < 24; hour++) {
		ck_assert(hours_contain("", AT(hour)));
		ck_assert(hours_contain("0-24", AT(hour)));
		ck_assert_int_eq(hours_contain("9-17", AT(hour)), hour >= 9 && hour < 17);
		ck_assert_int_eq(hours_contain("23-00", AT(hour)), hour == 23);
	}
}

TEST(wrong_hours_are_refused_and_never_open)
{
	static const char *const wrong[] = {
		"22",   "22-",   "-6",          "6-6",  "24-06",
		"1-25", "001-2", "22:00-06:00", "1-2 ", "nights"
	};

	for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
		ck_assert_int_eq(hours_parse(wrong[i], &(uint32_t){ 0 }, NULL),
				 CELL_INVALID_ARGUMENT);
		ck_assert(!hours_contain(wrong[i], AT(1)));
	}
}

static bool finds(const char *capability, const char *method)
{
	const struct market_want want = { .capability = capability, .method = method };

	return want_matches(&want, "Render/Draw", "render:gpu:fast");
}

TEST(an_offer_needs_each_wanted_part_whole)
{
	ck_assert(finds("", ""));
	ck_assert(finds("fast:gpu", "Render/Draw"));
	ck_assert(!finds("gpu", "Render/Erase"));
	ck_assert(!finds("gpu:cheap", ""));
	ck_assert(!finds("gp", ""));
	ck_assert(!finds("gpus", ""));
}

TEST(a_capability_has_no_empty_part_and_no_space)
{
	static const char *const wrong[] = { ":", "a:", ":a", "a::b", "a b" };

	ck_assert_int_eq(capability_check("gpu-compute:v1.2", NULL), 0);
	for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++)
		ck_assert_int_eq(capability_check(wrong[i], NULL), CELL_INVALID_ARGUMENT);
}
