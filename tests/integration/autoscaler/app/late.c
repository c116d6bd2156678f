/* A cell with a schedule, whose start blocks until its state folder has the file "go". */
#include <cell/cell.h>
#include <cell/jobs.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

[[cell::service("late")]];

/* The deploy's look at its declarations must not wait. */
[[cell::start]] static int start(struct cell_call *)
{
	const char *instance = getenv("CELL_INSTANCE");

	if (!instance || *instance == '0' || chdir(getenv("HOME")) < 0 ||
	    mkdir("waits", 0755) < 0)
		return 0;
	while (access("go", F_OK) < 0)
		(void)usleep(1000);
	return 0;
}

[[jobs::cron("0 3 1 7 *")]] static int tidy(struct cell_call *)
{
	return 0;
}
