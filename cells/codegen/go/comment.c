#include "go.h"

#include <string.h>

#define DEPRECATED      "Deprecated: Do not use."
#define BYTE_ORDER_MARK "\xef\xbb\xbf" /* Go refuses it, even in a comment */

/* These count even after a blank: gofmt obeys the first, and staticcheck reports the second.
 */
static bool is_directive(const char *line)
{
	return strncmp(line, "+build", strlen("+build")) == 0 ||
	       (strncmp(line, "go:", strlen("go:")) == 0 && line[strlen("go:")] > ' ');
}

const char *go_comment_text(const char *text)
{
	struct code result = { .indent = "" };

	for (const char *at = code_replace(text, BYTE_ORDER_MARK, ""); *at;) {
		int space = (int)strspn(at, " \t\n");
		const char *line = at + space, *quote = is_directive(line) ? "\"" : "";
		int len = (int)strcspn(line, "\n");

		code_put(&result, "%.*s%s%.*s%s", space, at, quote, len, line, quote);
		at = line + len;
	}
	return code_text(&result);
}

/* Whether gofmt leaves DOC alone. It rewrites lists, headings, links and doubled quotes. */
static bool is_plain(const char *doc)
{
	static const char *const marks[] = { "\n ", "\n#", "]:", "''", "``" };
	const char *text = gen_printf("\n%s", doc);

	for (size_t i = 0; i < sizeof marks / sizeof *marks; i++)
		if (strstr(text, marks[i]))
			return false;
	for (const char *at = text + 1; (at = strstr(at, "\n\n")); at++)
		if (at[-1] != '.' && at[-1] != ':')
			return false;
	return true;
}

static void verbatim_emit(struct code *code, const char *text)
{
	while (*text) {
		int len = (int)strcspn(text, "\n");

		code_line(code, "//%s%.*s", len ? "\t" : "", len, text);
		text += len + (text[len] == '\n');
	}
}

void go_comment_top(struct code *code, const char *summary, const char *doc,
		    bool is_deprecated)
{
	const char *text = go_comment_text(doc);
	const char *whole = code_paragraphs(text, is_deprecated ? DEPRECATED : "");

	code_blank(code, 1);
	if (is_plain(whole)) {
		code_comment(code, "//", code_paragraphs(summary, whole));
		return;
	}
	code_comment(code, "//", summary);
	code_line(code, "//");
	verbatim_emit(code, text);
	if (is_deprecated)
		code_line(code, "//\n// " DEPRECATED);
}

void go_comment_member(struct code *code, const char *doc, bool is_deprecated)
{
	code_blank(code, 1);
	code_comment(code, "//",
		     code_paragraphs(go_comment_text(doc), is_deprecated ? DEPRECATED : ""));
}
