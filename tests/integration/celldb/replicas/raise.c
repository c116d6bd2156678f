/*
 * raise [N]: raise the counter N times, or until SIGTERM, and print each new value. A call
 * whose fate is not known prints "lost". One that has lost its race ends the program.
 */
#include <cell/cell.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

[[cell::remote(counter = "counter")]];

static volatile sig_atomic_t must_stop;

static void on_term(int)
{
	must_stop = 1;
}

int main(int argc, char **argv)
{
	struct cell_call *call = cell_open("raise");
	struct cell_arena_mark mark = cell_mark(call);
	long left = argc > 1 ? atol(argv[1]) : -1;

	setvbuf(stdout, NULL, _IOLBF, 0);
	signal(SIGTERM, on_term);
	for (; left && !must_stop; left--) {
		struct counter_total total;
		int err = counter_add(call, &total);

		if (err == CELL_UNAVAILABLE || err == CELL_DEADLINE_EXCEEDED)
			puts("lost");
		else if (err)
			return cell_exit(call, err);
		else
			printf("%" PRIu64 "\n", total.n);
		cell_rewind(call, mark);
	}
	return cell_exit(call, 0);
}
