#include "registry/package/edit.h"

#include "test.h"

static struct cell_error err;

static struct package parse(const char *text)
{
	struct package package;

	ck_assert_ok(package_parse(text, strlen(text), "p", &package, &err), &err);
	return package;
}

TEST(reads_a_file_from_windows)
{
	const struct package package = parse(
		"\xef\xbb\xbf[package]\r\nname = web\r\nkeywords = a, b\r\n  c ; more\r\n"
		"[dependencies]\r\njson = 1.2.0 from company");

	ck_assert_str_eq(package.name, "web");
	ck_assert_str_eq(strings_join(&package.keywords, "|"), "a|b|c");
	ck_assert_str_eq(package_dependency(&package, "json")->version, "1.2.0");
	ck_assert_str_eq(package_dependency(&package, "json")->index, "company");
}

TEST(says_what_is_wrong_and_where)
{
	static const char *const cases[][2] = {
		{ "[package]\nlicence = x", "p:2:1: unknown key 'licence'; did you" },
		{ "[dependency]", "p:1:2: unknown section" },
		{ "[build]\nname = x", "p:2:1: 'name' belongs to section [package]" },
		{ "[package]\nname = a\nname = b", "p:3:1: 'name' is on line 2" },
		{ "[package]\nname = --upload-pack=x",
		  "p:2:8: name: '--upload-pack=x' is not a name" },
		{ "[dependencies]\na = ^1.2", "p:2:5: a: '^1.2' is not a version" },
		{ "[dependencies]\na = 1.0.0 of b", "p:2:5: expected" },
		{ "[dependencies]\na = 1.0.0\na = 2.0.0", "p:3:1: 'a' is on line 2" },
		{ "[dependencies]\na = 1.0.0\n b = 2.0.0", "p:3:2: 'a' takes one value" },
		{ "[dependencies]\na = 1.0.0\n[package]\nname = a",
		  "p:2:1: 'a' depends on itself" },
		{ "[provides]\ncells = ../a.cell",
		  "p:2:9: cells: '../a.cell' is not a path" },
		{ "[provides]\ncells = a.cell b/a.cell", "two cells have the name 'a'" },
	};

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		ck_assert_int_eq(package_parse(cases[i][0], strlen(cases[i][0]), "p",
					       &(struct package){ 0 }, &err),
				 CELL_INVALID_ARGUMENT);
		ck_assert_has(err.text, cases[i][1]);
	}
}

TEST(an_edit_keeps_the_rest_of_the_file)
{
	static const char *const cases[][2] = {
		{ "", "[dependencies]\nb = 2.0.0\n" },
		{ "# mine", "# mine\n\n[dependencies]\nb = 2.0.0\n" },
		{ "[dependencies]\na = 1.0.0\n\n[build]",
		  "[dependencies]\na = 1.0.0\nb = 2.0.0\n\n[build]" },
		{ "[dependencies]\nb   = 1.0.0 from x  ; why\n",
		  "[dependencies]\nb   = 2.0.0  ; why\n" },
	};
	const struct dependency b = { .name = "b", .version = "2.0.0" };

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		struct package package = parse(cases[i][0]);

		ck_assert_int_eq(package_set_dependency(&package, &b, &err), 0);
		ck_assert_str_eq(package.text, cases[i][1]);
	}
}
