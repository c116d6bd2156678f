#include "guard.h"

#include <setjmp.h>
#include <signal.h>
#include <stdbool.h>
#include <stddef.h>

static struct sigaction previous[NSIG];
static _Thread_local sigjmp_buf *volatile escape;
static _Thread_local volatile sig_atomic_t caught;

static void on_signal(int number, siginfo_t *info, void *)
{
	caught = number;
	if (escape)
		siglongjmp(*escape, 1);
	(void)sigaction(number, &previous[number], NULL);
	/* A fault happens again by itself. */
	if (info->si_code <= 0)
		(void)raise(number);
}

void guard_install(void)
{
	static const int signals[] = { SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT };
	static const struct sigaction action = {
		.sa_sigaction = on_signal, .sa_flags = SA_SIGINFO | SA_ONSTACK | SA_NODEFER
	};
	static bool is_installed;

	for (size_t i = 0; !is_installed && i < sizeof signals / sizeof *signals; i++)
		(void)sigaction(signals[i], &action, &previous[signals[i]]);
	is_installed = true;
}

int guard_run(void (*fn)(void *), void *userdata)
{
	sigjmp_buf here;

	caught = 0;
	if (sigsetjmp(here, false) == 0) {
		escape = &here;
		fn(userdata);
	}
	escape = NULL;
	return caught;
}
