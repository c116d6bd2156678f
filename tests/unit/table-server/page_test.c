/* The examples of db-macros(7) compile as they stand there. */
#include "fixture.h"

#include "macro/builtin.h"
#include "scratch.h"
#include "test.h"

#define MARK ".\\\" compiles\n"
/* cellc includes the headers that a macro asks for. These expansions have no cellc. */
#define ASKED_HEADERS "#include <cell/entries.h>\n"

static struct builtin builtin_self;

static char *page(void)
{
	return file_get(path_in(getenv("CELL_TOP") ?: ".", "man/db-macros.7"), NULL);
}

/* The example that begins at AT, without what mdoc escapes; a program with a main. */
static char *example(const char *at)
{
	const char *end = strstr(at, "\n.Ed");
	char *text, *to;

	ck_assert_ptr_nonnull(end);
	text = malloc(sizeof ASKED_HEADERS + (size_t)(end - at) + 64);
	ck_assert_ptr_nonnull(text);
	to = stpcpy(text, ASKED_HEADERS);
	for (; at < end; at++)
		if (strncmp(at, "\\e", 2) == 0) {
			*to++ = '\\';
			at++;
		} else if (strncmp(at, "\\&", 2) == 0) {
			at++;
		} else {
			*to++ = *at;
		}
	(void)strcpy(to, "\nint main(void)\n{\n\treturn 0;\n}\n");
	return text;
}

TEST_DEFAULTS(.before_all = expansion_prepare, .before = fixture_setup,
	      .after = fixture_teardown, .timeout_s = 120);

TEST(every_example_compiles)
{
	static char output[1 << 14];
	const struct expansion_provider providers[] = { { &cell_builtin, &builtin_self },
							{ &fixture.db, &fixture },
							{ NULL, NULL } };
	const struct expansion_project project = { .program = "page", .kept_ns = "" };
	const char *at = page();
	size_t n = 0;

	for (; (at = strstr(at, MARK)); n++) {
		char *source = example(at += strlen(MARK));
		int status;

		expansion_free(&fixture.result);
		expansion_make_by(&fixture.result, providers, &project, source);
		ck_assert_str_eq(fixture.result.diagnostics, "");
		status = expansion_run("gcc", fixture.result.text, output, sizeof output);
		ck_assert_msg(status == 0, "%d: %.3000s\n%s", status, output, source);
		free(source);
	}
	ck_assert_uint_ge(n, 5);
}

TEST_PREPARE
{
	(void)setenv("CELL_RUNDIR", "/nonexistent", 1);
}
