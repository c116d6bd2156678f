#include "guard.h"

#include <cell/internal/fd.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "build.h"
#include "seccomp.h"
#include "watch.h"

#define TRACE_OPTIONS                                                                        \
	(PTRACE_O_TRACESECCOMP | PTRACE_O_TRACESYSGOOD | PTRACE_O_TRACEFORK |                \
	 PTRACE_O_TRACEVFORK | PTRACE_O_TRACECLONE | PTRACE_O_EXITKILL)
#define SYSCALL_STOP (SIGTRAP | 0x80)

/* The calls that have started and not returned. A slot with pid 0 is free. */
static struct watched_call pending[BUILD_TASKS];

static struct watched_call *pending_find(pid_t pid)
{
	for (size_t i = 0; i < BUILD_TASKS; i++)
		if (pending[i].pid == pid)
			return &pending[i];
	return NULL;
}

/* START_FD has a byte if the guard traces us. Without a tracer, watched calls would fail. */
static _Noreturn void command_exec(char *const *argv, int start_fd)
{
	const struct seccomp_options options = { .network = true };
	sigset_t none;
	char byte;
	int r = read(start_fd, &byte, 1) == 1 ? watch_install() : 0;

	for (int i = 1; i < NSIG; i++)
		(void)signal(i, SIG_DFL);
	(void)sigemptyset(&none);
	(void)sigprocmask(SIG_SETMASK, &none, NULL);
	(void)setsid();
	(void)umask(022);
	closefrom(STDERR_FILENO + 1);
	if (r == 0)
		r = seccomp_install(&options);
	if (r == 0 && execvp(argv[0], argv) < 0)
		r = -errno;
	fprintf(stderr, "cannot run '%s': %s\n", argv[0], strerror(-r));
	_exit(127);
}

static int command_start(char *const *argv, pid_t *ret_pid)
{
	int start[2], r = 0;
	bool is_traced;
	pid_t pid;

	if (pipe2(start, O_CLOEXEC) < 0 || (pid = fork()) < 0)
		return -errno;
	if (pid == 0) {
		fd_close(&start[1]);
		command_exec(argv, start[0]);
	}
	is_traced = ptrace(PTRACE_SEIZE, pid, 0L, (long)TRACE_OPTIONS) == 0;
	/* We run without a filter, so the build must not reach /proc/1/mem. */
	if (prctl(PR_SET_DUMPABLE, 0, 0, 0, 0) < 0)
		return -errno;
	if (is_traced)
		r = fd_write_all(start[1], "", 1);
	fd_close(&start[0]);
	fd_close(&start[1]);
	*ret_pid = pid;
	return r;
}

static bool syscall_get(pid_t pid, struct __ptrace_syscall_info *ret)
{
	return ptrace(PTRACE_GET_SYSCALL_INFO, pid, sizeof *ret, ret) > 0;
}

/* Returns whether we want to see the call's result. */
static bool call_begin(pid_t pid)
{
	struct watched_call *call = pending_find(0);
	struct __ptrace_syscall_info info;

	if (!call || !syscall_get(pid, &info))
		return false;
	*call = (struct watched_call){ .pid = pid, .rule = info.seccomp.ret_data };
	memcpy(call->args, info.seccomp.args, sizeof call->args);
	return true;
}

/* PID's call has returned, or PID has died. */
static int call_end(pid_t pid, struct cell_error *err)
{
	struct watched_call *call = pending_find(pid);
	struct __ptrace_syscall_info info;
	int r = 0;

	if (!call)
		return 0;
	if (syscall_get(pid, &info))
		r = watch_check(call, info.exit.rval, err);
	call->pid = 0;
	return r;
}

static int on_stop(pid_t pid, int status, struct cell_error *err)
{
	int event = status >> 16, number = WSTOPSIG(status);
	int r = number == SYSCALL_STOP ? call_end(pid, err) : 0;

	if (r < 0)
		return r;
	if (event == PTRACE_EVENT_SECCOMP && call_begin(pid))
		(void)ptrace(PTRACE_SYSCALL, pid, 0L, 0L);
	else if (event == PTRACE_EVENT_STOP && number != SIGTRAP)
		(void)ptrace(PTRACE_LISTEN, pid, 0L, 0L); /* stopped until SIGCONT */
	else if (event || number == SYSCALL_STOP)
		(void)ptrace(PTRACE_CONT, pid, 0L, 0L);
	else
		(void)ptrace(PTRACE_CONT, pid, 0L, (long)number);
	return 0;
}

static int command_result(int status, struct cell_error *err)
{
	if (WIFSIGNALED(status))
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "the build was killed by signal %d", WTERMSIG(status));
	if (WEXITSTATUS(status) != 0)
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "the build failed with status %d", WEXITSTATUS(status));
	return 0;
}

int guard_run(char *const *argv, struct cell_error *err)
{
	pid_t command = 0;
	int r = command_start(argv, &command);

	if (r < 0)
		return cell_fail(err, r, "starting the build: %s", strerror(-r));
	while (r == 0) {
		int status;
		pid_t pid = waitpid(-1, &status, __WALL);

		if (pid < 0)
			return cell_fail(err, -errno, "waitpid: %s", strerror(errno));
		if (pid == command && !WIFSTOPPED(status))
			return command_result(status, err);
		r = WIFSTOPPED(status) ? on_stop(pid, status, err) : call_end(pid, err);
	}
	return r;
}
