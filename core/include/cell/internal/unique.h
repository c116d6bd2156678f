/* Numbers that make a temporary name unique. They are not for secrets. */
#pragma once

#include <stdint.h>
#include <time.h>
#include <unistd.h>

/* A random number. If the kernel gives none, the process and the time make one. */
static inline uint32_t unique_number(void)
{
	struct timespec now = { 0 };
	uint32_t number;

	if (getentropy(&number, sizeof number) == 0)
		return number;
	(void)clock_gettime(CLOCK_MONOTONIC, &now);
	return (uint32_t)getpid() << 16 ^ (uint32_t)now.tv_nsec;
}
