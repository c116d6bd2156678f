/*
 * Calls a method as one that is not idempotent, until the file STOP exists. CALLERS tasks
 * share one connection. Prints how many calls were answered. The first failure ends it,
 * unless $MAY_FAIL is set.
 *
 *	steady_caller CELL FULL_METHOD ENCODED_REQUEST CALLERS PAUSE_MS STOP
 */
#include <cell/cell.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static char **args;
static unsigned long n_answered, n_running;
static struct cell_event all_ended;

static void call_steadily(struct cell_call *call, void *)
{
	struct cell_ref ref = CELL_REF(args[1]);
	const uint8_t *reply;
	size_t len;

	while (access(args[6], F_OK) < 0) {
		struct cell_arena_mark mark = cell_mark(call);
		int err = cell_invoke_bytes(call, &ref, CELL_CHANNEL_APP, args[2],
					    (const uint8_t *)args[3], strlen(args[3]), &reply,
					    &len);

		if (err && !getenv("MAY_FAIL")) {
			fprintf(stderr, "steady_caller: %s\n", cell_error(call)->text);
			_exit(1);
		}
		n_answered += !err;
		cell_rewind(call, mark);
		if (strcmp(args[5], "0") != 0)
			(void)cell_sleep_ms(call, strtoul(args[5], NULL, 10));
	}
	if (--n_running == 0)
		cell_event_set(&all_ended);
}

int main(int argc, char **argv)
{
	struct cell_call *call = cell_open("steady_caller");
	int err = argc == 7 ? 0 : cell_refuse(call, CELL_INVALID_ARGUMENT, "six arguments");

	args = argv;
	for (; !err && n_running < strtoul(argv[4], NULL, 10); n_running++)
		err = cell_spawn_task(call, call_steadily, NULL);
	if (!err)
		err = cell_event_wait(call, &all_ended);
	printf("%lu\n", n_answered);
	return cell_exit(call, err);
}
