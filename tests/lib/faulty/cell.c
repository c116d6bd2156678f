/*
 * Linked into a copy of a cell, together with disk.c. The cell's state folder is then a
 * volume (volume.h), and each start finds it as a power loss has left it. Two more switches,
 * clock.ahead and clock.behind, move the cell's wall clock by an hour.
 */
#include <cell/internal/unique.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <cell/cell.h>

#include "volume.h"

static int folder = -1;

int clock_gettime(clockid_t clock, struct timespec *now)
{
	int r = (int)syscall(SYS_clock_gettime, clock, now);

	if (clock != CLOCK_REALTIME && clock != CLOCK_REALTIME_COARSE)
		return r;
	if (faccessat(folder, "clock.ahead", F_OK, 0) == 0)
		now->tv_sec += 3600;
	if (faccessat(folder, "clock.behind", F_OK, 0) == 0)
		now->tv_sec -= 3600;
	return r;
}

/* The file disk.lost gets a line for each start: the sectors that were lost. */
__attribute__((constructor)) static void power_on(void)
{
	const char *dir = getenv("CELL_STATEDIR");
	int fd;

	cell_assert(dir);
	folder = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	volume_mount(dir);
	fd = openat(folder, "disk.lost", O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
	cell_assert(dprintf(fd, "%u\n", volume_lose_power(unique_number())) > 0);
	(void)close(fd);
}
