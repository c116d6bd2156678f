/*
 * The launcher of an instance. The program gets the control socket, and says Ready itself.
 * The launcher calls other cells as a further thread of it would. It stays the parent, so
 * that the instance ends if either of the two does.
 */
#include "launch.h"

#include "../../../runtime/libcell/call/callstate.h"
#include "../../../runtime/machine/launcher.h"
#include "../child.h"
#include "proxy.h"
#include "secrets.h"
#include "uses.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/memory.h>
#include <stdlib.h>
#include <sys/wait.h>

static int secrets_set(struct cell_call *call)
{
	const char **words = NULL;
	size_t n = 0;
	int r = launch_list_take(LAUNCHER_SECRETS_VARIABLE, cell_arena(call), &words, &n,
				 cell_error_slot(call));

	for (size_t i = 0; r == 0 && i < n; i++) {
		char *entry;

		r = secret_entry_get(call, words[i], &entry);
		if (r < 0)
			return r;
		entry = strdup(entry); /* the environment outlives the call */
		if (!entry || putenv(entry) != 0)
			return no_memory(cell_error_slot(call), "the environment");
		r = secret_entry_watch(call, words[i], entry);
	}
	return r;
}

static int proxy_take(struct cell_call *call, struct proxy *proxy)
{
	struct cell_error *err = cell_error_slot(call);
	const char **hosts = NULL;
	size_t n_fds = 0;
	int *fds = NULL;
	int r = launch_list_take(LAUNCHER_HOSTS_VARIABLE, cell_arena(call), &hosts,
				 &proxy->names.n_hosts, err);

	if (r < 0)
		return r;
	proxy->names.hosts = hosts;
	r = launch_sockets_take(cell_arena(call), &fds, &n_fds, err);
	if (r < 0)
		return r;
	return proxy_start(proxy, call, fds, n_fds);
}

static int child_follow(struct cell_call *call, struct child *child, int signals)
{
	while (child_is_running(child)) {
		const int r = cell_wait_readable(call, signals);
		const int number = launch_signal_read(signals);

		if (r < 0)
			return r;
		if (number == SIGCHLD)
			(void)child_reap(child);
		else if (number)
			child_signal(child, number);
	}
	return 0;
}

static int run(struct cell_call *call, struct proxy *proxy, struct child *child,
	       char *const *argv)
{
	struct cell_error *err = cell_error_slot(call);
	const int control = atoi(getenv(CONTROL_VARIABLE) ?: "-1");
	cell_cleanup(fd_close) int signals = launch_signals_open(err);
	int r;

	if (signals < 0)
		return signals;
	/* Polling a ring would take the program's CPU. */
	call->root->rt->wake_mode = WAKE_MODE_SLEEP;
	call->root->rt->reaps_children = true;
	r = launch_node_join(call, control);
	if (r == 0)
		r = secrets_set(call);
	if (r == 0)
		r = tcp_uses_carry(call);
	if (r == 0)
		r = proxy_take(call, proxy);
	if (r == 0)
		r = child_start(child, argv, STDERR_FILENO, err);
	if (r < 0)
		return r;
	/* cellcore must see it when the program closes its copy. */
	(void)close(control);
	return child_follow(call, child, signals);
}

int launch_instance(char *const *argv)
{
	static struct proxy proxy;
	struct child child = { 0 };
	struct cell_call *call;
	int r, code;

	proxy.cell = getenv("CELL_NAME") ?: "cell-host";
	call = cell_open(proxy.cell);
	r = cell_error(call)->code;
	if (r == 0)
		r = run(call, &proxy, &child, argv);
	code = cell_exit(call, r);
	proxy_deinit(&proxy);
	if (r < 0)
		return W_EXITCODE(code, 0);
	return child.status;
}
