/*
 * frames large: each of 8 tasks waits with a frame of 7 MiB, and then checks it.
 * frames many: 4,000 tasks try to wait. It prints how many could.
 * frames idle: the same, but it prints the bytes of memory that each holds.
 */
#include "libcell/call/callstate.h"
#include "libcell/call/crash.h"

#include <cell/cell.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static unsigned n_tasks, n_started, n_ended, n_right;

static long held_kib;

static long memory_kib(void)
{
	FILE *status = fopen("/proc/self/status", "r");
	static char line[256];
	long sum = 0, kib;

	while (fgets(line, sizeof line, status))
		if (sscanf(line, "RssAnon: %ld", &kib) == 1 || sscanf(line, "VmPTE: %ld", &kib) == 1)
			sum += kib;
	fclose(status);
	return sum;
}

static int others_await(struct cell_call *call)
{
	int r;

	n_started++;
	do
		r = cell_sleep_ms(call, 20);
	while (r == 0 && n_started < n_tasks);
	return r;
}

static void large(struct cell_call *call, void *)
{
	volatile char frame[7 << 20];
	char mark = (char)(n_started + 1);
	bool is_right;

	for (size_t i = 0; i < sizeof frame; i += 1024)
		frame[i] = mark;
	is_right = others_await(call) == 0;
	for (size_t i = 0; i < sizeof frame; i += 1024)
		is_right &= frame[i] == mark;
	n_right += is_right;
	n_ended++;
}

static void small(struct cell_call *call, void *)
{
	void *volatile block = malloc(16 << 20);

	if (!block || !cell_arena_calloc(cell_arena(call), 1, 200))
		exit(3);
	free(block);
	if (n_started == n_tasks - 1)
		held_kib += memory_kib();
	if (others_await(call) == 0)
		n_right++;
	n_ended++;
}

int main(int, char **argv)
{
	struct cell_call *call = cell_open("frames");
	bool is_large = strcmp(argv[1], "large") == 0;

	cell_crash_watch(call->root->rt); /* as in a cell */
	n_tasks = is_large ? 8 : 4000;
	held_kib = -memory_kib();
	for (unsigned i = 0; i < n_tasks; i++)
		if (cell_spawn_task(call, is_large ? large : small, NULL) < 0)
			return 1;
	while (n_ended < n_tasks)
		if (cell_sleep_ms(call, 20) < 0)
			return 1;
	if (strcmp(argv[1], "idle") == 0)
		printf("%ld\n", held_kib * 1024 / n_tasks);
	else
		printf("%u\n", n_right);
	cell_close(call);
	return 0;
}
