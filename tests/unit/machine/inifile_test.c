#include <cell/internal/inifile.h>

#include <stdio.h>
#include <string.h>

#include "test.h"

static struct inifile file;
static struct cell_error err;
static char seen[1024];

static int on_section(void *, const char *name, size_t)
{
	(void)snprintf(seen + strlen(seen), sizeof seen - strlen(seen), "[%s]", name);
	return 0;
}

static int on_value(void *, const char *key, size_t, char *value)
{
	(void)snprintf(seen + strlen(seen), sizeof seen - strlen(seen), "%s=<%s>",
		       key ? key : "", value);
	return 0;
}

static bool is_text(void *, const char *key)
{
	return strcmp(key, "text") == 0;
}

static int parse_bytes(bool has_sections, const char *bytes, size_t len)
{
	file = (struct inifile){ .path = "f",
				 .err = &err,
				 .on_section = has_sections ? on_section : NULL,
				 .on_value = on_value,
				 .is_text = is_text,
				 .quotes = has_sections ? NULL : "'",
				 .allows_empty = true,
				 .allows_rest = true };
	*seen = '\0';
	return inifile_parse(&file, bytes, len);
}

/* What the reader hands on, and how its warning starts. */
static const struct {
	bool has_sections;
	const char *text, *seen, *warning;
} accepted[] = {
	{ true, "[s] # c\nnames = a b  # c\n  d ; e\n", "[s]names=<a b>=<d>", "" },
	{ true, "[s]\nnames = # none\nmore = a#b \"c #d\" # e",
	  "[s]names=<>more=<a#b \"c #d\">", "" },
	{ true, "[s]\ntext = prog  # --debug ; c", "[s]text=<prog  # --debug>",
	  "f:2:14: this '#'" },
	{ true, "[s]\ntext = prog\n  -x # y", "[s]text=<prog>=<-x # y>", "f:3:6: this '#'" },
	{ true, "[s]\ntext = prog \"# x\" C#", "[s]text=<prog \"# x\" C#>", "" },
	{ true, "[s] name = x", "[s]", "f:1:5: text after" },
	{ true, "; M\xfcller\n[s]\r  a: 1\r\nb = \xe4", "[s]a=<1>b=<\xe4>", "" },
	{ false, "a = 1 # c\n  b = 2 ; c\n; c\n", "a=<1>b=<2>", "" },
	{ false, "text = se ;cret", "text=<se ;cret>", "f:1:11: this ';'" },
	{ false, "text = 'se #cret' # it's ours", "text=<se #cret>", "" },
	{ false, "text = 'a' # 'b'", "text=<a' # 'b>", "f:1:12: this '#'" },
	{ false, "text = \"a\"\nb = ''", "text=<\"a\">b=<>", "" },
};

TEST(cuts_comments_and_warns_of_those_that_stay, .times = sizeof accepted / sizeof *accepted)
{
	const char *text = accepted[_i].text, *warning = accepted[_i].warning;

	ck_assert_ok(parse_bytes(accepted[_i].has_sections, text, strlen(text)), &err);
	ck_assert_str_eq(seen, accepted[_i].seen);
	ck_assert_msg(*warning ? !strncmp(file.warning.text, warning, strlen(warning))
			       : !*file.warning.text,
		      "warning: %s", file.warning.text);
}

TEST(names_every_doubtful_line)
{
	static const char text[] = "text = a #\n\ntext = b #\ntext = c #\n";

	ck_assert_int_eq(parse_bytes(false, text, sizeof text - 1), 0);
	ck_assert_ptr_nonnull(strstr(file.warning.text, "; see also line 3, 4"));
}

TEST(reads_utf16)
{
	static const char text[] = "\xff\xfe"
				   "a\0=\0\xe4\0\r\0\n\0";

	ck_assert_int_eq(parse_bytes(false, text, sizeof text - 1), 0);
	ck_assert_str_eq(seen, "a=<\xc3\xa4>");
}

static const char *const refused[][2] = {
	{ "a = 1\npassword s3cret",
	  "f:2:1: expected 'key = value', but the line has no '='" },
	{ "password s3cret==", "f:1:1: expected 'key = value'" },
	{ "a # b = s3cret", "f:1:1: expected 'key = value', but the line has no '='" },
	{ " = s3cret", "f:1:2: no key before the '='" },
	{ "a = 's3cret", "f:1:5: the quote is never closed" },
	{ "a = '", "f:1:5: the quote is never closed" },
	{ "a = s3cret\033", "f:1:11: byte 0x1b is not text" },
};

TEST(names_the_place_of_a_mistake_and_no_value, .times = sizeof refused / sizeof *refused)
{
	ck_assert_int_eq(parse_bytes(false, refused[_i][0], strlen(refused[_i][0])),
			 CELL_INVALID_ARGUMENT);
	ck_assert_str_eq(err.text, refused[_i][1]);
}
