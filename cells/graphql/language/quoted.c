#include "quoted.h"

#include <cell/internal/text.h>

#define CODE_MAX        0x10ffff
#define LEAD_SURROGATE  0xd800
#define TRAIL_SURROGATE 0xdc00
#define SURROGATES_END  0xe000

/* Each of these readers returns the end of what it read, or NULL. */

/* \u00e9 */
static const char *read_fixed(const char *at, const char *end, uint32_t *code)
{
	if (end - at < 6 || at[0] != '\\' || at[1] != 'u')
		return NULL;
	*code = 0;
	for (size_t i = 2; i < 6; i++) {
		if (hex_digit(at[i]) < 0)
			return NULL;
		*code = *code << 4 | (uint32_t)hex_digit(at[i]);
	}
	return at + 6;
}

/* One fixed escape, or a surrogate pair of them. */
static const char *read_utf16(const char *at, const char *end, uint32_t *code)
{
	uint32_t trail;

	at = read_fixed(at, end, code);
	if (!at || *code < LEAD_SURROGATE || *code >= TRAIL_SURROGATE)
		return at;
	at = read_fixed(at, end, &trail);
	if (!at || trail < TRAIL_SURROGATE || trail >= SURROGATES_END)
		return NULL;
	*code = 0x10000 + ((*code - LEAD_SURROGATE) << 10) + (trail - TRAIL_SURROGATE);
	return at;
}

/* The DIGITS of an escape in braces, and the closing brace. */
static const char *read_braced(const char *digits, const char *end, uint32_t *code)
{
	const char *at = digits;

	for (*code = 0; at < end && hex_digit(*at) >= 0; at++) {
		*code = *code << 4 | (uint32_t)hex_digit(*at);
		if (*code > CODE_MAX)
			return NULL;
	}
	if (at == digits || at == end || *at != '}')
		return NULL;
	return at + 1;
}

static const char *read_escape(const char *at, const char *end, uint32_t *code)
{
	static const char letters[] = "\"\\/bfnrt", meanings[] = "\"\\/\b\f\n\r\t";
	const char *letter;

	if (end - at < 2)
		return NULL;
	letter = memchr(letters, at[1], sizeof letters - 1);
	if (letter) {
		*code = (uint8_t)meanings[letter - letters];
		return at + 2;
	}
	if (end - at > 2 && at[1] == 'u' && at[2] == '{')
		at = read_braced(at + 3, end, code);
	else
		at = read_utf16(at, end, code);
	if (at && *code >= LEAD_SURROGATE && *code < SURROGATES_END)
		return NULL;
	return at;
}

const char *gql_string_decode(const char *text, size_t len, char *out, size_t *ret_len)
{
	const char *end = text + len;
	size_t n = 0;

	for (const char *at = text; at < end;) {
		const char *escape = at;
		uint32_t code;

		if (*at != '\\') {
			out[n++] = *at++;
			continue;
		}
		at = read_escape(escape, end, &code);
		if (!at)
			return escape;
		n += utf8_put(out + n, code);
	}
	*ret_len = n;
	return NULL;
}

struct line {
	const char *start, *end, *next;
	size_t indent;
	bool is_blank;
};

static struct line line_read(const char *at, const char *end)
{
	struct line line = { .start = at };

	for (; at < end && (*at == ' ' || *at == '\t'); at++)
		line.indent++;
	while (at < end && *at != '\n' && *at != '\r')
		at++;
	line.end = at;
	line.is_blank = line.start + line.indent == at;
	if (at < end && *at == '\r')
		at++;
	if (at < end && *at == '\n')
		at++;
	line.next = at;
	return line;
}

/* The first line does not count. */
static size_t common_indent(const char *text, const char *end)
{
	struct line line = line_read(text, end);
	size_t indent = SIZE_MAX;

	while (line.next < end) {
		line = line_read(line.next, end);
		if (!line.is_blank && line.indent < indent)
			indent = line.indent;
	}
	return indent;
}

size_t gql_block_string_decode(const char *text, size_t len, char *out)
{
	const char *end = text + len;
	size_t indent = common_indent(text, end), n = 0, n_kept = 0;
	struct line line = { .next = text };

	while (line.next < end) {
		const char *at = line.next;

		line = line_read(at, end);
		if (!n && line.is_blank)
			continue;
		if (n)
			out[n++] = '\n';
		if (at != text)
			at += line.indent < indent ? line.indent : indent;
		for (; at < line.end; at++)
			if (line.end - at < 4 || memcmp(at, "\\\"\"\"", 4) != 0)
				out[n++] = *at;
		if (!line.is_blank)
			n_kept = n;
	}
	return n_kept;
}
