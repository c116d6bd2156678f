/* Times as RFC 3339, and durations as protobuf's JSON has them. Pure. */
#pragma once

#include <cell/time.h>

/* Room for any time or duration. */
#define TEXT_TIME_SIZE 64

/*
 * "2031-05-06T07:08:09.010Z": as many digits of the second (0, 3, 6 or 9) as there are.
 * False if the time is not between the years 1 and 9999 or NANOS no part of a second.
 */
bool text_timestamp_write(char out[TEXT_TIME_SIZE], int64_t seconds, int32_t nanos);

/* Each syntax includes those before it. All need a zone: a guess would be hours off. */
enum time_syntax {
	/* Protobuf's JSON: "2031-05-06T07:08:09Z", or with "+02:00". */
	TIME_STRICT,
	/* Also "2031-05-06 07:08 +0200" and the other forms of cell_time(3). */
	TIME_COMMON,
	/* Also a blank for the zone's "+", as a decoded query has it. */
	TIME_IN_QUERY
};

/* False if TEXT is no time in SYNTAX. */
bool text_timestamp_read(int64_t *ret_seconds, int32_t *ret_nanos, const char *text,
			 enum time_syntax syntax);

/* The same for TICKS since 1970, which are parts of a second with 0, 3, 6 or 9 DIGITS. */
bool text_ticks_write(char out[TEXT_TIME_SIZE], int64_t ticks, int digits);
bool text_ticks_read(int64_t *ret_ticks, const char *text, int digits,
		     enum time_syntax syntax);

/* "-1.500s"; at most 10,000 years. */
bool text_duration_write(char out[TEXT_TIME_SIZE], int64_t seconds, int32_t nanos);
bool text_duration_read(int64_t *ret_seconds, int32_t *ret_nanos, const char *text);

#define TIME_EXAMPLE "a time with a zone, such as \"2031-05-06T07:08:09Z\""

/* As text_timestamp_write(), but a time out of range is a number. Returns OUT. */
const char *time_print(char out[TEXT_TIME_SIZE], cell_time at);

static inline bool time_parse(cell_time *ret, const char *text)
{
	return text_ticks_read(ret, text, 6, TIME_COMMON);
}
