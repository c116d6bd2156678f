/*
 * Sets the clocks of a story; see clock.bash.
 *
 *	test_clock init SPEED           create the file `state` in the folder $TEST_CLOCK
 *	test_clock run                  move the clocks ahead, until the parent ends
 *	test_clock skip SECONDS         move them ahead at once, also on a busy machine
 *	test_clock date SECONDS         set all wall clocks to that Unix time
 *	test_clock shift HOURS [CELL]   shift that of the node $CELL_RUNDIR, or of CELL
 */
#include "clock/state.h"

#include <err.h>
#include <fcntl.h>
#include <limits.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

#define TICK_NS 1000000
#define HOUR_NS (3600 * INT64_C(1000000000))

static struct clock_state *state_open(void)
{
	struct clock_state *state;
	char path[PATH_MAX];
	int fd;

	(void)snprintf(path, sizeof path, "%s/state", getenv("TEST_CLOCK") ?: ".");
	fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0644);
	if (fd < 0 || ftruncate(fd, sizeof *state) < 0)
		err(1, "%s", path);
	state = mmap(NULL, sizeof *state, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (state == MAP_FAILED)
		err(1, "%s", path);
	(void)close(fd);
	return state;
}

/* The machine's threads that run or wait for a CPU, with ours. */
static int runnable_count(int loadavg_fd)
{
	char text[128] = "";
	int n;

	if (pread(loadavg_fd, text, sizeof text - 1, 0) < 0 ||
	    sscanf(text, "%*s %*s %*s %d", &n) != 1)
		err(1, "/proc/loadavg");
	return n;
}

/* The clocks gain by the share of free CPUs, so a busy machine keeps its own time. */
static void run(struct clock_state *state)
{
	const struct timespec tick = { .tv_nsec = TICK_NS };
	const int fd = open("/proc/loadavg", O_RDONLY | O_CLOEXEC);
	cpu_set_t cpus;

	if (prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 ||
	    sched_getaffinity(0, sizeof cpus, &cpus) < 0)
		err(1, "run");
	while (clock_nanosleep(CLOCK_MONOTONIC, 0, &tick, NULL) == 0) {
		const int n_cpus = CPU_COUNT(&cpus), n_free = n_cpus + 1 - runnable_count(fd);

		if (n_free > 0)
			state->gained_ns += (state->speed - 1) * TICK_NS * n_free / n_cpus;
	}
}

static void shift(struct clock_state *state, int hours, const char *cell)
{
	const uint64_t key = clock_key(getenv("CELL_RUNDIR") ?: "", cell);

	for (size_t i = 0; i < CLOCK_SHIFTS_MAX; i++) {
		if (state->shifts[i].key && state->shifts[i].key != key)
			continue;
		state->shifts[i].ns = hours * HOUR_NS;
		state->shifts[i].key = key;
		return;
	}
	errx(1, "more than %d wrong clocks", CLOCK_SHIFTS_MAX);
}

int main(int argc, char **argv)
{
	if (argc == 3 && strcmp(argv[1], "init") == 0 && atoi(argv[2]) >= 1)
		state_open()->speed = atoi(argv[2]);
	else if (argc == 2 && strcmp(argv[1], "run") == 0)
		run(state_open());
	else if (argc == 3 && strcmp(argv[1], "skip") == 0)
		state_open()->gained_ns += atoi(argv[2]) * INT64_C(1000000000);
	else if (argc == 3 && strcmp(argv[1], "date") == 0)
		state_open()->date_ns = (atoll(argv[2]) - time(NULL)) * INT64_C(1000000000);
	else if (argc >= 3 && strcmp(argv[1], "shift") == 0)
		shift(state_open(), atoi(argv[2]), argv[3] ?: "");
	else
		errx(2, "usage: test_clock init SPEED | run | skip SECONDS | date SECONDS | "
			"shift HOURS [CELL]");
	return 0;
}
