/*
 * What a field of proto2 holds before anything was decoded into it: the default that its file
 * states, or of an enum the first value. (In proto3 that is always zero.)
 *
 * A schema may be somebody else's, so nothing of the text is copied into code: it is read and
 * written anew.
 */
#include "check.h"

#include <inttypes.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

static const char *real(const char *text)
{
	double value = strtod(text, NULL);

	if (isnan(value))
		return "__builtin_nan(\"\")";
	if (isinf(value))
		return value < 0 ? "-__builtin_inf()" : "__builtin_inf()";
	return gen_printf("%.17g", value);
}

/* The smallest numbers are no constants in C: they are the negative of a larger one. */
static const char *integer(const char *text)
{
	int64_t value = strtoll(text, NULL, 10);

	return value == INT64_MIN   ? "INT64_MIN"
	       : value == INT32_MIN ? "INT32_MIN"
				    : gen_printf("%" PRId64, value);
}

const char *gen_byte_read(const char *text, unsigned *ret)
{
	static const char letters[] = "abfnrtv", values[] = "\a\b\f\n\r\t\v";
	const char *letter;

	if (*text != '\\' || !text[1]) {
		*ret = (unsigned char)*text;
		return text + 1;
	}
	text++;
	letter = strchr(letters, *text);
	*ret = letter ? (unsigned char)values[letter - letters] : (unsigned char)*text;
	if (*text < '0' || *text > '7')
		return text + 1;
	*ret = 0;
	for (int i = 0; i < 3 && *text >= '0' && *text <= '7'; i++)
		*ret = *ret * 8 + (unsigned)(*text++ - '0');
	return text;
}

static const char *bytes(const char *text, size_t *ret_len)
{
	struct gen_text literal = { .len = 0 };
	unsigned value;
	size_t n = 0;

	for (; *text; n++) {
		text = gen_byte_read(text, &value);
		gen_put(&literal, "\\%03o", value & 0xff);
	}
	*ret_len = n;
	return gen_printf("(const uint8_t *)\"%s\"", n ? literal.bytes : "");
}

static const char *enum_start(const struct gen_enumeration *e, const char *text)
{
	for (size_t i = 0; text && i < e->n_values; i++)
		if (!strcmp(e->proto->value[i]->name, text))
			return e->values[i].name;
	return e->values[0].number ? e->values[0].name : NULL;
}

const char *gen_field_start(const struct gen_field *field, size_t *ret_len)
{
	const char *text = field->initial;
	struct gen_text literal = { .len = 0 };

	*ret_len = 0;
	if (field->is_repeated || !field->is_proto2)
		return NULL;
	if (field->kind == GEN_ENUM)
		return enum_start(field->enumeration, text);
	if (!text)
		return NULL;
	switch (field->kind) {
	case GEN_STRING: gen_put_literal(&literal, text); return literal.bytes;
	case GEN_BYTES: return bytes(text, ret_len);
	case GEN_BOOL: return strcmp(text, "true") ? NULL : "true";
	case GEN_FLOAT: return gen_printf("(float)%s", real(text));
	case GEN_DOUBLE: return real(text);
	case GEN_UINT32:
	case GEN_FIXED32:
	case GEN_UINT64:
	case GEN_FIXED64: return gen_printf("%lluu", strtoull(text, NULL, 10));
	default: return integer(text);
	}
}
