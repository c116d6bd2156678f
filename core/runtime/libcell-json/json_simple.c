/*
 * A short way for the JSON that most requests have: strings without \u, small integers,
 * and little nesting. jansson takes about 200 instructions a byte, so it gets only the rest.
 * That includes all text that is wrong, so errors have one source.
 */
#include <cell/codec.h>
#include <cell/internal/json/parts.h>
#include <stdlib.h>
#include <string.h>

#define SIMPLE_NESTING_MAX 16
#define SIMPLE_DIGITS_MAX  18

struct input {
	const char *at, *end;
};

static json_t *value_read(struct input *in, unsigned depth);

static void space_skip(struct input *in)
{
	while (in->at < in->end &&
	       (*in->at == ' ' || *in->at == '\n' || *in->at == '\r' || *in->at == '\t'))
		in->at++;
}

static bool sign_read(struct input *in, char sign)
{
	space_skip(in);
	if (in->at == in->end || *in->at != sign)
		return false;
	in->at++;
	return true;
}

static bool word_read(struct input *in, const char *word)
{
	size_t len = strlen(word);

	if ((size_t)(in->end - in->at) < len || memcmp(in->at, word, len) != 0)
		return false;
	in->at += len;
	return true;
}

/* The rest of a string, behind its first quote. */
static bool text_read(struct input *in, const char **ret, size_t *ret_len)
{
	const char *at = in->at;
	uint8_t bits = 0;

	while (at < in->end && *at != '"' && *at != '\\' && (uint8_t)*at >= ' ')
		bits |= (uint8_t)*at++;
	if (at == in->end || *at != '"')
		return false;
	*ret = in->at;
	*ret_len = (size_t)(at - in->at);
	in->at = at + 1;
	return bits < 0x80 || cell_text_is_valid((const uint8_t *)*ret, *ret_len);
}

/* The rest of a string with escapes of one letter, such as a text of several lines. */
static json_t *escaped_read(struct input *in)
{
	static const char plain[256] = { ['"'] = '"',  ['\\'] = '\\', ['/'] = '/',
					 ['n'] = '\n', ['r'] = '\r',  ['t'] = '\t' };
	const char *at = in->at, *end = at;
	json_t *value = NULL;
	size_t len = 0;
	char *text;

	while (end < in->end && *end != '"' && (uint8_t)*end >= ' ')
		end += *end == '\\' && end + 1 < in->end ? 2 : 1;
	if (end == in->end || *end != '"' || !(text = malloc((size_t)(end - at))))
		return NULL;
	for (; at < end; at++)
		text[len++] = *at == '\\' ? plain[(uint8_t)*++at] : *at;
	/* Any other escape has left a NUL. */
	if (!memchr(text, 0, len) && cell_text_is_valid((const uint8_t *)text, len))
		value = json_stringn_nocheck(text, len);
	free(text);
	in->at = end + 1;
	return value;
}

static json_t *string_read(struct input *in)
{
	struct input again = *in;
	const char *text;
	size_t len;

	if (text_read(in, &text, &len))
		return json_stringn_nocheck(text, len);
	*in = again;
	return escaped_read(in);
}

/* What follows it is the caller's to check, as a fraction or a further digit. */
static json_t *integer_read(struct input *in)
{
	const bool is_negative = word_read(in, "-");
	const char *first = in->at;
	json_int_t n = 0;

	while (in->at < in->end && in->at - first < SIMPLE_DIGITS_MAX && *in->at >= '0' &&
	       *in->at <= '9')
		n = n * 10 + (*in->at++ - '0');
	if (in->at == first || (*first == '0' && (is_negative || in->at - first > 1)))
		return NULL;
	return json_integer(is_negative ? -n : n);
}

static bool member_read(struct input *in, json_t *object, unsigned depth)
{
	size_t before = json_object_size(object), len;
	const char *name;

	if (!sign_read(in, '"') || !text_read(in, &name, &len) || !sign_read(in, ':'))
		return false;
	/* A name that is there already adds nothing. */
	return json_object_setn_new_nocheck(object, name, len, value_read(in, depth)) == 0 &&
	       json_object_size(object) > before;
}

/* Fill ALL, an object or an array, up to the sign LAST. */
static json_t *items_read(struct input *in, json_t *all, char last, unsigned depth)
{
	bool is_good = all && depth <= SIMPLE_NESTING_MAX;

	if (is_good && sign_read(in, last))
		return all;
	while (is_good) {
		if (json_is_object(all))
			is_good = member_read(in, all, depth);
		else
			is_good = json_array_append_new(all, value_read(in, depth)) == 0;
		if (is_good && sign_read(in, last))
			return all;
		is_good = is_good && sign_read(in, ',');
	}
	json_decref(all);
	return NULL;
}

static json_t *value_read(struct input *in, unsigned depth)
{
	if (sign_read(in, '"'))
		return string_read(in);
	if (word_read(in, "{"))
		return items_read(in, json_object(), '}', depth + 1);
	if (word_read(in, "["))
		return items_read(in, json_array(), ']', depth + 1);
	if (word_read(in, "true"))
		return json_true();
	if (word_read(in, "false"))
		return json_false();
	if (word_read(in, "null"))
		return json_null();
	return integer_read(in);
}

json_t *json_parse_simple(const char *text, size_t len)
{
	struct input in = { text, text + len };
	json_t *value = value_read(&in, 0);

	space_skip(&in);
	if (in.at == in.end)
		return value;
	json_decref(value);
	return NULL;
}
