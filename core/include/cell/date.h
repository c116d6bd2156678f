/*
 * Days of the calendar, for members of messages and tables (cell_date(3)).
 *
 * On the wire and in JSON a cell_date is a string: "2031-05-06". It has no time zone.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Macros know a date by this name. A program may have a cell_date of its own. */
typedef int32_t cell__date;
/* Days since 1970-01-01, in the Gregorian calendar. Compare, add and subtract them as such.
 */
typedef cell__date cell_date;

/* 0001-01-01 and 9999-12-31. */
#define CELL_DATE_MIN (-719162)
#define CELL_DATE_MAX 2932896
/* Room for the text of any date, with its NUL. */
#define CELL_DATE_TEXT_SIZE 12

static inline bool cell_date_is_valid(int64_t days)
{
	return days >= CELL_DATE_MIN && days <= CELL_DATE_MAX;
}

/* MONTH and DAY count from 1. Returns 0, or CELL_OUT_OF_RANGE if there is no such day. */
int cell_date_from(int year, int month, int day, cell_date *ret_date);
/* The way back. Returns 0 or CELL_OUT_OF_RANGE. */
int cell_date_split(cell_date date, int *ret_year, int *ret_month, int *ret_day);

/* "2031-05-06". Returns 0 or CELL_INVALID_ARGUMENT. */
int cell_date_parse(const char *text, cell_date *ret_date);
/* OUT has room for CELL_DATE_TEXT_SIZE bytes. An invalid date is a number. Returns OUT. */
const char *cell_date_format(cell_date date, char *out);

/* --- what generated code calls --- */

struct cell_decoder;
struct cell_message_type;

/* Its text, in the form of a generated codec. */
extern const struct cell_message_type cell_wire_date_type;
size_t cell_wire_date_bound(const void *message);
uint8_t *cell_wire_date_encode(const void *message, uint8_t *out);
void cell_wire_date_init(void *message);
const uint8_t *cell_wire_date_merge(struct cell_decoder *d, const uint8_t *at,
				    const uint8_t *end, void *message);

#ifdef __cplusplus
}
#endif
