#include "node.h"

#include "../account.h"

#include <cell/cell.h>
#include <cell/internal/pidfd.h>
#include <core.cell.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define END_MS 30000

/* Start a program of the build. It gets SIGTERM when we end, and its output is dropped. */
static pid_t program_start(const char *const argv[])
{
	char path[512];
	pid_t parent = getpid();
	pid_t pid;

	(void)snprintf(path, sizeof path, "%s/bin/%s", bench_build_dir(), argv[0]);
	pid = fork();
	if (pid < 0)
		bench_die("fork: %s", strerror(errno));
	if (pid > 0)
		return pid;
	(void)prctl(PR_SET_PDEATHSIG, SIGTERM);
	if (getppid() != parent)
		_exit(1);
	(void)dup2(open("/dev/null", O_WRONLY | O_CLOEXEC), STDOUT_FILENO);
	(void)execv(path, (char *const *)(uintptr_t)argv);
	bench_die("starting %s: %s", path, strerror(errno));
}

pid_t node_start(const struct scale_side *side)
{
	const char *argv[] = { "cellcore",   "--rundir", side->rundir,
			       "--statedir", side->data, NULL };
	char path[128];
	pid_t core;

	/* All clients are one user's, and share a quota. */
	bench_write_file(
		side->rundir, "node.conf",
		"[node]\nname = bench-%d\ncells = %s:%s/cells\n"
		"[quota owner]\nconnections = 4096\nring-bytes = 1G\npending = 4096\n",
		(int)getpid(), side->rundir, bench_build_dir());
	bench_write_file(
		side->rundir, "echo.cell",
		"[cell]\nname = echo\nsummary = answers the benchmark\n"
		"exec = %s/tests/bench/bench_cell\nrestart = always\nmax-instances = 1\n",
		bench_build_dir());
	(void)setenv("CELL_RUNDIR", side->rundir, 1);
	(void)setenv("CELL_LOG", "err", 1);
	(void)unsetenv("CELL_WAKE");
	core = program_start(argv);
	(void)snprintf(path, sizeof path, "%s/core.sock", side->rundir);
	bench_await_listener(path, SOCK_SEQPACKET);
	return core;
}

pid_t node_pid(struct cell_call *call, const char *cell)
{
	const struct core_spawn_request request = { .cell = cell, .only_if_none = true };
	struct core_instance_info info;

	account_must(call, core_spawn(call, &request, &info), "starting a cell");
	if (info.pid == 0)
		bench_die("%s has no process", cell);
	return (pid_t)info.pid;
}

void node_kill(struct cell_call *call, const char *cell)
{
	struct pollfd ended = { .fd = pidfd_open(node_pid(call, cell), 0), .events = POLLIN };

	if (ended.fd < 0 || pidfd_send_signal(ended.fd, SIGKILL, NULL, 0) < 0)
		bench_die("killing %s: %s", cell, strerror(errno));
	if (poll(&ended, 1, END_MS) != 1)
		bench_die("%s has not ended", cell);
	(void)close(ended.fd);
}

void node_db(const char *verb, const char *table)
{
	const char *argv[] = { "cell", "db", verb, table, NULL };
	pid_t pid = program_start(argv);
	int status;

	if (waitpid(pid, &status, 0) != pid || status != 0)
		bench_die("`cell db %s` failed", verb);
}
