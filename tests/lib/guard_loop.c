/*
 * guard_loop CALLS WINDOW plain|guarded: as call_loop, for what a guard costs. A guarded call
 * carries a ticket to a method that requires a role. It prints both pids, and the ns of a
 * call.
 */
#include "guarded.h"
#include "must.h"

#include <cell/extend.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define WINDOW_MAX 128

static void calls(struct cell_call *call, const struct cell_method *method, unsigned long n)
{
	static const struct guarded_ask ask = { .name = "a string of 16 b" };
	static struct cell_ref ref = CELL_REF("guarded");
	const struct cell_arena_mark mark = cell_mark(call);
	struct cell_future futures[WINDOW_MAX];
	struct guarded_who who;
	int r = n == 1 ? cell_invoke(call, &ref, method, &ask, &who) : 0;

	for (unsigned long i = 0; n > 1 && i < n; i++)
		futures[i] = cell_invoke_start(call, &ref, method, &ask);
	for (unsigned long i = 0; n > 1 && i < n; i++)
		r |= cell_invoke_wait(&futures[i], &who);
	must(r == 0, cell_error(call)->text);
	cell_rewind(call, mark);
}

int main(int argc, char **argv)
{
	static const char *const grants[] = { "staff" };
	const unsigned long n = argc == 4 ? strtoul(argv[1], NULL, 10) : 0;
	const unsigned long window = argc == 4 ? strtoul(argv[2], NULL, 10) : 0;
	const struct cell_method *method = &guarded_methods[0];
	struct cell_call *root, *call;
	uint64_t began_ns;
	int status;
	pid_t pid;

	if (n == 0 || window == 0 || window > WINDOW_MAX) {
		fprintf(stderr, "usage: guard_loop CALLS WINDOW(1 to %d) plain|guarded\n",
			WINDOW_MAX);
		return 2;
	}
	call = root = guarded_start(&pid);
	if (strcmp(argv[3], "guarded") == 0) {
		const struct ticket_claims claims = { .serial = 1,
						      .expires_ms = 290000,
						      .user = "ada",
						      .n_grants = 1,
						      .grants = grants };

		call = guarded_with(root, guarded_sign(root, claims));
		method = &guarded_staff_methods[0];
	}
	calls(call, method, 1);
	began_ns = cell_now_ns();
	for (unsigned long done = 0; done < n; done += window)
		calls(call, method, window);
	printf("%ld %ld %.1f\n", (long)getpid(), (long)pid,
	       (double)(cell_now_ns() - began_ns) / (double)n);
	cell_close(root);
	(void)kill(pid, SIGTERM);
	return waitpid(pid, &status, 0) != pid || status != 0;
}
