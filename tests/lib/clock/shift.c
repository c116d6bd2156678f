/*
 * A library to preload: it shifts the wall clock by the hours that the symbolic link
 * $CLOCK_LINK names. Unlike libfaketime it takes no lock, so a cell with threads may fork.
 */
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

int clock_gettime(clockid_t clock, struct timespec *time)
{
	const char *path = getenv("CLOCK_LINK");
	char hours[16] = "";

	if (syscall(SYS_clock_gettime, clock, time) < 0)
		return -1;
	if (clock != CLOCK_REALTIME)
		return 0;
	if (!path || readlink(path, hours, sizeof hours - 1) < 0)
		abort();
	time->tv_sec += 3600 * strtol(hours, NULL, 10);
	return 0;
}
