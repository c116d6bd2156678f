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

			at = end ? end + 2 : at + strlen(at);
		} else {
			return at;
		}
	}
}

static bool is_quote(char c)
{
	return c == '"' || c == '\'';
}

/* The closing quote of the string at AT, or else the end of the line. */
static const char *string_end(const char *at)
{
	const char *end = at + 1;

	while (*end && *end != *at && *end != '\n')
		end += *end == '\\' && end[1] ? 2 : 1;
	return end;
}

const char *token_next(const char **at)
{
	const char *start = space_skip(*at);
	const char *last = is_quote(*start) ? string_end(start) : start;
	size_t len = strspn(start, WORD);

	*at = len ? start + len : last + (*last != '\0');
	return start;
}

const char *strings_take(const char **at)
{
	const char *text = "";

	while (is_quote(**at)) {
		const char *start = *at + 1, *end = string_end(*at);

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
			if (!word_take(at, "public") && !word_take(at, "option"))
				(void)word_take(at, "weak");
			if (is_quote(**at))
				return strings_take(at);
		} else {
			(void)token_next(at);
		}
	}
	return NULL;
}
