/* The launcher of a command. launch.h lists the packets that it exchanges with exec.c. */
#include "launch.h"

#include "../../../runtime/libcell/transport/sock.h"
#include "../../../runtime/machine/launcher.h"
#include "../child.h"
#include "uses.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/venv.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

/* As in a shell. */
#define EXIT_NOT_RUN   126
#define EXIT_NOT_FOUND 127

static int secrets_receive(int outside, struct cell_error *err)
{
	static char packet[LAUNCH_PACKET_MAX + 1];

	for (;;) {
		const ssize_t len = recv(outside, packet, LAUNCH_PACKET_MAX, 0);
		char *equals;

		if (len <= 0)
			return cell_fail(err, CELL_UNAVAILABLE, "`cell exec` has ended");
		packet[len] = '\0';
		equals = strchr(packet, '=');
		if (!equals)
			return 0;
		*equals = '\0';
		if (setenv(packet, equals + 1, 1) < 0)
			return no_memory(err, "the environment");
	}
}

/* Send FD and close it. Without one, the packet ends the list. */
static int socket_send(int outside, int fd, struct cell_error *err)
{
	const struct iovec part = { .iov_base = (char[]){ LAUNCH_END }, .iov_len = 1 };
	int r;

	while ((r = sock_send(outside, &part, 1, &fd, fd >= 0, err)) == SOCK_WAIT)
		(void)poll(&(struct pollfd){ .fd = outside, .events = POLLOUT }, 1, -1);
	if (fd >= 0)
		(void)close(fd);
	return r;
}

static int sockets_send(int outside, struct cell_error *err)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct tcp_use *uses = NULL;
	size_t n = 0, n_uses = 0;
	int *fds = NULL;
	int r = launch_sockets_take(&arena, &fds, &n, err)
			?: tcp_uses_open(&arena, &uses, &n_uses, err);

	for (size_t i = 0; r == 0 && i < n_uses; i++)
		r = socket_send(outside, uses[i].fd, err);
	for (size_t i = 0; r == 0 && i < n; i++)
		r = socket_send(outside, fds[i], err);
	return r < 0 ? r : socket_send(outside, -1, err);
}

/* The command leads a session. If `cell exec` has made a terminal, that controls it. */
__attribute__((noreturn)) static void command_become(char *const *argv)
{
	sigset_t none;

	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	(void)setsid();
	if (isatty(STDIN_FILENO) && isatty(STDOUT_FILENO))
		(void)ioctl(STDIN_FILENO, TIOCSCTTY, 0);
	(void)sigemptyset(&none);
	(void)sigprocmask(SIG_SETMASK, &none, NULL);
	venv_execvp(argv);
	fprintf(stderr, "cannot execute '%s' in the sandbox: %s\n", argv[0], strerror(errno));
	_exit(errno == ENOENT ? EXIT_NOT_FOUND : EXIT_NOT_RUN);
}

static void command_follow(struct child *child, int outside, int signals)
{
	struct pollfd watched[] = { { .fd = signals, .events = POLLIN },
				    { .fd = outside, .events = POLLIN } };

	while (child_is_running(child)) {
		uint8_t number = SIGKILL;

		if (poll(watched, 2, -1) < 0)
			continue;
		if (watched[0].revents && launch_signal_read(signals) == SIGCHLD)
			(void)child_reap(child);
		if (!watched[1].revents || !child_is_running(child))
			continue;
		if (recv(outside, &number, 1, 0) <= 0)
			watched[1].fd = -1;
		if (kill(-child->pid, number) < 0)
			child_signal(child, number);
	}
}

static int run(struct child *child, char *const *argv, struct cell_error *err)
{
	static const char *const ours[] = { "CELL_CONTROL_FD", "CELL_START_CHECK",
					    LAUNCHER_SECRETS_VARIABLE,
					    LAUNCHER_HOSTS_VARIABLE };
	const int outside = atoi(getenv("CELL_CONTROL_FD") ?: "-1");
	const int signals = launch_signals_open(err);
	int r;

	if (signals < 0)
		return signals;
	for (size_t i = 0; i < sizeof ours / sizeof *ours; i++)
		(void)unsetenv(ours[i]);
	if (fcntl(outside, F_SETFD, FD_CLOEXEC) < 0 || fcntl(outside, F_SETFL, 0) < 0)
		return cell_fail(err, -errno, "only `cell exec` runs a command");
	r = secrets_receive(outside, err) ?: sockets_send(outside, err);
	if (r < 0)
		return r;
	child->pid = fork();
	if (child->pid < 0)
		return cell_fail(err, -errno, "starting '%s': %s", argv[0], strerror(errno));
	if (child->pid == 0)
		command_become(argv);
	command_follow(child, outside, signals);
	return 0;
}

int launch_command(char *const *argv)
{
	struct cell_error err = { 0 };
	struct child child = { 0 };

	if (run(&child, argv, &err) == 0)
		return child.status;
	fprintf(stderr, "cell-host: %s\n", err.text);
	return W_EXITCODE(EXIT_NOT_RUN, 0);
}
