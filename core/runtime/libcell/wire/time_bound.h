#pragma once

#include <stddef.h>

/* The bound of a time or date that is out of range. message_check_ranges() then says why. */
size_t time_bound_fail(void);
