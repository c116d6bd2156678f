#include "profile.h"

#include <cell/internal/text.h>

/* Also the separators of lines, and the marks that reorder the text behind them. */
static bool is_control(uint32_t code)
{
	return code < ' ' || (code >= 0x7f && code < 0xa0) ||
	       (code >= 0x2028 && code <= 0x202e) || (code >= 0x2066 && code <= 0x2069);
}

/* The printable characters of TEXT, as many as fit into MAX bytes. NULL without memory. */
static char *printable_copy(const char *text, size_t max, struct cell_arena *arena)
{
	const char *end = text + strlen(text);
	char *copy = cell_arena_calloc(arena, max + 1, 1);
	size_t len = 0;

	while (copy && text < end) {
		uint32_t code = 0;
		const size_t n = utf8_read(text, (size_t)(end - text), &code);

		if (len + n > max)
			break;
		if (!is_control(code))
			len += utf8_put(copy + len, code);
		text += n ?: 1;
	}
	return copy;
}

/* It must not be read as a list of addresses, or as a name with an address. */
static bool is_one_address(const char *text)
{
	const char *at = strchr(text, '@');

	return at && at > text && at[1] && !strchr(at + 1, '@') && !strpbrk(text, " ,;<>");
}

bool profile_clean(struct profile *profile, struct cell_arena *arena)
{
	const char *given = profile->email ?: "";
	const char *name = printable_copy(profile->name ?: "", PROFILE_NAME_MAX, arena);
	const char *email = printable_copy(given, PROFILE_EMAIL_MAX, arena);

	if (!name || !email)
		return false;
	/* A changed address would not be the verified one. */
	if (strcmp(email, given) != 0 || !is_one_address(email))
		email = "";
	*profile = (struct profile){ .name = name, .email = email };
	return true;
}
