/* The three streams are files in memory, so no pipe can fill up and nothing needs polling. */
#include "process.h"

#include "../base/memory.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/pidfd.h>
#include <cell/internal/subprocess.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>

#define EXIT_NOT_STARTED 127
#define WATCH_EVERY_MS   250

static void apply_limits(const struct process *process)
{
	const struct rlimit size = { process->file_max_bytes, process->file_max_bytes };

	if (process->file_max_bytes) {
		(void)setrlimit(RLIMIT_FSIZE, &size);
		(void)setrlimit(RLIMIT_CORE, &(struct rlimit){ 0 });
	}
	if (process->outlives_us)
		(void)setsid();
	else
		(void)prctl(PR_SET_PDEATHSIG, SIGTERM);
	/* The limit also holds for the user's logs, which must not kill it. */
	(void)signal(SIGXFSZ, SIG_IGN);
	(void)signal(SIGALRM, SIG_DFL);
	/* The timer survives exec. */
	(void)alarm(PROCESS_TIMEOUT_S);
}

static _Noreturn void execute(const struct process *process, int in, int out, int errors)
{
	apply_limits(process);
	for (const char *const *at = process->environment; at && *at; at++)
		if (strchr(*at, '=') ? putenv(string_copy(*at)) : unsetenv(*at))
			_exit(EXIT_NOT_STARTED);
	if ((!process->input || dup2(in, STDIN_FILENO) >= 0) &&
	    dup2(out, STDOUT_FILENO) >= 0 && dup2(errors, STDERR_FILENO) >= 0)
		execvp(process->argv[0], (char *const *)process->argv);
	_exit(EXIT_NOT_STARTED);
}

/* The start of FD as one line. A server may have written it, so control bytes go. */
static const char *complaint(int fd)
{
	char *text = memory_alloc(CELL_ERROR_TEXT_MAX);
	ssize_t n = pread(fd, text, CELL_ERROR_TEXT_MAX - 1, 0);
	size_t len = 0;

	for (ssize_t i = 0; i < n; i++)
		if ((unsigned char)text[i] > ' ')
			text[len++] = text[i];
		else if (len && text[len - 1] != ' ')
			text[len++] = ' ';
	text[len - (len && text[len - 1] == ' ')] = '\0';
	return len ? text : "failed without a message";
}

/* Wait until PID ends, or has to. Returns whether it had to. */
static bool watch(const struct process *process, pid_t pid)
{
	cell_cleanup(fd_close) int fd = pidfd_open(pid, 0);

	while (fd >= 0 && poll(&(struct pollfd){ fd, POLLIN, 0 }, 1, WATCH_EVERY_MS) <= 0)
		if (process->has_written_too_much(process->userdata))
			return kill(pid, SIGKILL) == 0;
	return false;
}

static int await(pid_t pid, const char *name, int errors, struct cell_error *err)
{
	int status;

	if (subprocess_wait(pid, &status) < 0)
		return cell_fail(err, -errno, "waiting for %s: %m", name);
	if (WIFSIGNALED(status) && WTERMSIG(status) == SIGALRM)
		return cell_fail(err, CELL_DEADLINE_EXCEEDED, "%s did not finish within %d s",
				 name, PROCESS_TIMEOUT_S);
	if (WIFSIGNALED(status))
		return cell_fail(err, CELL_INTERNAL, "%s: %s", name,
				 strsignal(WTERMSIG(status)));
	if (WEXITSTATUS(status) == EXIT_NOT_STARTED)
		return cell_fail(err, CELL_FAILED_PRECONDITION, "cannot run %s; install it",
				 name);
	if (WEXITSTATUS(status))
		return cell_fail(err, CELL_UNKNOWN, "%s: %s", name, complaint(errors));
	return 0;
}

static int collect(struct process *process, int fd, struct cell_error *err)
{
	struct stat file;

	if (fstat(fd, &file) == 0) {
		process->output_len = (size_t)file.st_size;
		process->output = memory_alloc(process->output_len + 1);
		if (pread(fd, process->output, process->output_len, 0) == file.st_size)
			return 0;
	}
	return cell_fail(err, -EIO, "cannot read the output of %s", process->argv[0]);
}

int process_call(struct process *process, struct cell_error *err)
{
	cell_cleanup(fd_close) int in = memfd_create("stdin", MFD_CLOEXEC);
	cell_cleanup(fd_close) int out = memfd_create("stdout", MFD_CLOEXEC);
	cell_cleanup(fd_close) int errors = memfd_create("stderr", MFD_CLOEXEC);
	const char *name = process->argv[0];
	bool is_stopped;
	pid_t pid;
	int r = in < 0 || out < 0 || errors < 0 ? -errno : 0;

	if (r == 0 && process->input)
		r = fd_write_all_at(in, process->input, strlen(process->input), 0);
	if (r < 0)
		return cell_fail(err, r, "starting %s: %s", name, strerror(-r));

	pid = fork();
	if (pid < 0)
		return cell_fail(err, -errno, "starting %s: %m", name);
	if (pid == 0)
		execute(process, in, out, errors);
	is_stopped = process->has_written_too_much && watch(process, pid);
	r = await(pid, name, errors, err);
	if (is_stopped)
		return cell_fail(err, -EFBIG, "%s has written too much", name);
	if (process->file_max_bytes &&
	    lseek(out, 0, SEEK_END) >= (off_t)process->file_max_bytes)
		return cell_fail(err, -EFBIG, "the output of %s is too large", name);
	return r < 0 ? r : collect(process, out, err);
}
