#include <cell/internal/table/value_decimal.h>

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* The first byte of a key. */
enum { KEY_NEGATIVE = 1, KEY_ZERO, KEY_POSITIVE };
/* Added to the place of the first digit, which is then never negative. */
#define PLACE_BIAS 0x8000

cell_decimal value_decimal_of(const struct value *value)
{
	cell_decimal number = { 0 };
	char text[24];

	if (value->kind == VALUE_INT)
		return cell_decimal_from_units(value->integer, 0);
	if (value->kind == VALUE_UINT) {
		(void)snprintf(text, sizeof text, "%" PRIu64, value->natural);
		(void)cell_decimal_parse(text, &number);
	} else {
		(void)decimal_text_read(value->bytes, value->len, &number);
	}
	return number;
}

bool value_decimal_make(struct value *ret, cell_decimal number, struct cell_arena *arena)
{
	char room[CELL_DECIMAL_TEXT_SIZE];
	const char *text = cell_arena_strdup(arena, cell_decimal_format(number, room));

	if (!text)
		return false;
	*ret = (struct value){ .kind = VALUE_DECIMAL,
			       .bytes = (const uint8_t *)text,
			       .len = strlen(text) };
	return true;
}

int value_decimal_read(struct value *ret, const void *text, size_t len,
		       struct cell_arena *arena)
{
	cell_decimal number;
	int r = decimal_text_read(text, len, &number);

	if (r < 0)
		return r;
	return value_decimal_make(ret, number, arena) ? 0 : -ENOMEM;
}

/* The sign, the place of the first digit, each digit plus one, and 0. Negative: inverted. */
size_t value_decimal_key(const struct value *value, uint8_t out[static VALUE_DECIMAL_KEY_MAX])
{
	const cell_decimal number = value_decimal_of(value);
	const int n = decimal_digit_count(&number), place = n - number.scale + PLACE_BIAS;
	int lowest = 0;
	size_t len = 0;

	if (!n) {
		out[len++] = KEY_ZERO;
		return len;
	}
	while (!decimal_digit_at(&number, lowest))
		lowest++;
	out[len++] = number.is_negative ? KEY_NEGATIVE : KEY_POSITIVE;
	out[len++] = (uint8_t)(place >> 8);
	out[len++] = (uint8_t)place;
	for (int i = n - 1; i >= lowest; i--)
		out[len++] = (uint8_t)(decimal_digit_at(&number, i) + 1);
	out[len++] = 0;
	for (size_t i = 1; number.is_negative && i < len; i++)
		out[i] ^= 0xff;
	return len;
}

bool value_is_same(const struct value *a, const struct value *b)
{
	if (a->kind != VALUE_DECIMAL || b->kind != VALUE_DECIMAL)
		return value_equal(a, b);
	return a->len == b->len && memcmp(a->bytes, b->bytes, a->len) == 0;
}
