#include "imports.h"

#include <cell/internal/gen.h>
#include <string.h>

#define WORD "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"

/* Skip blanks and comments. */
static const char *space_skip(const char *at)
{
	for (;;) {
		at += strspn(at, " \t\n\v\f\r");
		if (strncmp(at, "//", 2) == 0) {
			at = strchrnul(at, '\n');
		} else if (strncmp(at, "/*", 2) == 0) {
			const char *end = strstr(at + 2, "*/");

			at = end ? end + 2 : "";
		} else {
			return at;
		}
	}
}

static bool is_quote(char c)
{
	return c == '"' || c == '\'';
}

/* The content of the string at *AT, joined with the strings that follow it. */
static const char *strings_take(const char **at)
{
	const char *text = "";

	while (is_quote(**at)) {
		const char *start = *at + 1, *end = start;

		while (*end && *end != **at && *end != '\n')
			end += *end == '\\' && end[1] ? 2 : 1;
		text = gen_printf("%s%.*s", text, (int)(end - start), start);
		*at = space_skip(*end ? end + 1 : end);
	}
	return text;
}

static bool word_take(const char **at, const char *word)
{
	size_t len = strlen(word);

	if (strspn(*at, WORD) != len || strncmp(*at, word, len) != 0)
		return false;
	*at = space_skip(*at + len);
	return true;
}

const char *import_next(const char **at)
{
	for (*at = space_skip(*at); **at; *at = space_skip(*at)) {
		if (word_take(at, "import")) {
			if (!word_take(at, "public"))
				(void)word_take(at, "weak");
			if (is_quote(**at))
				return strings_take(at);
		} else if (is_quote(**at)) {
			(void)strings_take(at);
		} else {
			size_t len = strspn(*at, WORD);

			*at += len ? len : 1;
		}
	}
	return NULL;
}
