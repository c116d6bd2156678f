#include "registry/package/version.h"

#include "test.h"

TEST(orders_versions_as_semver_does)
{
	static const char *const rising[] = { "0.9.0",
					      "0.10.0",
					      "1.0.0-2",
					      "1.0.0-1-a",
					      "1.0.0-alpha",
					      "1.0.0-alpha.1",
					      "1.0.0-alpha.beta",
					      "1.0.0-alphabet",
					      "1.0.0-beta.2",
					      "1.0.0-beta.11",
					      "1.0.0",
					      "1.0.1-0",
					      "1.0.1",
					      "18446744073709551616.0.0",
					      NULL };

	for (int i = 0; rising[i]; i++) {
		ck_assert_msg(version_is_valid(rising[i]), "%s", rising[i]);
		for (int k = 0; rising[k]; k++) {
			int order = version_compare(rising[i], rising[k]);

			ck_assert_msg((order < 0) == (i < k) && (order > 0) == (i > k),
				      "%s, %s", rising[i], rising[k]);
		}
	}
}

TEST(refuses_other_spellings)
{
	static const char *const wrong[] = { "",         "1",          "1.2",     "1.2.",
					     "1.2.3.4",  "v1.2.3",     "01.2.3",  "1.2.3-",
					     "1.2.3-01", "1.2.3-a..b", "1.2.3+x", "1.2.3-a/b",
					     "-1.2.3",   NULL };

	for (int i = 0; wrong[i]; i++)
		ck_assert_msg(!version_is_valid(wrong[i]), "%s", wrong[i]);
}

TEST(the_minor_number_breaks_compatibility_below_1)
{
	ck_assert(version_is_compatible("1.2.0", "1.30.1"));
	ck_assert(version_is_compatible("0.2.0", "0.2.9"));
	ck_assert(!version_is_compatible("0.2.0", "0.20.0"));
	ck_assert(!version_is_compatible("1.0.0", "10.0.0"));
}
