#include "version.h"

#include "../base/memory.h"

#include <string.h>

#define DIGITS     "0123456789"
#define IDENTIFIER DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-"

static bool is_number(const char *text, size_t len)
{
	return strspn(text, DIGITS) == len;
}

/* Skip one field made of ALPHABET. False if it is empty, or a number with a leading zero. */
static bool skip_field(const char **at, const char *alphabet)
{
	const char *field = *at;
	size_t len = strspn(field, alphabet);

	*at += len;
	return len == 1 || (len > 1 && !(field[0] == '0' && is_number(field, len)));
}

bool version_is_valid(const char *text)
{
	if (strlen(text) > VERSION_MAX)
		return false;
	for (int i = 0; i < 3; i++)
		if ((i && *text++ != '.') || !skip_field(&text, DIGITS))
			return false;
	for (char separator = '-'; *text; separator = '.')
		if (*text++ != separator || !skip_field(&text, IDENTIFIER))
			return false;
	return true;
}

/* Numbers are compared as text, so they cannot overflow. They sort before words. */
static int compare_field(const char *a, size_t a_len, const char *b, size_t b_len)
{
	int by_len = (a_len > b_len) - (a_len < b_len), by_text;

	if (is_number(a, a_len) != is_number(b, b_len))
		return is_number(a, a_len) ? -1 : 1;
	if (is_number(a, a_len) && by_len)
		return by_len;
	by_text = memcmp(a, b, a_len < b_len ? a_len : b_len);
	return by_text ? by_text : by_len;
}

int version_compare(const char *a, const char *b)
{
	for (int i = 0;; i++, a++, b++) {
		const char *ends = i < 3 ? ".-" : ".";
		size_t a_len = strcspn(a, ends), b_len = strcspn(b, ends);
		int order = compare_field(a, a_len, b, b_len);

		if (order)
			return order;
		a += a_len;
		b += b_len;
		/* A release follows its prereleases; a prerelease follows its prefixes. */
		if (!*a || !*b)
			return i == 2 ? !*a - !*b : !*b - !*a;
	}
}

/* The length of the prefix that compatible versions share: "1." or "0.3.". */
static size_t series_len(const char *version)
{
	size_t skipped = version[0] == '0' ? strlen("0.") : 0;

	return skipped + strcspn(version + skipped, ".") + 1;
}

bool version_is_compatible(const char *a, const char *b)
{
	return strncmp(a, b, series_len(a)) == 0;
}

const char *version_series(const char *name, const char *version)
{
	return string_concat(name, " ", string_copy_n(version, series_len(version)), "x");
}

bool version_is_prerelease(const char *version)
{
	return strchr(version, '-');
}
