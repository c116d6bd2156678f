/* Dates for people, in UTC. Times are in seconds since 1970. */
#pragma once

#include <cell/error.h>

int64_t date_now(void);

/* "2030-01-31T12:00:00Z". */
const char *date_format(int64_t time_s);

/*
 * Takes that form, or "2030-01-31" for the day's start. Returns 0 or CELL_INVALID_ARGUMENT.
 */
int date_parse(const char *text, int64_t *ret_time_s, struct cell_error *err);
