#include "text.h"

#include <cell/internal/strbuf.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#define DIGITS_MAX 12

void text_add_words(struct strings *words, const char *text)
{
	char *rest = string_copy(text);

	for (const char *word; (word = strsep(&rest, " "));)
		if (word[0])
			strings_add(words, word);
}

const char *text_after(const char *text, const char *prefix)
{
	size_t len = strlen(prefix);

	return strncmp(text, prefix, len) ? NULL : text + len;
}

const char *text_quote(const char *text)
{
	return shell_word(memory_arena(), text) ?: text;
}

uint32_t text_next_character(const char **text)
{
	static const uint32_t lowest[] = { 1, 0x80, 0x800, 0x10000 };
	const uint8_t *at = (const uint8_t *)*text;
	unsigned more = (*at >= 0xc0) + (*at >= 0xe0) + (*at >= 0xf0);
	uint32_t c = *at & (0x7fu >> more);

	if ((*at & 0xc0) == 0x80)
		return 0;
	for (unsigned i = 1; i <= more; i++) {
		if ((at[i] & 0xc0) != 0x80)
			return 0;
		c = c << 6 | (at[i] & 0x3fu);
	}
	if (c < lowest[more] || c > 0x10ffff || (c >= 0xd800 && c < 0xe000))
		return 0;
	*text += more + 1;
	return c;
}

bool text_is_printable(const char *text)
{
	while (*text) {
		uint32_t c = *text & 0x80 ? text_next_character(&text) : (uint8_t)*text++;

		if (c < ' ' || (c >= 0x7f && c < 0xa0))
			return false;
	}
	return true;
}

static bool is_hex(const char *text, size_t len)
{
	return text && strspn(text, "0123456789abcdef") == len && !text[len];
}

bool text_is_hash(const char *text)
{
	return is_hex(text_after(text, "sha256:"), 64);
}

bool text_is_git_id(const char *text)
{
	return is_hex(text, 40) || is_hex(text, 64);
}

const char *text_hash(const void *bytes, size_t len)
{
	uint8_t hash[crypto_hash_sha256_BYTES];
	char hex[2 * sizeof hash + 1];

	(void)crypto_hash_sha256(hash, bytes, len);
	return string_format("sha256:%s", sodium_bin2hex(hex, sizeof hex, hash, sizeof hash));
}

/* Take WORD and the byte behind it, if that is END. */
static bool take(struct fields *fields, const char *word, char end)
{
	size_t len = strlen(word);

	if (fields->fault || (size_t)(fields->end - fields->at) <= len ||
	    memcmp(fields->at, word, len) != 0 || fields->at[len] != end)
		return false;
	fields->at += len + 1;
	return true;
}

bool fields_skip(struct fields *fields, const char *line)
{
	return take(fields, line, '\n');
}

char *fields_optional(struct fields *fields, const char *name, field_check_fn *is_valid)
{
	const char *end;
	char *value;
	size_t len;

	if (!take(fields, name, ' '))
		return NULL;
	end = memchr(fields->at, '\n', (size_t)(fields->end - fields->at));
	len = end ? (size_t)(end - fields->at) : 0;
	value = len && len <= FIELD_VALUE_MAX ? string_copy_n(fields->at, len) : NULL;
	if (!value || strlen(value) != len || !is_valid(value)) {
		fields->fault = name;
		return NULL;
	}
	fields->at = end + 1;
	return value;
}

const char *fields_require(struct fields *fields, const char *name, field_check_fn *is_valid)
{
	const char *value = fields_optional(fields, name, is_valid);

	if (!value && !fields->fault)
		fields->fault = name;
	return value ?: "";
}

static bool is_number(const char *text)
{
	size_t len = strspn(text, "0123456789");

	return text[0] != '0' && len <= DIGITS_MAX && !text[len];
}

int64_t fields_number(struct fields *fields, const char *name, bool is_required)
{
	const char *value = is_required ? fields_require(fields, name, is_number)
					: fields_optional(fields, name, is_number);

	return value ? strtoll(value, NULL, 10) : 0;
}

void fields_add(struct strings *parts, const char *name, const char *value)
{
	if (value && value[0])
		text_add(parts, "%s %s\n", name, value);
}

void fields_add_number(struct strings *parts, const char *name, int64_t number)
{
	if (number)
		text_add(parts, "%s %" PRId64 "\n", name, number);
}
