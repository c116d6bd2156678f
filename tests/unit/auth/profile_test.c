/* The limits of a user's name and address. */
#include "auth/profile.h"

#include "test.h"

static struct cell_arena arena;

static void teardown(void)
{
	cell_arena_deinit(&arena);
}

TEST_DEFAULTS(.after = teardown);

static struct profile cleaned(const char *name, const char *email)
{
	struct profile profile = { .name = name, .email = email };

	ck_assert(profile_clean(&profile, &arena));
	return profile;
}

TEST(a_name_keeps_only_printable_characters)
{
	ck_assert_str_eq(cleaned("Zoë\r\n\xff <李>\u2028", NULL).name, "Zoë <李>");
	ck_assert_str_eq(cleaned(NULL, NULL).name, "");
}

TEST(a_long_name_is_cut_between_characters)
{
	const char *name = cell_arena_printf(&arena, "%0127dë", 0);

	ck_assert_uint_eq(strlen(cleaned(name, NULL).name), 127);
}

TEST(an_address_is_whole_or_absent)
{
	const char *const unfit[] = { "a@b.test\n",
				      "a@b.test,c",
				      "a@b@c",
				      "@b",
				      "a@",
				      "A <a@b>",
				      cell_arena_printf(&arena, "a@%0253d", 0) };

	for (size_t i = 0; i < sizeof unfit / sizeof *unfit; i++)
		ck_assert_str_eq(cleaned(NULL, unfit[i]).email, "");
	ck_assert_str_eq(cleaned(NULL, "Zoë+o'x@b.test").email, "Zoë+o'x@b.test");
}
