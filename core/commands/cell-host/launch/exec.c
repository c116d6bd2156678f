/*
 * The outside of a command's sandbox. It runs as the node's owner, who may read all secrets
 * and reach all hosts. So it must keep to the cell's rights by itself.
 */
#include "launch.h"

#include "../../../runtime/libcell/call/callstate.h"
#include "../../../runtime/libcell/transport/sock.h"
#include "../../../runtime/machine/launcher.h"
#include "proxy.h"
#include "sandbox.h"
#include "secrets.h"
#include "terminal.h"
#include "uses.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/held.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include <outside.cell.h>
#include <secret.cell.h>

/* The kernel sends it when our parent dies. */
#define SIGNAL_ORPHANED SIGUSR1

struct exec {
	struct cell_call *call;
	struct sandbox sandbox;
	struct terminal terminal;
	struct proxy proxy;
	char *entries[CELL_MANIFEST_LIST_MAX]; /* one for each word of `secret-env` */
	int link;                              /* to the launcher */
	int control;                           /* for the launcher; or -1 */
	int status;
};

/* ---- the cell's rights ---- */

static int grant_check(struct cell_call *call, const struct secret_listing *listing,
		       const char *cell, const char *name)
{
	for (size_t i = 0; i < listing->n_secrets; i++) {
		const struct secret_info *info = &listing->secrets[i];

		if (strcmp(info->name, name) != 0)
			continue;
		if (strings_have(info->cells, info->n_cells, cell))
			return 0;
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "%s may not read secret %s; run: cell secret grant %s %s",
				   cell, name, name, cell);
	}
	return cell_refuse(call, CELL_NOT_FOUND,
			   "this node has no secret %s; run: cell secret set %s --cell %s",
			   name, name, cell);
}

static int secrets_get(struct exec *exec)
{
	const struct cell_manifest *manifest = exec->sandbox.manifest;
	struct secret_listing listing;
	int err;

	if (!manifest->n_secret_env)
		return 0;
	err = secret_list(cell_to(exec->call, "secret", 0), &listing);
	for (size_t i = 0; !err && i < manifest->n_secret_env; i++) {
		const char *word = manifest->secret_env[i];

		err = grant_check(exec->call, &listing, manifest->name, secret_of_word(word))
			      ?: secret_entry_get(exec->call, word, &exec->entries[i]);
	}
	return err;
}

/* egress holds the proxy's connections in a copy. These would go past it. */
static int copy_check(const struct exec *exec)
{
	const struct sandbox *sandbox = &exec->sandbox;

	if (sandbox->manifest->network == CELL_NETWORK_HOST ||
	    strcmp(sandbox->node.sandbox, "none") == 0)
		return held_check(exec->call, HELD_NETWORK);
	return 0;
}

/* An older cellcore gives no socket. Then we carry the `tcp:` lines, as the node's owner. */
static int control_get(struct exec *exec)
{
	const struct cell_manifest *manifest = exec->sandbox.manifest;
	const struct outside_command command = { .manifest = manifest->path };
	int err;

	if (!manifest->n_uses)
		return 0;
	err = node_ask_descriptor(exec->call, &outside_methods[1], &command,
				  &(struct outside_admitted){ 0 }, &exec->control);
	return err == CELL_UNIMPLEMENTED ? 0 : err;
}

/* ---- the launcher ---- */

static bool text_send(const struct exec *exec, const char *text, int fd)
{
	const struct iovec part = { .iov_base = (void *)(uintptr_t)text,
				    .iov_len = strlen(text) };
	int r;

	while ((r = sock_send(exec->link, &part, 1, &fd, fd >= 0, NULL)) == SOCK_WAIT)
		if (cell_wait_writable(exec->call, exec->link) < 0)
			return false;
	return r == 0;
}

/* If the launcher does not answer, cell-sandbox has said why, and its status tells of it. */
static int launcher_meet(struct exec *exec)
{
	const struct cell_manifest *manifest = exec->sandbox.manifest;
	int fds[CELL_MANIFEST_LIST_MAX + PROXY_SOCKETS_MAX];
	size_t n = 0, n_uses = 0;

	for (size_t i = 0; i < manifest->n_secret_env; i++)
		if (!text_send(exec, exec->entries[i], -1))
			return 0;
	if (!text_send(exec, LAUNCH_END, exec->control))
		return 0;
	while (cell_wait_readable(exec->call, exec->link) == 0) {
		struct sock_packet packet;
		const int r = sock_recv(exec->link, (char[1]){ 0 }, 1, &packet, NULL);

		if (r == SOCK_WAIT)
			continue;
		if (r != 0 || packet.n_fds != 1 || n == sizeof fds / sizeof *fds)
			break;
		fds[n++] = packet.fds[0];
	}
	cell_log_init(manifest->name);
	for (size_t i = 0; exec->control < 0 && i < manifest->n_uses && n_uses < n; i++) {
		const struct tcp_use use = { .cell = manifest->uses[i].cell,
					     .fd = fds[n_uses] };

		if (!manifest->uses[i].tcp_port)
			continue;
		if (tcp_use_carry(exec->call, use) < 0)
			return -ENOMEM;
		n_uses++;
	}
	exec->proxy.cell = manifest->name;
	exec->proxy.is_owners = true;
	exec->proxy.names.hosts = manifest->hosts;
	exec->proxy.names.n_hosts = manifest->n_hosts;
	return proxy_start(&exec->proxy, exec->call, fds + n_uses, n - n_uses);
}

static int sandbox_follow(struct exec *exec, int signals)
{
	while (waitpid(exec->sandbox.pid, &exec->status, WNOHANG) == 0) {
		const int r = cell_wait_readable(exec->call, signals);
		uint8_t number = (uint8_t)launch_signal_read(signals);

		if (r < 0)
			return r;
		if (number == SIGNAL_ORPHANED)
			number = SIGKILL;
		if (number == SIGWINCH)
			terminal_resize(&exec->terminal);
		else if (number && number != SIGCHLD)
			(void)send(exec->link, &number, 1, MSG_NOSIGNAL);
	}
	return 0;
}

static int command_run(struct exec *exec, char *const *argv)
{
	struct cell_error *err = cell_error_slot(exec->call);
	cell_cleanup(fd_close) int signals = launch_signals_open(err);
	int ends[2], r;

	if (signals < 0)
		return signals;
	(void)prctl(PR_SET_PDEATHSIG, SIGNAL_ORPHANED);
	r = terminal_open(&exec->terminal, exec->call)
		    ?: sock_pair(ends, SOCK_SEQPACKET, err);
	if (r < 0)
		return r;
	exec->link = ends[0];
	r = sandbox_start(&exec->sandbox, argv, ends[1], exec->terminal.slave);
	fd_close(&ends[1]);
	if (r < 0)
		return r;
	/* libcell would take this process for a cell. */
	(void)unsetenv("CELL_CONTROL_FD");
	return launcher_meet(exec) ?: sandbox_follow(exec, signals);
}

int exec_run(const char *path, char *const *argv)
{
	static struct exec exec = { .terminal = { .master = -1, .slave = -1 },
				    .link = -1,
				    .control = -1 };
	int r, code;

	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	/* The secrets pass through this process, so it leaves no core dump. */
	(void)prctl(PR_SET_DUMPABLE, 0);
	exec.call = cell_open("cell exec");
	r = sandbox_open(&exec.sandbox, exec.call, path);
	if (r == 0)
		r = copy_check(&exec) ?: secrets_get(&exec);
	if (r == 0)
		r = control_get(&exec);
	if (r == 0)
		r = command_run(&exec, argv);
	terminal_finish(&exec.terminal);
	fd_close(&exec.link);
	fd_close(&exec.control);
	sandbox_stop(&exec.sandbox);
	code = cell_exit(exec.call, r);
	cell_manifest_free(exec.sandbox.manifest);
	proxy_deinit(&exec.proxy);
	return r < 0 ? W_EXITCODE(code, 0) : exec.status;
}
