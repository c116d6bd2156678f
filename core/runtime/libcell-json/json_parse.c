/* From JSON text to jansson's values, with every number exact. */
#include <cell/internal/json/parts.h>
#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/*
 * jansson would refuse or change some numbers. Each becomes a string of this mark and the
 * number, with leading zeros up to 19 bytes. No sane text has that in a string.
 */
#define BIG_MARK      '\0'
#define BIG_MARK_JSON "\\u0000"
#define BIG_MIN       19

bool json_integer_parse(const char *text, size_t len, struct json_integer *ret)
{
	struct json_integer integer = { .is_negative = len && *text == '-' };
	size_t i = integer.is_negative;

	if (i == len)
		return false;
	for (; i < len; i++) {
		if (text[i] < '0' || text[i] > '9' ||
		    __builtin_mul_overflow(integer.magnitude, (uint64_t)10,
					   &integer.magnitude) ||
		    __builtin_add_overflow(integer.magnitude, (uint64_t)(text[i] - '0'),
					   &integer.magnitude))
			return false;
	}
	*ret = integer;
	return true;
}

/* MAGNITUDE times ten to the power of TENS, plus DIGIT; false if that is beyond 64 bits. */
static bool magnitude_grow(uint64_t *magnitude, long tens, unsigned digit)
{
	for (; tens && *magnitude; tens--)
		if (__builtin_mul_overflow(*magnitude, (uint64_t)10, magnitude))
			return false;
	return !__builtin_add_overflow(*magnitude, digit, magnitude);
}

int json_decimal_parse(const char *text, struct json_integer *ret)
{
	struct json_integer n = { .is_negative = *text == '-' };
	const char *at = text + n.is_negative;
	size_t whole = strspn(at, "0123456789");
	size_t part = at[whole] == '.' ? strspn(at + whole + 1, "0123456789") : 0;
	const char *end = at + whole + (part ? 1 + part : 0);
	long tens = -(long)part, zeros = 0;
	bool is_large = false;

	if (!whole)
		return 0;
	if ((*end == 'e' || *end == 'E') && strspn(end + 1, "+-0123456789")) {
		char *stop;
		long exponent = strtol(end + 1, &stop, 10);

		/* More than any text has digits. */
		tens += exponent > INT32_MAX   ? INT32_MAX
			: exponent < INT32_MIN ? INT32_MIN
					       : exponent;
		end = stop;
	}
	if (*end)
		return 0;
	/* Zeros wait, as those at the end may be behind the point. */
	for (size_t i = 0; i < whole + part; i++) {
		unsigned digit = (unsigned)(at[i < whole ? i : i + 1] - '0');

		zeros++;
		if (digit) {
			is_large |= !magnitude_grow(&n.magnitude, zeros, digit);
			zeros = 0;
		}
	}
	tens += zeros;
	if (tens < 0 && (n.magnitude || is_large))
		return 0;
	if (is_large || (tens > 0 && !magnitude_grow(&n.magnitude, tens, 0)))
		return -1;
	*ret = n;
	return 1;
}

/* 1 if the double of NUMBER is an integer of 64 bits that NUMBER is not; or 0, or -ENOMEM. */
static int is_rounded(const char *number, size_t len)
{
	char *text = strndup(number, len);
	double magnitude = text ? fabs(strtod(text, NULL)) : 0;
	struct json_integer exact;
	int r = text ? 0 : -ENOMEM;

	/* The largest integers round to 2^64. */
	if (text && magnitude == 0x1p64)
		r = 1;
	else if (text && magnitude < 0x1p64 && (double)(uint64_t)magnitude == magnitude)
		r = json_decimal_parse(text, &exact) != 1 ||
		    exact.magnitude != (uint64_t)magnitude;
	free(text);
	return r;
}

bool json_is_big(const json_t *value)
{
	const char *text = json_string_value(value);

	return text && json_string_length(value) > BIG_MIN && text[0] == BIG_MARK &&
	       (text[1] == '-' || (text[1] >= '0' && text[1] <= '9'));
}

bool json_is_text(const json_t *value)
{
	return json_is_string(value) && !json_is_big(value);
}

/*
 * Copy TEXT to OUT, with such strings. Long integers become one only if HAS_OVERFLOW. Returns
 * how many there are, or -ENOMEM. OUT may be NULL.
 */
static int bigs_quote(FILE *out, const char *text, size_t len, bool has_overflow)
{
	bool is_quoted = false;
	int n_bigs = 0;

	for (size_t i = 0, n; i < len; i += n) {
		bool is_real = false, is_negative = text[i] == '-';
		int r = 0;

		is_quoted ^= text[i] == '"';
		n = 1 + (is_quoted && text[i] == '\\' && i + 1 < len);
		if (!is_quoted && (is_negative || (text[i] >= '0' && text[i] <= '9'))) {
			for (; i + n < len && text[i + n] &&
			       strchr("0123456789+-.eE", text[i + n]);
			     n++)
				is_real |= strchr(".eE", text[i + n]) != NULL;
			/* An integer has no negative zero. */
			r = is_real ? is_rounded(text + i, n)
				    : (has_overflow && n >= BIG_MIN) ||
					      (n == 2 && memcmp(text + i, "-0", 2) == 0);
		}
		if (r < 0)
			return r;
		n_bigs += r;
		if (out && r)
			(void)fprintf(out, "\"" BIG_MARK_JSON "%.*s%.*d%.*s\"", is_negative,
				      "-", n < BIG_MIN ? BIG_MIN - (int)n : 0, 0,
				      (int)n - is_negative, text + i + is_negative);
		else if (out)
			(void)fwrite(text + i, 1, n, out);
	}
	return n_bigs;
}

int json_parse(json_t **ret_value, const char *text, size_t len, const char *name,
	       struct cell_error *err)
{
	const size_t flags = JSON_REJECT_DUPLICATES | JSON_DECODE_ANY | JSON_ALLOW_NUL;
	json_error_t error;
	json_t *value;
	bool has_overflow;

	/* Programs of Windows put a byte order mark first. RFC 8259 lets a reader skip it. */
	if (len >= 3 && memcmp(text, "\xef\xbb\xbf", 3) == 0) {
		text += 3;
		len -= 3;
	}
	value = len ? json_parse_simple(text, len) : NULL;
	if (value) {
		*ret_value = value;
		return 0;
	}
	value = json_loadb(text, len, flags, &error);
	has_overflow = !value && json_error_code(&error) == json_error_numeric_overflow;
	if (has_overflow || (value && bigs_quote(NULL, text, len, false) != 0)) {
		char *quoted = NULL;
		size_t quoted_len;
		FILE *out = open_memstream(&quoted, &quoted_len);
		int r = out ? bigs_quote(out, text, len, has_overflow) : -ENOMEM;

		json_decref(value);
		if (out && (ferror(out) | fclose(out)))
			r = -ENOMEM;
		value = r < 0 ? NULL : json_loadb(quoted, quoted_len, flags, &error);
		free(quoted);
		if (r < 0)
			return cell_fail(err, -ENOMEM, "%s: no memory", name);
	}
	if (!value)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%s:%d:%d: %s", name, error.line,
				 error.column, error.text);
	*ret_value = value;
	return 0;
}
