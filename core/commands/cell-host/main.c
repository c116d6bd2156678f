/*
 * cell-host: process 1 of a cell that is not written in C. To the node it is an ordinary
 * libcell server. Its handlers pass each call to the program, over one Unix stream.
 */
#include "../../runtime/machine/launcher.h"
#include "ending.h"
#include "host.h"
#include "launch/launch.h"

#include <cell/cell.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>

static const char usage[] =
	"usage: cell-host PROGRAM [ARG]...\n"
	"Serve PROGRAM as a cell. cellcore runs this command for a manifest that has\n"
	"\"language =\" or \"port =\" under [cell]; start such a cell with `cell run`.\n"
	"See cell-host(8).\n";

/*
 * End as the program did, so that cellcore reports it. Process 1 cannot kill itself; for a
 * sandbox, cellcore reads the exit code 128 + N as signal N.
 */
static int exit_like(int status)
{
	int number = WTERMSIG(status);
	sigset_t set;

	if (WIFEXITED(status))
		return WEXITSTATUS(status);
	(void)prctl(PR_SET_DUMPABLE, 0); /* the program's core dump is the useful one */
	(void)signal(number, SIG_DFL);
	(void)sigemptyset(&set);
	(void)sigaddset(&set, number);
	(void)sigprocmask(SIG_UNBLOCK, &set, NULL);
	(void)raise(number);
	return 128 + number;
}

static int run(char *const *argv)
{
	struct cell_call *call = cell_open(getenv("CELL_NAME") ?: "cell-host");
	struct host host;
	int status, r = cell_error(call)->code;

	if (r < 0)
		return cell_exit(call, r);
	r = host_start(&host, call, argv);
	if (r == 0)
		r = host.port.protocol ? port_register(&host) : host_register(&host);
	if (r == 0)
		r = cell_loop_run(call) ?: assist_describe(&host);
	status = ending_run(&host, r);
	host_deinit(&host);
	cell_close(call);
	return exit_like(status);
}

int main(int argc, char **argv)
{
	const char *first = argc > 1 ? argv[1] : "-";

	if (strcmp(first, "--help") == 0 || strcmp(first, "-h") == 0)
		return fputs(usage, stdout) < 0;
	if (strcmp(first, "--version") == 0)
		return printf("cell-host %s\n", cell_version()) < 0;
	if (strcmp(first, LAUNCHER_OPTION) == 0 && argc > 2 && getenv("CELL_CONTROL_FD"))
		return exit_like(launch_instance(argv + 2));
	if (strcmp(first, LAUNCHER_COMMAND_OPTION) == 0 && argc > 2)
		return exit_like(launch_command(argv + 2));
	if (strcmp(first, "--exec") == 0 && argc > 3)
		return exit_like(exec_run(argv[2], argv + 3));
	if (*first == '-' || !getenv("CELL_CONTROL_FD")) {
		(void)fputs(usage, stderr);
		return 2;
	}
	return run(argv + 1);
}
