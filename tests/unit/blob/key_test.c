/* The rules for names and types. */
#include "blob/client/rows.h"

#include "test.h"

static struct cell_error why;

static bool is_name(const char *name)
{
	return cell_blob_key_check(&(struct blob_key){ .bucket = "b", .name = name }, &why) ==
	       0;
}

TEST(takes_names_that_stay_in_their_folder)
{
	static const char *const names[] = {
		"a", "a/b.c", ".git", "a..b", "...", "Zoë ?#%2e"
	};

	for (size_t i = 0; i < sizeof names / sizeof *names; i++)
		ck_assert_msg(is_name(names[i]), "%s", names[i]);
}

TEST(refuses_other_names)
{
	static const char *const names[] = { NULL,   "",       ".",     "..",   "../a",
					     "a/..", "a/../b", "a/./b", "/a",   "a/",
					     "a//b", "..\\a",  "a\nb",  "\x7f", "\xc0\xae" };

	for (size_t i = 0; i < sizeof names / sizeof *names; i++)
		ck_assert_msg(!is_name(names[i]), "%zu", i);
}

TEST(limits_the_length_of_a_name)
{
	char name[OBJECT_NAME_MAX + 2] = "";

	memset(name, 'a', OBJECT_NAME_MAX + 1);
	ck_assert(!is_name(name));
	ck_assert(is_name(name + 1));
}

TEST(takes_exactly_one_media_type)
{
	static const char *const bad[] = { "",
					   "text",
					   "text/",
					   "/html",
					   "a/b c",
					   "a/b;\r\nX: y",
					   "image/png,text/html",
					   "image/png;a=b,text/html" };

	ck_assert_int_eq(cell_blob_type_check("image/svg+xml", &why), 0);
	ck_assert_int_eq(cell_blob_type_check("video/webm; codecs=\"vp8,opus\"", &why), 0);
	for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
		ck_assert_msg(cell_blob_type_check(bad[i], &why) < 0, "%s", bad[i]);
}
