/*
 * Calls under a rate limit, as coord::rate_limit makes them.
 *
 *	limit_load NAME LIMIT PERIOD_MS CALLS [USERS]
 *		Makes so many calls, and prints how many passed and the last refusal. USERS
 *		take turns, each with a limit NAME-USER of its own, and 64 calls at once.
 *		With $STAY set it then waits until stdin is readable.
 *	limit_load NAME LIMIT PERIOD_MS
 *		Makes up to 5,000 calls a second until it is killed, and prints the monotonic
 *		time of each that passed, in milliseconds. It ignores errors.
 */
#include <cell/cell.h>
#include <cell/extend.h>
#include <stdio.h>
#include <stdlib.h>

#define TASKS 64

struct load {
	const char *name;
	uint32_t limit, period_ms;
	unsigned long long calls, users, begun, passed;
	unsigned n_running;
	struct cell_event ended;
	struct cell_error refusal;
};

static int admit(struct cell_call *call, struct load *load)
{
	unsigned long long turn = load->begun++;

	if (!load->users)
		return cell_coord_admit(call, load->limit, load->period_ms, "%s", load->name);
	return cell_coord_admit(call, load->limit, load->period_ms, "%s-%llu", load->name,
				turn % load->users);
}

static void count(struct cell_call *call, void *userdata)
{
	struct load *load = userdata;

	while (load->begun < load->calls) {
		int r = admit(call, load);

		if (r == 0)
			load->passed++;
		else if (r == CELL_RESOURCE_EXHAUSTED)
			load->refusal = *cell_error(call);
		else
			exit(cell_exit(call, r));
	}
	load->n_running--;
	cell_event_set(&load->ended);
}

static int count_all(struct cell_call *call, struct load *load)
{
	int r = 0;

	for (; r == 0 && load->n_running < (load->users ? TASKS : 1); load->n_running++)
		r = cell_spawn_task(call, count, load);
	while (r == 0 && load->n_running)
		r = cell_event_wait(call, &load->ended);
	if (r < 0)
		return r;
	printf("%llu\n", load->passed);
	if (load->refusal.code)
		printf("%s\n", load->refusal.text);
	return getenv("STAY") ? cell_wait_readable(call, 0) : 0;
}

static int tell_times(struct cell_call *call, struct load *load)
{
	int r = 0;

	while (r == 0) {
		if (admit(call, load) == 0)
			printf("%" PRIu64 "\n", cell_now_ns() / 1000000);
		if (load->begun % 5 == 0)
			r = cell_sleep_ms(call, 1);
	}
	return r;
}

int main(int argc, char **argv)
{
	struct cell_call *call = cell_open("limit_load");
	static struct load load;

	if (argc < 4)
		return cell_exit(call, cell_refuse(call, CELL_INVALID_ARGUMENT,
						   "too few arguments"));
	setvbuf(stdout, NULL, _IOLBF, 0);
	load.name = argv[1];
	load.limit = (uint32_t)strtoul(argv[2], NULL, 10);
	load.period_ms = (uint32_t)strtoul(argv[3], NULL, 10);
	if (argc == 4)
		return cell_exit(call, tell_times(call, &load));
	load.calls = strtoull(argv[4], NULL, 10);
	load.users = argc > 5 ? strtoull(argv[5], NULL, 10) : 0;
	return cell_exit(call, count_all(call, &load));
}
