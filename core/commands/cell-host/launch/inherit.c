/* The lists, sockets and signals that a launcher gets from the process that starts it. */
#include "launch.h"

#include "../../../runtime/libcell/call/callstate.h"
#include "../../../runtime/libcell/call/client.h"
#include "../../../runtime/libcell/call/inherited.h"
#include "../../../runtime/machine/launcher.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/signalfd.h>
#include <unistd.h>

int launch_list_take(const char *variable, struct cell_arena *arena, const char ***ret_words,
		     size_t *ret_n, struct cell_error *err)
{
	char *rest = cell_arena_strdup(arena, getenv(variable) ?: ""), *word;
	const char **words =
		cell_arena_calloc(arena, strlen(rest ?: "") / 2 + 2, sizeof *words);
	size_t n = 0;

	if (!rest || !words)
		return no_memory(err, "%s", variable);
	(void)unsetenv(variable);
	while ((word = strtok_r(rest, " ", &rest)))
		words[n++] = word;
	*ret_words = words;
	*ret_n = n;
	return 0;
}

int launch_sockets_take(struct cell_arena *arena, int **ret_fds, size_t *ret_n,
			struct cell_error *err)
{
	const char **words = NULL;
	size_t n = 0;
	int *fds, r = launch_list_take(LAUNCHER_SOCKETS_VARIABLE, arena, &words, &n, err);

	if (r < 0)
		return r;
	fds = cell_arena_calloc(arena, n + 1, sizeof *fds);
	if (!fds)
		return no_memory(err, "the proxy's sockets");
	for (size_t i = 0; i < n; i++) {
		fds[i] = atoi(words[i]);
		if (fcntl(fds[i], F_SETFD, FD_CLOEXEC) < 0)
			return cell_fail(err, -errno, "the proxy's socket %d: %s", fds[i],
					 strerror(errno));
	}
	*ret_fds = fds;
	*ret_n = n;
	return 0;
}

static int control_name(int fd, struct cell_error *err)
{
	char number[16];

	(void)snprintf(number, sizeof number, "%d", fd);
	if (setenv(CONTROL_VARIABLE, number, 1) < 0)
		return no_memory(err, "the environment");
	return 0;
}

int launch_node_join(struct cell_call *call, int control)
{
	struct cell_error *err = cell_error_slot(call);
	struct connection *joined;
	int own, r = inherited_attach(control, &own, err);

	if (r == 0)
		r = control_name(own, err);
	if (r == 0)
		r = runtime_control(call->root->rt, call, UINT64_MAX, &joined);
	if (r < 0)
		return r;
	return control_name(control, err);
}

int launch_signals_open(struct cell_error *err)
{
	static const int numbers[] = { SIGCHLD, SIGTERM, SIGINT,  SIGHUP,
				       SIGQUIT, SIGUSR1, SIGUSR2, SIGWINCH };
	sigset_t set;
	int fd;

	(void)sigemptyset(&set);
	for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++)
		(void)sigaddset(&set, numbers[i]);
	(void)sigprocmask(SIG_BLOCK, &set, NULL);
	(void)signal(SIGCHLD, SIG_DFL);
	fd = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
	return fd < 0 ? cell_fail(err, -errno, "waiting for signals: %s", strerror(errno))
		      : fd;
}

int launch_signal_read(int fd)
{
	struct signalfd_siginfo info;

	return read(fd, &info, sizeof info) == sizeof info ? (int)info.ssi_signo : 0;
}
