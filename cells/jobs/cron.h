/* Cron expressions, and when they are due. Pure. Times are seconds since 1970 UTC. */
#pragma once

#include <cell/error.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define CRON_NEVER INT64_MAX

enum cron_field { CRON_MINUTE, CRON_HOUR, CRON_DAY, CRON_MONTH, CRON_WEEKDAY, CRON_FIELDS };

struct cron {
	uint64_t allowed[CRON_FIELDS]; /* bit N: the value N; Sunday is 0 */
	bool is_either_day;            /* both day fields are given, and one has to match */
};

/* How many seconds the clocks of ZONE are ahead of UTC at the time AT_S. */
typedef int32_t cron_offset_fn(const char *zone, int64_t at_s);

/*
 * Returns 0, or CELL_INVALID_ARGUMENT with the place of the mistake in *RET_OFFSET. An
 * expression that is never due is a mistake.
 */
int cron_parse(struct cron *ret, const char *text, size_t *ret_offset,
	       struct cell_error *err);

/*
 * The first due time after AFTER_S, or CRON_NEVER. A local time that the clocks skip is due
 * at the end of the gap. One that they repeat is due the first time.
 */
int64_t cron_next(const struct cron *cron, int64_t after_s, cron_offset_fn *offset,
		  const char *zone);
