#include "child.h"

#include <cell/internal/fd.h>
#include <cell/internal/file.h>
#include <cell/internal/venv.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>

/* Among the flags in /proc/PID/stat. No header for programs has it. */
#define PF_EXITING 0x4

/* Runs in the child. Returns only if it fails, with errno. */
static int execute(char *const *argv, int output, pid_t parent)
{
	sigset_t none;

	if (prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 || dup2(output, STDOUT_FILENO) < 0 ||
	    dup2(output, STDERR_FILENO) < 0)
		return errno;
	if (getppid() != parent)
		return ESRCH;
	(void)sigemptyset(&none);
	(void)sigprocmask(SIG_SETMASK, &none, NULL);
	venv_execvp(argv);
	return errno;
}

/* Returns the pid, or -errno. A pipe that is closed on exec brings the child's errno. */
static pid_t spawn(char *const *argv, int output)
{
	pid_t parent = getpid(), pid;
	int report[2], error;

	if (pipe2(report, O_CLOEXEC) < 0)
		return -errno;
	pid = fork();
	if (pid == 0) {
		error = execute(argv, output, parent);
		(void)fd_write_all(report[1], &error, sizeof error);
		_exit(127);
	}
	if (pid < 0)
		pid = -errno;
	fd_close(&report[1]);
	if (read(report[0], &error, sizeof error) == sizeof error)
		pid = -error;
	fd_close(&report[0]);
	return pid;
}

int child_start(struct child *child, char *const *argv, int output, struct cell_error *err)
{
	pid_t pid = spawn(argv, output);

	if (pid == -ENOENT && access(argv[0], F_OK) == 0)
		return cell_fail(err, pid, "cannot execute '%s': its interpreter is missing",
				 argv[0]);
	if (pid == -EAGAIN)
		return cell_fail(err, pid, "cannot start '%s': [limits] tasks is too low",
				 argv[0]);
	if (pid < 0)
		return cell_fail(err, pid, "cannot execute '%s': %s", argv[0],
				 strerror(-pid));
	*child = (struct child){ .pid = pid };
	return 0;
}

/* The kernel sets this flag before it closes the files, and sends SIGCHLD after that. */
static bool is_exiting(pid_t pid)
{
	char path[32], text[512];
	const char *after_name;
	unsigned flags = 0;

	(void)snprintf(path, sizeof path, "/proc/%d/stat", pid);
	if (file_read_text(path, text, sizeof text) < 0)
		return false;
	after_name = strrchr(text, ')');
	if (after_name)
		(void)sscanf(after_name, ") %*c %*d %*d %*d %*d %*d %u", &flags);
	return flags & PF_EXITING;
}

bool child_is_ending(const struct child *child)
{
	return child->has_ended || child->is_told_to_end || is_exiting(child->pid);
}

void child_signal(const struct child *child, int number)
{
	if (child_is_running(child))
		(void)kill(child->pid, number);
}

bool child_has_any(void)
{
	return waitid(P_ALL, 0, &(siginfo_t){ 0 }, WEXITED | WNOHANG | WNOWAIT) == 0;
}

/* A shell or a runtime tells of SIGTERM by its exit status. */
static bool is_failure(int status)
{
	if (WIFSIGNALED(status))
		return WTERMSIG(status) != SIGTERM;
	return status != 0 && WEXITSTATUS(status) != 128 + SIGTERM;
}

bool child_reap(struct child *child)
{
	bool was_running = child_is_running(child);
	int status;
	pid_t pid;

	while ((pid = waitpid(-1, &status, WNOHANG)) > 0) {
		child->has_failure |= child->is_told_to_end && is_failure(status);
		if (pid == child->pid && !child->has_ended) {
			child->has_ended = true;
			child->status = status;
		}
	}
	return was_running && child->has_ended;
}
