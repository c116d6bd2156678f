#include <cell/internal/gitignore.h>

#include "test.h"

static const struct {
	const char *text, *path;
	bool is_folder, is_ignored;
} cases[] = {
	{ "", "a.c", false, false },
	{ "*.log", "a.log", false, true },
	{ "*.log\n", "deep/down/a.log", false, true },
	{ "*.log\n", "a.log.c", false, false },
	{ "#a\n\n", "#a", false, false },
	{ "\\#a\n", "#a", false, true },
	{ "out  \n", "out", false, true },
	{ "out\\ \n", "out ", false, true },
	{ "/api/\n", "api", true, true },
	{ "/api/\n", "api", false, false },
	{ "/api/\n", "src/api", true, false },
	{ "gen/\n", "src/gen", true, true },
	{ "src/api.rs\n", "src/api.rs", false, true },
	{ "src/api.rs\n", "more/src/api.rs", false, false },
	{ "src/*\n", "src", true, false },
	{ "src/*.c\n", "src/deep/a.c", false, false },
	{ "**/gen/a.c\n", "gen/a.c", false, true },
	{ "src/**/a.c\n", "src/deep/down/a.c", false, true },
	{ "src/**\n", "src/deep/a.c", false, true },
	{ "src/**\n", "src", true, false },
	{ "*.c\n!main.c\n", "main.c", false, false },
	{ "!main.c\n*.c\n", "main.c", false, true },
};

TEST(ignores_what_git_does, .times = sizeof cases / sizeof *cases)
{
	bool is_ignored = false;

	gitignore_apply(cases[_i].text, cases[_i].path, cases[_i].is_folder, &is_ignored);
	ck_assert_int_eq(is_ignored, cases[_i].is_ignored);
}

TEST(keeps_the_verdict_of_an_outer_file_unless_a_line_matches)
{
	bool is_ignored = true;

	gitignore_apply("*.h\n", "a.c", false, &is_ignored);
	ck_assert(is_ignored);
	gitignore_apply("!a.c\n", "a.c", false, &is_ignored);
	ck_assert(!is_ignored);
}
