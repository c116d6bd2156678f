/* The launcher of a command. launch.h lists the packets that it exchanges with exec.c. */
#include "launch.h"

#include "../../../runtime/libcell/call/callstate.h"
#include "../../../runtime/libcell/transport/sock.h"
#include "../../../runtime/machine/launcher.h"
#include "../child.h"
#include "rundir.h"
#include "uses.h"

#include <cell/cell.h>
#include <cell/extend.h>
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

struct launcher {
	struct child child;
	struct command_rundir rundir;
	int outside;
	int control; /* or -1 */
};

static int secrets_receive(struct launcher *launcher, struct cell_error *err)
{
	static char text[LAUNCH_PACKET_MAX + 1];

	for (;;) {
		struct sock_packet packet;
		const int r =
			sock_recv(launcher->outside, text, LAUNCH_PACKET_MAX, &packet, NULL);
		char *equals;

		if (r == SOCK_WAIT) {
			(void)poll(&(struct pollfd){ .fd = launcher->outside,
						     .events = POLLIN },
				   1, -1);
			continue;
		}
		if (r != 0)
			return cell_fail(err, CELL_UNAVAILABLE, "`cell exec` has ended");
		text[packet.len] = '\0';
		equals = strchr(text, '=');
		if (!equals) {
			launcher->control = packet.n_fds ? packet.fds[0] : -1;
			return 0;
		}
		*equals = '\0';
		if (setenv(text, equals + 1, 1) < 0)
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
	(void)signal(SIGPIPE, SIG_DFL);
	(void)sigemptyset(&none);
	(void)sigprocmask(SIG_SETMASK, &none, NULL);
	venv_execvp(argv);
	fprintf(stderr, "cannot execute '%s' in the sandbox: %s\n", argv[0], strerror(errno));
	_exit(errno == ENOENT ? EXIT_NOT_FOUND : EXIT_NOT_RUN);
}

/* Pass on the signals that `cell exec` sends. Its end kills the command. */
static void signals_pass(struct cell_call *call, void *userdata)
{
	const struct launcher *launcher = userdata;
	const struct child *child = &launcher->child;
	ssize_t len = 1;

	cell_idle_begin(call);
	while (len > 0 && cell_wait_readable(call, launcher->outside) == 0 &&
	       child_is_running(child)) {
		uint8_t number = SIGKILL;

		len = recv(launcher->outside, &number, 1, 0);
		if (kill(-child->pid, number) < 0)
			child_signal(child, number);
	}
	cell_idle_end(call);
}

static int command_follow(struct launcher *launcher, struct cell_call *call, int signals)
{
	int r = cell_spawn_task(call, signals_pass, launcher);

	while (r == 0 && child_is_running(&launcher->child)) {
		r = cell_wait_readable(call, signals);
		if (launch_signal_read(signals) == SIGCHLD)
			(void)child_reap(&launcher->child);
	}
	return r;
}

static int uses_serve(struct launcher *launcher, struct cell_call *call)
{
	int r = launch_node_join(call, launcher->control);

	(void)unsetenv(CONTROL_VARIABLE);
	if (r == 0)
		r = tcp_uses_carry(call);
	if (r < 0)
		return r;
	r = command_rundir_open(&launcher->rundir, call, launcher->control);
	/* Some sandboxes have no Unix sockets. There, a call says that it finds no node. */
	return r == -EPERM || r == -EACCES ? 0 : r;
}

static int run(struct launcher *launcher, struct cell_call *call, char *const *argv)
{
	static const char *const ours[] = { "CELL_START_CHECK", LAUNCHER_SECRETS_VARIABLE,
					    LAUNCHER_HOSTS_VARIABLE };
	struct cell_error *err = cell_error_slot(call);
	const int signals = launch_signals_open(err);
	const int outside = launcher->outside;
	int r;

	if (signals < 0)
		return signals;
	call->root->rt->wake_mode = WAKE_MODE_SLEEP;
	call->root->rt->reaps_children = true;
	for (size_t i = 0; i < sizeof ours / sizeof *ours; i++)
		(void)unsetenv(ours[i]);
	if (fcntl(outside, F_SETFD, FD_CLOEXEC) < 0 || fcntl(outside, F_SETFL, 0) < 0)
		return cell_fail(err, -errno, "only `cell exec` runs a command");
	r = secrets_receive(launcher, err);
	if (r == 0 && launcher->control >= 0)
		r = uses_serve(launcher, call);
	if (r == 0)
		r = sockets_send(outside, err);
	if (r < 0)
		return r;
	launcher->child.pid = fork();
	if (launcher->child.pid < 0)
		return cell_fail(err, -errno, "starting '%s': %s", argv[0], strerror(errno));
	if (launcher->child.pid == 0)
		command_become(argv);
	return command_follow(launcher, call, signals);
}

int launch_command(char *const *argv)
{
	static struct launcher launcher;
	struct cell_call *call;
	int r;

	launcher.outside = atoi(getenv(CONTROL_VARIABLE) ?: "-1");
	/* libcell would take that socket for cellcore's. */
	(void)unsetenv(CONTROL_VARIABLE);
	call = cell_open("cell exec");
	r = cell_error(call)->code;
	if (r == 0)
		r = run(&launcher, call, argv);
	if (r < 0)
		fprintf(stderr, "cell-host: %s\n", cell_error(call)->text);
	command_rundir_close(&launcher.rundir, call);
	cell_close(call);
	if (r < 0)
		return W_EXITCODE(EXIT_NOT_RUN, 0);
	return launcher.child.status;
}
