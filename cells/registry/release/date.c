#include "date.h"

#include "../base/memory.h"

#include <cell/internal/clock.h>
#include <string.h>

#define FORMAT "%Y-%m-%dT%H:%M:%SZ"

int64_t date_now(void)
{
	return (int64_t)(clock_ms(CLOCK_REALTIME) / 1000);
}

const char *date_format(int64_t time_s)
{
	char text[32];
	struct tm date;

	if (!gmtime_r(&(time_t){ time_s }, &date) ||
	    !strftime(text, sizeof text, FORMAT, &date))
		return "?";
	return string_copy(text);
}

int date_parse(const char *text, int64_t *ret_time_s, struct cell_error *err)
{
	const char *full = strchr(text, 'T') ? text : string_format("%sT00:00:00Z", text);
	struct tm date = { 0 };
	int64_t time_s = strptime(full, FORMAT, &date) ? timegm(&date) : 0;

	/* timegm() would make February 30 a day in March. */
	if (time_s <= 0 || strcmp(date_format(time_s), full) != 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "'%s' is not a date like 2030-01-31 or 2030-01-31T12:00:00Z",
				 text);
	*ret_time_s = time_s;
	return 0;
}
