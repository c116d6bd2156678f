/* The rounding of a time, which programs and databases must do alike. */
#pragma once

#include <stdint.h>

/* The latest multiple of UNIT_US that is not after AT. The infinite times stay. */
static inline int64_t time_unit_floor(int64_t unit_us, int64_t at)
{
	if (at == INT64_MAX || at < INT64_MIN + unit_us)
		return at;
	return at - (at % unit_us + unit_us) % unit_us;
}
