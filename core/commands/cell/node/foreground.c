#include "foreground.h"

#include "door.h"

#include "core.cell.h"

#include <cell/cell.h>
#include <cell/defaults.h>
#include <cell/internal/clock.h>
#include <cell/internal/fd.h>
#include <cell/internal/log_output.h>
#include <cell/internal/subprocess.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

/* Lines are lost when the output is so far behind. */
#define LOG_PIPE_BYTES (1024 * 1024)
/* After the node's end, for its last lines. */
#define LOG_FLUSH_S  1
#define ASK_MS       2000
#define ASK_PAUSE_US 50000
/* After the drain: TERM to KILL, and the time to clean up. */
#define STOP_MARGIN_MS (CELL_KILL_AFTER_MS + 500)
/* The front door leaves so much of the drain to the cells behind it. */
#define CELLS_DRAIN_MIN_MS 1500

/* A pid is 0 while that child does not run. */
struct children {
	const struct foreground *foreground;
	sigset_t signals, old_mask;
	pid_t node, copier, starter, stopper;
	bool is_stopping;
	int exit_code;
};

/* Like fork(). The child gets no signal from our terminal, and DEATH_SIGNAL if we die. */
static pid_t child_fork(const struct children *children, int death_signal)
{
	pid_t parent = getpid(), pid = fork();

	if (pid != 0)
		return pid;
	(void)setsid();
	(void)prctl(PR_SET_PDEATHSIG, death_signal);
	if (getppid() != parent)
		_exit(1);
	(void)sigprocmask(SIG_SETMASK, &children->old_mask, NULL);
	return 0;
}

/* This is a process of its own, so that a blocked output holds up no signal. */
static void log_copy(int fd)
{
	char bytes[65536];
	ssize_t n;

	(void)signal(SIGPIPE, SIG_IGN);
	(void)signal(SIGTERM, SIG_IGN);
	while ((n = read(fd, bytes, sizeof bytes)) > 0)
		(void)fwrite(bytes, 1, (size_t)n, stderr);
}

static void node_become(const struct foreground *foreground, int log_fd)
{
	(void)fcntl(log_fd, F_SETPIPE_SZ, LOG_PIPE_BYTES);
	if (fcntl(log_fd, F_SETFL, O_NONBLOCK) == 0 && dup2(log_fd, STDERR_FILENO) >= 0 &&
	    setenv(LOG_OUTPUT_VARIABLE, "yes", 1) == 0)
		foreground->execute(foreground->userdata);
}

static int start_finish(const struct foreground *foreground)
{
	struct cell_call *call = command_call(foreground->command);
	struct core_node_status status;

	while (core_status(cell_within_ms(call, ASK_MS), &status) != 0)
		(void)usleep(ASK_PAUSE_US);
	return foreground->on_ready(foreground->userdata);
}

static int children_start(struct children *children)
{
	const struct foreground *foreground = children->foreground;
	int log[2];

	if (pipe2(log, O_CLOEXEC) < 0)
		return -errno;
	children->copier = child_fork(children, 0);
	if (children->copier == 0) {
		fd_close(&log[1]);
		log_copy(log[0]);
		_exit(0);
	}
	if (children->copier > 0)
		children->node = child_fork(children, SIGTERM);
	if (children->copier > 0 && children->node == 0) {
		node_become(foreground, log[1]);
		_exit(127);
	}
	fd_close(&log[0]);
	fd_close(&log[1]);
	if (children->node <= 0)
		return -EAGAIN;
	children->starter = child_fork(children, SIGKILL);
	if (children->starter == 0)
		_exit(command_end(foreground->command, start_finish(foreground)));
	return children->starter < 0 ? -EAGAIN : 0;
}

static uint64_t ms_until(uint64_t until_ms)
{
	uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);

	return until_ms > now_ms ? until_ms - now_ms : 1;
}

/* The steps of `cell down`. Load balancers get at most a third of the time. */
static int stop_in_order(const struct foreground *foreground)
{
	struct command *command = foreground->command;
	uint64_t drain_ms = foreground->stop_timeout_ms - STOP_MARGIN_MS;
	uint64_t until_ms = clock_ms(CLOCK_MONOTONIC) + drain_ms;
	struct core_shutdown_request request = { 0 };

	if (door_leave(command, drain_ms / 3))
		door_close(command, ms_until(until_ms - CELLS_DRAIN_MIN_MS));
	request.drain_ms = ms_until(until_ms);
	return core_shutdown(cell_within_ms(command_call(command), ASK_MS), &request);
}

/* The child leads a group, which has the commands that it runs. */
static void helper_kill(pid_t *pid)
{
	if (*pid > 0 && kill(-*pid, SIGKILL) < 0)
		(void)kill(*pid, SIGKILL);
	*pid = 0;
}

/* A second signal goes to cellcore, which then skips what is left of the drain. */
static void stop(struct children *children)
{
	bool was_stopping = children->is_stopping;

	children->is_stopping = true;
	helper_kill(&children->starter);
	helper_kill(&children->stopper);
	if (!was_stopping) {
		children->stopper = child_fork(children, SIGKILL);
		if (children->stopper == 0)
			_exit(stop_in_order(children->foreground) != 0);
	}
	if (children->stopper <= 0)
		(void)kill(children->node, SIGTERM);
}

/* Other processes than these four are orphans, which process 1 inherits. */
static void child_ended(struct children *children, pid_t pid, int code)
{
	if (pid == children->copier) {
		children->copier = 0;
	} else if (pid == children->node) {
		children->node = 0;
		if (children->exit_code == 0)
			children->exit_code = code;
	} else if (pid == children->starter) {
		children->starter = 0;
		children->exit_code = code;
		if (code != 0 && children->node)
			stop(children);
	} else if (pid == children->stopper) {
		children->stopper = 0;
		if (code != 0 && children->node)
			(void)kill(children->node, SIGTERM);
	}
}

static void children_reap(struct children *children)
{
	int status;

	for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;)
		child_ended(children, pid, subprocess_code(status));
}

static void children_finish(struct children *children)
{
	const struct timespec timeout = { .tv_sec = LOG_FLUSH_S };

	helper_kill(&children->starter);
	helper_kill(&children->stopper);
	while (children->copier && sigtimedwait(&children->signals, NULL, &timeout) > 0)
		children_reap(children);
	helper_kill(&children->copier);
}

int foreground_run(const struct foreground *foreground)
{
	static const int numbers[] = { SIGTERM, SIGINT, SIGHUP, SIGCHLD };
	struct children children = { .foreground = foreground };
	int r;

	/* The kernel drops a signal to process 1, unless it is handled or blocked. */
	(void)sigemptyset(&children.signals);
	for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++)
		(void)sigaddset(&children.signals, numbers[i]);
	(void)sigprocmask(SIG_BLOCK, &children.signals, &children.old_mask);
	(void)signal(SIGCHLD, SIG_DFL);
	r = children_start(&children);
	if (r < 0)
		return command_fail(foreground->command, r, "cannot start a process: %s",
				    strerror(-r));
	while (children.node) {
		int number = sigwaitinfo(&children.signals, NULL);

		if (number == SIGCHLD)
			children_reap(&children);
		else if (number == SIGHUP)
			(void)kill(children.node, SIGHUP);
		else if (number > 0)
			stop(&children);
	}
	children_finish(&children);
	return children.exit_code;
}
