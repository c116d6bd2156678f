/* Small questions about strings and lists of them, and single characters. Pure. */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

static inline bool starts_with(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* What follows PREFIX in TEXT. NULL if TEXT does not start with it. */
static inline const char *text_after(const char *text, const char *prefix)
{
	return starts_with(text, prefix) ? text + strlen(prefix) : NULL;
}

/* The length of what precedes SUFFIX in TEXT. 0 if TEXT does not end in it. */
static inline size_t len_before(const char *text, const char *suffix)
{
	size_t len = strlen(text), n = strlen(suffix);

	return len > n && strcmp(text + len - n, suffix) == 0 ? len - n : 0;
}

/* What follows the last '/' of PATH, or all of it. */
static inline const char *base_name(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash ? slash + 1 : path;
}

/* ---- lists ---- */

/* Whether WORD is among the N strings of LIST. */
static inline bool strings_have(const char *const *list, size_t n, const char *word)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(list[i], word) == 0)
			return true;
	return false;
}

/* The length of a LIST that ends with NULL. LIST itself may be NULL. */
static inline size_t strings_count(const char *const *list)
{
	size_t n = 0;

	while (list && list[n])
		n++;
	return n;
}

static inline int strings_compare(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* Sort the N strings of LIST by their bytes. */
static inline void strings_sort(const char **list, size_t n)
{
	if (n)
		qsort((void *)list, n, sizeof *list, strings_compare);
}

/* ---- characters ---- */

/* The value of a hexadecimal digit in either case, or -1. */
static inline int hex_digit(char c)
{
	if (c >= '0' && c <= '9')
		return c - '0';
	if (c >= 'a' && c <= 'f')
		return c - 'a' + 10;
	return c >= 'A' && c <= 'F' ? c - 'A' + 10 : -1;
}

/* The length of the token of RFC 9110 that TEXT starts with, such as a header's name. */
static inline size_t token_len(const char *text)
{
	size_t n = 0;

	while ((text[n] >= 'a' && text[n] <= 'z') || (text[n] >= 'A' && text[n] <= 'Z') ||
	       (text[n] && strchr("-0123456789_.!#$%&'*+^`|~", text[n])))
		n++;
	return n;
}

/* Write the character CODE to OUT as UTF-8. Returns the length: 1 to 4 bytes. */
static inline size_t utf8_put(char *out, uint32_t code)
{
	size_t n = code < 0x80 ? 1 : code < 0x800 ? 2 : code < 0x10000 ? 3 : 4;

	for (size_t i = n - 1; i > 0; i--, code >>= 6)
		out[i] = (char)(0x80 | (code & 0x3f));
	out[0] = (char)(n == 1 ? code : code | (0xf00u >> n & 0xff));
	return n;
}

/*
 * Read the first character of the LEN bytes at TEXT; LEN is not 0. Returns its length, or 0
 * if it is not UTF-8: cut short, overlong, a surrogate or too large. RET_CODE may be NULL.
 */
static inline size_t utf8_read(const char *text, size_t len, uint32_t *ret_code)
{
	static const uint32_t least[] = { [2] = 0x80, [3] = 0x800, [4] = 0x10000 };
	uint32_t code = (uint8_t)*text;
	size_t n = code < 0x80 ? 1 : code < 0xe0 ? 2 : code < 0xf0 ? 3 : 4;

	if (n > len || (n > 1 && (code < 0xc2 || code > 0xf4)))
		return 0;
	code &= n == 1 ? 0x7fu : 0x7fu >> n;
	for (size_t i = 1; i < n; i++) {
		if ((text[i] & 0xc0) != 0x80)
			return 0;
		code = code << 6 | (uint32_t)(text[i] & 0x3f);
	}
	if (code < least[n] || code > 0x10ffff || (code >= 0xd800 && code < 0xe000))
		return 0;
	if (ret_code)
		*ret_code = code;
	return n;
}
