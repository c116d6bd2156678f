/* A cell_date, and its text, which is also its form on the wire. */
#include <cell/internal/decimal_text.h>

#include "time_bound.h"

#include <cell/codec.h>
#include <cell/error.h>
#include <stdio.h>
#include <string.h>

#define TEXT_LEN (sizeof "2031-05-06" - 1)

static int days_before_year(int year)
{
	const int past = year - 1;

	return CELL_DATE_MIN + past * 365 + past / 4 - past / 100 + past / 400;
}

static int days_of_month(int year, int month)
{
	static const uint8_t days[] = { 31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31 };
	const bool is_leap = days_before_year(year + 1) - days_before_year(year) == 366;

	return days[month - 1] + (month == 2 && is_leap);
}

int cell_date_from(int year, int month, int day, cell_date *ret_date)
{
	if (year < 1 || year > 9999 || month < 1 || month > 12 || day < 1 ||
	    day > days_of_month(year, month))
		return CELL_OUT_OF_RANGE;
	*ret_date = days_before_year(year) + day - 1;
	for (int before = 1; before < month; before++)
		*ret_date += days_of_month(year, before);
	return 0;
}

int cell_date_split(cell_date date, int *ret_year, int *ret_month, int *ret_day)
{
	int year, month = 1, day;

	if (!cell_date_is_valid(date))
		return CELL_OUT_OF_RANGE;
	year = (date - CELL_DATE_MIN) / 366 + 1;
	while (days_before_year(year + 1) <= date)
		year++;
	day = date - days_before_year(year) + 1;
	while (day > days_of_month(year, month))
		day -= days_of_month(year, month++);
	*ret_year = year;
	*ret_month = month;
	*ret_day = day;
	return 0;
}

/* N digits as a number, or -1. */
static int number_read(const char *at, int n)
{
	int number = 0;

	for (int i = 0; i < n; i++) {
		if (at[i] < '0' || at[i] > '9')
			return -1;
		number = number * 10 + (at[i] - '0');
	}
	return number;
}

int date_text_read(const void *text, size_t len, cell_date *ret)
{
	const char *at = text;

	if (len != TEXT_LEN || at[4] != '-' || at[7] != '-' ||
	    cell_date_from(number_read(at, 4), number_read(at + 5, 2), number_read(at + 8, 2),
			   ret) < 0)
		return CELL_INVALID_ARGUMENT;
	return 0;
}

int cell_date_parse(const char *text, cell_date *ret_date)
{
	return date_text_read(text, text ? strlen(text) : 0, ret_date);
}

const char *cell_date_format(cell_date date, char *out)
{
	int year, month, day;

	if (cell_date_split(date, &year, &month, &day) < 0)
		(void)snprintf(out, CELL_DATE_TEXT_SIZE, "%d", (int)date);
	else
		(void)snprintf(out, CELL_DATE_TEXT_SIZE, "%04u-%02u-%02u",
			       (unsigned)year % 10000, (unsigned)month % 100,
			       (unsigned)day % 100);
	return out;
}

/* ---- on the wire ---- */

size_t cell_wire_date_bound(const void *message)
{
	return cell_date_is_valid(*(const cell_date *)message) ? TEXT_LEN : time_bound_fail();
}

uint8_t *cell_wire_date_encode(const void *message, uint8_t *out)
{
	char text[CELL_DATE_TEXT_SIZE];

	return mempcpy(out, cell_date_format(*(const cell_date *)message, text), TEXT_LEN);
}

void cell_wire_date_init(void *message)
{
	*(cell_date *)message = 0;
}

/* An empty string is a field that is not set. */
const uint8_t *cell_wire_date_merge(struct cell_decoder *d, const uint8_t *at,
				    const uint8_t *end, void *message)
{
	cell_wire_date_init(message);
	if (at == end || date_text_read(at, (size_t)(end - at), message) == 0)
		return end;
	d->why = "not " DATE_EXAMPLE;
	return NULL;
}

static int decode(void *message, const uint8_t *bytes, size_t len, unsigned,
		  struct cell_arena *, struct cell_error *err)
{
	cell_wire_date_init(message);
	if (len && date_text_read(bytes, len, message) < 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "not " DATE_EXAMPLE);
	return 0;
}

const struct cell_message_type cell_wire_date_type = {
	.name = "cell_date",
	.size = sizeof(cell_date),
	.bound = cell_wire_date_bound,
	.encode = cell_wire_date_encode,
	.decode = decode,
	.shape = "",
};
