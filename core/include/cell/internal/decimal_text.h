/* Decimals and dates as text that has a length, and the digits of a decimal. Pure. */
#pragma once

#include <cell/date.h>
#include <cell/decimal.h>

#define DECIMAL_EXAMPLE "a decimal number of at most 81 digits, such as \"12.50\""
#define DATE_EXAMPLE    "a date, such as \"2031-05-06\""

/* As cell_decimal_parse() and cell_date_parse(). */
int decimal_text_read(const void *text, size_t len, cell_decimal *ret);
int date_text_read(const void *text, size_t len, cell_date *ret);

/* The same number without trailing zeros, so that equal numbers have equal bytes. */
cell_decimal decimal_reduced(cell_decimal number);
/* How many digits NUMBER has without leading zeros. Zero has none. */
int decimal_digit_count(const cell_decimal *number);
/* Digit I from the right, from 0. Outside the number it is 0. */
unsigned decimal_digit_at(const cell_decimal *number, int i);
