/* The code that a template becomes, and the templates that are refused. */
#include "mail/macros.h"

#include "expansion.h"
#include "scratch.h"
#include "test.h"

TEST_DEFAULTS(.before = scratch_enter, .after = scratch_teardown);

#define HEAD "Subject: Hi\n\n"

static const char source[] =
	"struct town { char zip[5]; };\n"
	"struct [[mail::template(\"a.txt\")]] note { const char *name; bool is_new; double sum;\n"
	"struct town home; const struct town *work; size_t n_tags; const char *const *tags;\n"
	"uint8_t key[4]; };";

static const struct {
	const char *text, *gives, *refuses;
} cases[] = {
	{ "\xef\xbb\xbfSubject: Hi\r\n\r\na\r\n", .gives = "1, \"a\\n\")" },
	{ "Subject: {{ sum }}", .gives = "0, \"%.15g\", cell_values->sum)" },
	{ HEAD "\\{{name}}", .gives = "\"{{name}}\"" },
	{ HEAD "{{home.zip}}", .gives = "sizeof cell_values->home.zip)" },
	{ HEAD "{{#work}}{{name}}{{zip}}{{/work}}", .gives = "cell_values->work->zip" },
	{ HEAD "{{#tags}}{{.}}{{/tags}}", .gives = "cell_values->tags[cell_0]" },
	{ "", .refuses = "a.txt:1: the first line must be the subject" },
	{ "Subject: {{nmae}}", .refuses = "a.txt:1: struct note has no member 'nmae'" },
	{ "Subject: Hi\nFrom: me\n", .refuses = "a.txt:2: an empty line" },
	{ HEAD "\nGr\xfc\xdf", .refuses = "a.txt:4: this is not UTF-8" },
	{ HEAD "{name}", .refuses = "a.txt:3: a placeholder has two braces" },
	{ HEAD "{{name}", .refuses = "a.txt:3: write a placeholder as" },
	{ HEAD "{{is_new}}", .refuses = "needs a section" },
	{ HEAD "{{key}}", .refuses = "neither a text" },
	{ HEAD "{{work.zip}}", .refuses = "may be absent" },
	{ HEAD "{{^work}}{{zip}}{{/work}}", .refuses = "no member 'zip'" },
	{ HEAD "{{#tags}}\n\n", .refuses = "a.txt:3: this section lacks its {{/tags}}" },
	{ HEAD "{{#tags}}\n{{/name}}", .refuses = "a.txt:4: the section of line 3" },
	{ HEAD "{{/tags}}", .refuses = "closes no section" },
};

TEST(compiles_a_template_or_names_its_line)
{
	const struct cell_macro_provider *provider = expansion_kit(&mail_kit);

	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		const struct expansion_case one = { source, .gives = cases[i].gives,
						    .refuses = cases[i].refuses };

		file_put("a.txt", cases[i].text);
		expansion_check(provider, NULL, "", &one, 1);
	}
}
