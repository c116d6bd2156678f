/* From JSON values to text: the part of out.h that needs jansson. */
#include <cell/internal/json/text.h>
#include <cell/internal/out.h>

#include <errno.h>
#include <stdlib.h>

static void json_put(FILE *file, const json_t *value, bool is_pretty, int depth);

static void newline(FILE *file, bool is_pretty, int depth)
{
	if (is_pretty)
		fprintf(file, "\n%*s", 2 * depth, "");
}

/* A character of two or three bytes of UTF-8 at TEXT, which is valid; 0: it has another
 * length. */
static uint32_t char_at(const char *text, size_t *ret_len)
{
	const uint8_t *at = (const uint8_t *)text;

	*ret_len = (at[0] & 0xe0) == 0xc0 ? 2 : (at[0] & 0xf0) == 0xe0 ? 3 : 1;
	if (*ret_len == 1)
		return at[0] == 0x7f ? at[0] : 0;
	return *ret_len == 2 ? (at[0] & 0x1fu) << 6 | (at[1] & 0x3fu)
			     : (at[0] & 0x0fu) << 12 | (at[1] & 0x3fu) << 6 | (at[2] & 0x3fu);
}

/* jansson knows what JSON has to escape; the rest of what a terminal obeys may be. */
static void json_put_string(FILE *file, const char *text, size_t len)
{
	json_t *value = json_stringn_nocheck(text, len);
	char *dumped = value ? json_dumps(value, JSON_ENCODE_ANY) : NULL;
	const char *at = dumped ? dumped : "null", *from = at;

	while (*at) {
		size_t n;
		uint32_t c = char_at(at, &n);

		if (c && out_is_obeyed(c)) {
			(void)fwrite(from, 1, (size_t)(at - from), file);
			fprintf(file, "\\u%04x", (unsigned)c);
			from = at + n;
		}
		at += n;
	}
	(void)fwrite(from, 1, (size_t)(at - from), file);
	free(dumped);
	json_decref(value);
}

static void json_put_object(FILE *file, const json_t *object, bool is_pretty, int depth)
{
	bool is_first = true;
	const char *key;
	json_t *value;
	size_t len;

	fputc('{', file);
	json_object_keylen_foreach((json_t *)(uintptr_t)object, key, len, value)
	{
		if (!is_first)
			fputc(',', file);
		newline(file, is_pretty, depth + 1);
		json_put_string(file, key, len);
		fputs(is_pretty ? ": " : ":", file);
		json_put(file, value, is_pretty, depth + 1);
		is_first = false;
	}
	if (!is_first)
		newline(file, is_pretty, depth);
	fputc('}', file);
}

static void json_put_array(FILE *file, const json_t *array, bool is_pretty, int depth)
{
	size_t i, n = json_array_size(array);

	fputc('[', file);
	for (i = 0; i < n; i++) {
		if (i)
			fputc(',', file);
		newline(file, is_pretty, depth + 1);
		json_put(file, json_array_get(array, i), is_pretty, depth + 1);
	}
	if (n)
		newline(file, is_pretty, depth);
	fputc(']', file);
}

static void json_put(FILE *file, const json_t *value, bool is_pretty, int depth)
{
	char number[TEXT_NUMBER_SIZE];

	switch (json_typeof(value)) {
	case JSON_OBJECT: json_put_object(file, value, is_pretty, depth); break;
	case JSON_ARRAY: json_put_array(file, value, is_pretty, depth); break;
	case JSON_STRING:
		json_put_string(file, json_string_value(value), json_string_length(value));
		break;
	case JSON_INTEGER:
		fprintf(file, "%" JSON_INTEGER_FORMAT, json_integer_value(value));
		break;
	case JSON_REAL:
		text_double_write(number, json_real_value(value));
		fputs(number, file);
		break;
	case JSON_TRUE: fputs("true", file); break;
	case JSON_FALSE: fputs("false", file); break;
	case JSON_NULL: fputs("null", file); break;
	}
}

int out_json(FILE *file, const json_t *value, bool is_pretty)
{
	json_put(file, value, is_pretty, 0);
	fputc('\n', file);
	return ferror(file) ? -EIO : 0;
}

char *out_json_text(const json_t *value, bool is_pretty)
{
	char *text = NULL;
	size_t size;
	FILE *file = open_memstream(&text, &size);

	if (!file)
		return NULL;
	json_put(file, value, is_pretty, 0);
	if (fclose(file) != 0) {
		free(text);
		return NULL;
	}
	return text;
}
