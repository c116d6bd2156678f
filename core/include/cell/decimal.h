/*
 * Exact decimal numbers, for members of messages and tables (cell_decimal(3)).
 *
 * On the wire and in JSON a cell_decimal is a string: "12.50". Only cell_decimal_round()
 * rounds. All others return CELL_OUT_OF_RANGE if the exact result does not fit. Results are
 * written on success only.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The most digits, without leading zeros. */
#define CELL_DECIMAL_DIGITS 81
/* The most digits after the point. A negative scale stands for zeros before it. */
#define CELL_DECIMAL_SCALE_MAX 9999
/* Room for the text of any decimal, with its NUL. */
#define CELL_DECIMAL_TEXT_SIZE 96

/* All bytes zero is the number 0. The members are private. Macros know it by its tag. */
typedef struct cell__decimal {
	uint32_t limbs[CELL_DECIMAL_DIGITS / 9]; /* nine digits each, the lowest first */
	int16_t scale;
	uint16_t is_negative;
} cell_decimal;

enum cell_rounding {
	CELL_ROUND_HALF_UP,   /* to the nearest; a half goes away from zero */
	CELL_ROUND_HALF_EVEN, /* to the nearest; a half goes to the even digit */
	CELL_ROUND_DOWN,      /* towards zero */
	CELL_ROUND_UP         /* away from zero */
};

/* UNITS with SCALE digits after the point: (1250, 2) is 12.50. */
cell_decimal cell_decimal_from_units(int64_t units, uint8_t scale);
/* The way back. Returns 0, or CELL_OUT_OF_RANGE if a digit would be lost. */
int cell_decimal_to_units(cell_decimal number, uint8_t scale, int64_t *ret_units);

/* "-12.50" or "1.5e3". Returns 0, CELL_INVALID_ARGUMENT or CELL_OUT_OF_RANGE. */
int cell_decimal_parse(const char *text, cell_decimal *ret_number);
/* OUT has room for CELL_DECIMAL_TEXT_SIZE bytes. Returns OUT. */
const char *cell_decimal_format(cell_decimal number, char *out);

/* Less than, equal to or greater than 0. The scale does not count: 1.5 equals 1.50. */
int cell_decimal_compare(cell_decimal a, cell_decimal b);

/* The result has the larger scale of both. */
int cell_decimal_add(cell_decimal a, cell_decimal b, cell_decimal *ret_sum);
int cell_decimal_subtract(cell_decimal a, cell_decimal b, cell_decimal *ret_difference);
/* The result has the sum of both scales. */
int cell_decimal_multiply(cell_decimal a, cell_decimal b, cell_decimal *ret_product);
/* NUMBER with exactly SCALE digits after the point. */
int cell_decimal_round(cell_decimal number, int scale, enum cell_rounding rounding,
		       cell_decimal *ret_number);

/* --- what generated code calls --- */

struct cell_decoder;
struct cell_message_type;

/* Its text, in the form of a generated codec. */
extern const struct cell_message_type cell_wire_decimal_type;
size_t cell_wire_decimal_bound(const void *message);
uint8_t *cell_wire_decimal_encode(const void *message, uint8_t *out);
void cell_wire_decimal_init(void *message);
const uint8_t *cell_wire_decimal_merge(struct cell_decoder *d, const uint8_t *at,
				       const uint8_t *end, void *message);

#ifdef __cplusplus
}
#endif
