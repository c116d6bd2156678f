#include "orphans.h"

#include "../cellcore/spawn.h"
#include "upgrade.h"

#include "../../runtime/machine/processes.h"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>

/* A killed process takes a moment to end. We give up on one that is stuck. */
#define END_TURN_MS   50
#define END_TURNS_MAX 40

/* The module that forked a child reaps it, because it needs the exit status. */
static void on_child(struct ev_loop *, ev_signal *signal, int)
{
	struct launch *launch = signal->data;

	for (;;) {
		siginfo_t info = { 0 };

		if (waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) < 0 ||
		    info.si_pid == 0)
			return;
		if (!spawn_reap(&launch->daemon, info.si_pid) && !upgrade_reap(launch, info.si_pid))
			(void)waitid(P_PID, (id_t)info.si_pid, &info, WEXITED | WNOHANG);
	}
}

void orphans_adopt(struct launch *launch)
{
	(void)prctl(PR_SET_CHILD_SUBREAPER, 1);
	ev_signal_init(&launch->on_child, on_child, SIGCHLD);
	launch->on_child.data = launch;
	ev_signal_start(launch->daemon.loop, &launch->on_child);
	/* A child may have ended during an upgrade. */
	ev_feed_event(launch->daemon.loop, &launch->on_child, EV_SIGNAL);
}

void orphans_end_all(void)
{
	struct processes processes = { 0 };

	/* The children of a killed process become ours, so repeat until none is left. */
	for (int turn = 0; turn < END_TURNS_MAX; turn++) {
		/* The list has no zombies, so reap after it is made. */
		processes_add_left(&processes, 0);
		while (waitpid(-1, NULL, WNOHANG) > 0)
			;
		if (processes.n == 0)
			break;
		processes_signal(&processes, SIGKILL);
		(void)processes_wait(&processes, END_TURN_MS);
	}
	processes_free(&processes);
}
