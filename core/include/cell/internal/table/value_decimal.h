/* Values of the kind VALUE_DECIMAL. Their bytes are the text of a valid cell_decimal. Pure.
 */
#pragma once

#include <cell/internal/decimal_text.h>
#include <cell/internal/table/value.h>

/* The most bytes of value_decimal_key(). */
#define VALUE_DECIMAL_KEY_MAX (CELL_DECIMAL_DIGITS + 4)

/* The number of VALUE, which may also be a VALUE_INT or VALUE_UINT. */
cell_decimal value_decimal_of(const struct value *value);
/* NUMBER as a value in ARENA. False without memory. */
bool value_decimal_make(struct value *ret, cell_decimal number, struct cell_arena *arena);
/* Any spelling of a number. Returns as cell_decimal_parse(), or -ENOMEM. */
int value_decimal_read(struct value *ret, const void *text, size_t len,
		       struct cell_arena *arena);

/* Bytes that memcmp() orders as the numbers. None begins with another. Returns how many. */
size_t value_decimal_key(const struct value *value,
			 uint8_t out[static VALUE_DECIMAL_KEY_MAX]);

/* As value_equal(), but 1.5 is not 1.50: writing one over the other is a change. */
bool value_is_same(const struct value *a, const struct value *b);
