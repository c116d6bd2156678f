#include <cell/internal/json/out.h>
#include <cell/internal/json/text.h>
#include <cell/internal/out.h>
#include <cell/internal/text.h>
#include <stdio.h>

/* strbuf_add() without a call, while there is room. */
static inline void add(struct strbuf *text, const char *bytes, size_t len)
{
	if (text->room - text->len <= len) {
		strbuf_add(text, bytes, len);
		return;
	}
	memcpy(text->text + text->len, bytes, len);
	text->len += len;
	text->text[text->len] = '\0';
}

/* Whether the eight bytes at TEXT are ASCII that needs no escape. */
static inline bool word_is_plain(const char *text)
{
	const uint64_t ones = 0x0101010101010101u;
	uint64_t word;

	memcpy(&word, text, 8);
	/* A byte that is too small borrows into its highest bit. */
	return !((word | (word - ' ' * ones) | ((word ^ '"' * ones) - ones) |
		  ((word ^ '\\' * ones) - ones)) &
		 ones << 7);
}

/* How many of the LEN bytes at TEXT are such. */
static inline size_t plain_len(const char *text, size_t len)
{
	size_t i = 0;

	while (len - i >= 8 && word_is_plain(text + i))
		i += 8;
	if (i && len - i < 8 && word_is_plain(text + len - 8))
		return len;
	while (i < len && (signed char)text[i] >= ' ' && text[i] != '"' && text[i] != '\\')
		i++;
	return i;
}

static bool quoted_add(struct strbuf *out, const char *text, size_t len)
{
	static const char escapes[128] = {
		['"'] = '"', ['\\'] = '\\', ['\n'] = 'n', ['\r'] = 'r', ['\t'] = 't'
	};
	size_t from = 0, i = 0;

	add(out, "\"", 1);
	while ((i += plain_len(text + i, len - i)) < len) {
		uint8_t c = (uint8_t)text[i];
		size_t n = utf8_read(text + i, len - i, NULL);

		if (!n)
			return false;
		i += n;
		if (n > 1)
			continue;
		add(out, text + from, i - 1 - from);
		from = i;
		if (escapes[c])
			add(out, (char[]){ '\\', escapes[c] }, 2);
		else
			strbuf_put(out, "\\u%04x", c);
	}
	add(out, text + from, len - from);
	add(out, "\"", 1);
	return true;
}

static bool is_utf8(const char *text, size_t len)
{
	for (size_t i = 0, n; (i += plain_len(text + i, len - i)) < len; i += n)
		if (!(n = utf8_read(text + i, len - i, NULL)))
			return false;
	return true;
}

static void value_add(struct json_out *out, const json_t *value)
{
	char number[TEXT_NUMBER_SIZE], *made = NULL;
	const char *text = number;

	switch (json_typeof(value)) {
	case JSON_TRUE: text = "true"; break;
	case JSON_FALSE: text = "false"; break;
	case JSON_NULL: text = "null"; break;
	case JSON_REAL: text_double_write(number, json_real_value(value)); break;
	default: text = made = out_json_text(value, false);
	}
	if (text)
		add(out->text, text, strlen(text));
	out->has_failed |= !text;
	free(made);
}

void json_out_value(struct json_out *out, json_t *value)
{
	if (!value || out->has_failed) {
		out->has_failed = true;
		json_decref(value);
	} else if (out->text) {
		value_add(out, value);
		json_decref(value);
	} else if (!out->into) {
		out->root = value;
	} else if (json_is_array(out->into)) {
		out->has_failed = json_array_append_new(out->into, value) < 0;
	} else {
		out->has_failed = json_object_setn_new_nocheck(out->into, out->key,
							       out->key_len, value) < 0;
	}
}

json_t *json_out_open(struct json_out *out, char bracket)
{
	json_t *outer = out->into, *inner;

	if (out->text) {
		add(out->text, &bracket, 1);
		return NULL;
	}
	inner = bracket == '{' ? json_object() : json_array();
	json_out_value(out, inner);
	out->into = out->has_failed ? NULL : inner;
	return outer;
}

void json_out_close(struct json_out *out, char bracket, json_t *outer)
{
	if (out->text)
		add(out->text, &bracket, 1);
	out->into = outer;
}

void json_out_item(struct json_out *out)
{
	struct strbuf *text = out->text;

	if (text && text->len && text->text[text->len - 1] != '{' &&
	    text->text[text->len - 1] != '[')
		add(text, ",", 1);
}

bool json_out_key(struct json_out *out, const char *key, size_t len)
{
	out->key = key;
	out->key_len = len;
	if (!out->text)
		return is_utf8(key, len);
	json_out_item(out);
	if (!quoted_add(out->text, key, len))
		return false;
	add(out->text, ":", 1);
	return true;
}

bool json_out_string(struct json_out *out, const char *text, size_t len)
{
	if (out->text)
		return quoted_add(out->text, text, len);
	if (!is_utf8(text, len))
		return false;
	json_out_value(out, json_stringn_nocheck(text, len));
	return true;
}

void json_out_integer(struct json_out *out, uint64_t value, bool is_signed, bool is_quoted)
{
	char number[TEXT_NUMBER_SIZE];
	const char *text = text_integer_write(number, value, is_signed);
	size_t len = (size_t)(number + sizeof number - 1 - text);

	if (out->text && !is_quoted)
		add(out->text, text, len);
	else if (!is_quoted && (is_signed || value <= INT64_MAX))
		json_out_value(out, json_integer((json_int_t)value));
	else /* jansson has no larger integers */
		(void)json_out_string(out, text, len);
}

void json_out_mended(struct strbuf *json, const char *text)
{
	struct json_out out = { .text = json };
	const size_t start = json->len, len = strlen(text);
	char *mended;

	if (json_out_string(&out, text, len))
		return;
	json->len = start;
	mended = cell_arena_strdup(json->arena, text);
	if (!mended) {
		json->failed = true;
		return;
	}
	for (size_t i = 0; i < len; i += utf8_read(mended + i, len - i, NULL))
		if (!utf8_read(mended + i, len - i, NULL))
			mended[i] = '?';
	(void)json_out_string(&out, mended, len);
}
