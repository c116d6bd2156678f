/* A cell_decimal as text, which is also its form on the wire. */
#include <cell/internal/decimal_text.h>

#include <cell/codec.h>
#include <cell/error.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Larger exponents are out of range whatever stands before them, or the text is too long. */
#define EXPONENT_MAX 1000000

static bool is_digit(const char *at, const char *end)
{
	return at < end && *at >= '0' && *at <= '9';
}

static const char *sign_read(const char *at, const char *end, bool *ret_is_negative)
{
	*ret_is_negative = at < end && *at == '-';
	return at < end && (*at == '-' || *at == '+') ? at + 1 : at;
}

/* Nothing, or "e-7", up to END. */
static bool exponent_read(const char *at, const char *end, long *ret)
{
	bool is_negative;
	long size = 0;

	*ret = 0;
	if (at == end)
		return true;
	if (*at != 'e' && *at != 'E')
		return false;
	at = sign_read(at + 1, end, &is_negative);
	if (at == end)
		return false;
	for (; is_digit(at, end); at++)
		if (size < EXPONENT_MAX)
			size = size * 10 + (*at - '0');
	*ret = is_negative ? -size : size;
	return at == end;
}

/* The digits from FIRST to END, with at most one point among them. */
static int digits_take(const char *first, const char *end, long scale, cell_decimal *number)
{
	uint32_t power = 1;
	long n = 0;

	while (first < end && (*first == '0' || *first == '.'))
		first++;
	for (const char *at = first; at < end; at++)
		n += *at != '.';
	/* Zeros at the end of a whole number can go into the scale: PostgreSQL spells out
	 * 1e100. */
	for (; n > CELL_DECIMAL_DIGITS && scale <= 0 && end[-1] == '0'; n--, scale--)
		end--;
	if (n > CELL_DECIMAL_DIGITS || labs(scale) > CELL_DECIMAL_SCALE_MAX)
		return CELL_OUT_OF_RANGE;
	for (int i = 0; i < n;) {
		if (*--end == '.')
			continue;
		number->limbs[i / 9] += (uint32_t)(*end - '0') * power;
		power = ++i % 9 ? power * 10 : 1;
	}
	number->scale = (int16_t)scale;
	number->is_negative = n && number->is_negative;
	return 0;
}

int decimal_text_read(const void *text, size_t len, cell_decimal *ret)
{
	const char *end, *first, *at;
	long n_whole = 0, n_fraction = 0, exponent;
	cell_decimal number = { 0 };
	bool is_negative;
	int r;

	if (!len || len > EXPONENT_MAX / 2)
		return CELL_INVALID_ARGUMENT;
	end = (const char *)text + len;
	first = sign_read(text, end, &is_negative);
	for (at = first; is_digit(at, end); at++)
		n_whole++;
	if (at < end && *at == '.')
		for (at++; is_digit(at, end); at++)
			n_fraction++;
	if (!(n_whole + n_fraction) || !exponent_read(at, end, &exponent))
		return CELL_INVALID_ARGUMENT;
	number.is_negative = is_negative;
	r = digits_take(first, at, n_fraction - exponent, &number);
	if (r == 0)
		*ret = number;
	return r;
}

int cell_decimal_parse(const char *text, cell_decimal *ret_number)
{
	return decimal_text_read(text, text ? strlen(text) : 0, ret_number);
}

const char *cell_decimal_format(cell_decimal number, char *out)
{
	const bool is_plain = number.scale >= 0 && number.scale <= CELL_DECIMAL_DIGITS;
	const int point = is_plain ? number.scale : 0, n = decimal_digit_count(&number);
	char *at = out;

	if (number.is_negative)
		*at++ = '-';
	for (int i = n > point ? n - 1 : point; i >= 0; i--) {
		*at++ = (char)('0' + decimal_digit_at(&number, i));
		if (i && i == point)
			*at++ = '.';
	}
	*at = '\0';
	if (!is_plain)
		(void)snprintf(at, sizeof "E+32768", "E%+d", -number.scale);
	return out;
}

/* ---- on the wire ---- */

size_t cell_wire_decimal_bound(const void *)
{
	return CELL_DECIMAL_TEXT_SIZE;
}

uint8_t *cell_wire_decimal_encode(const void *message, uint8_t *out)
{
	char text[CELL_DECIMAL_TEXT_SIZE];

	(void)cell_decimal_format(*(const cell_decimal *)message, text);
	return mempcpy(out, text, strlen(text));
}

void cell_wire_decimal_init(void *message)
{
	*(cell_decimal *)message = (cell_decimal){ 0 };
}

/* An empty string is a field that is not set. */
const uint8_t *cell_wire_decimal_merge(struct cell_decoder *d, const uint8_t *at,
				       const uint8_t *end, void *message)
{
	cell_wire_decimal_init(message);
	if (at == end || decimal_text_read(at, (size_t)(end - at), message) == 0)
		return end;
	d->why = "not " DECIMAL_EXAMPLE;
	return NULL;
}

static int decode(void *message, const uint8_t *bytes, size_t len, unsigned,
		  struct cell_arena *, struct cell_error *err)
{
	cell_wire_decimal_init(message);
	if (len && decimal_text_read(bytes, len, message) < 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "not " DECIMAL_EXAMPLE);
	return 0;
}

const struct cell_message_type cell_wire_decimal_type = {
	.name = "cell_decimal",
	.size = sizeof(cell_decimal),
	.bound = cell_wire_decimal_bound,
	.encode = cell_wire_decimal_encode,
	.decode = decode,
	.shape = "",
};
