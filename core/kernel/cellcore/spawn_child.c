#include "spawn_child.h"

#include "process.h"
#include "spawn.h"

#include "../../runtime/machine/etc_files.h"

#include <cell/internal/fd.h>
#include <cell/internal/log_output.h>
#include <cell/internal/text.h>
#include <cell/log.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

/* The child's descriptors. cell-sandbox keeps 0 to 3 for the cell. */
#define CHILD_CONTROL_FD 3
#define CHILD_STATUS_FD  4
#define CHILD_SOCKET_FD  5 /* the first of systemd's */
/* Above all of these, so that moving one into place never lands on another. */
#define CHILD_FD_ABOVE (CHILD_SOCKET_FD + DAEMON_SOCKETS_MAX)

void child_close(struct child *child)
{
	int *fds[] = { &child->control[0], &child->control[1], &child->log[0],
		       &child->log[1],     &child->status[0],  &child->status[1] };

	for (size_t i = 0; i < sizeof fds / sizeof fds[0]; i++)
		fd_close(fds[i]);
}

/* A pipe for the log cell; a file if the node has none, or for the log cell itself. */
static int child_log(const struct daemon *daemon, const char *cell, struct child *child,
		     struct cell_error *err)
{
	char path[PATH_MAX];

	if (strcmp(cell, daemon->conf.log) == 0 && getenv(LOG_OUTPUT_VARIABLE)) {
		child->log[1] = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 0);
		if (child->log[1] < 0)
			return cell_fail(err, -errno, "stderr of %s: %s", cell,
					 strerror(errno));
		return 0;
	}
	if (!daemon->conf.log[0] || strcmp(cell, daemon->conf.log) == 0) {
		(void)snprintf(path, sizeof path, "%s/log/%s.log", daemon->rundir, cell);
		child->log[1] = open(path,
				     O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NOCTTY |
					     O_NOFOLLOW,
				     0600);
		if (child->log[1] < 0)
			return cell_fail(err, -errno, "log file of %s: %s", cell,
					 strerror(errno));
		return 0;
	}
	/* A writer that finds the pipe full loses the line, and never waits. */
	if (pipe2(child->log, O_CLOEXEC | O_NONBLOCK) < 0)
		return cell_fail(err, -errno, "log pipe of %s: %s", cell, strerror(errno));
	return 0;
}

/* The cell finds its sockets in CELL_SOCKETS: "5=http 6=http.tls". */
static void child_sockets(struct daemon *daemon, const char *cell, struct child *child)
{
	child->socket_names = strbuf_new(&daemon->arena);
	for (size_t i = 0; i < daemon->n_sockets; i++) {
		const char *rest = text_after(daemon->sockets[i].name, cell);

		if (!rest || (*rest && *rest != '.'))
			continue;
		strbuf_put(&child->socket_names, "%s%d=%s",
			   child->n_sockets ? " " : "CELL_SOCKETS=",
			   CHILD_SOCKET_FD + child->n_sockets, daemon->sockets[i].name);
		child->sockets[child->n_sockets++] = daemon->sockets[i].fd;
	}
}

static int child_argv(struct daemon *daemon, const struct kernel_instance *instance,
		      struct child *child, struct cell_error *err)
{
	struct cell_arena *arena = &daemon->arena;
	const char *name = instance->cell->name;
	const char **argv =
		cell_arena_calloc(arena, 22 + 2 * DAEMON_SOCKETS_MAX, sizeof *argv);
	size_t n = 0;

	if (!argv)
		return cell_fail(err, -ENOMEM, "starting %s", name);
	argv[n++] = daemon->sandbox_program;
	argv[n++] = "--node";
	argv[n++] = daemon->conf.node;
	argv[n++] = "--cgroup";
	argv[n++] = daemon->group;
	if (daemon->cgroups.version != CELL_CGROUP_NONE) {
		argv[n++] = "--cgroup-root";
		argv[n++] = daemon->cgroups.path;
	}
	if (instance->cell->origin.is_second_name) {
		argv[n++] = "--name";
		argv[n++] = name;
	}
	argv[n++] = "--instance";
	argv[n++] = cell_arena_printf(arena, "%" PRIu64, instance->id);
	argv[n++] = "--state";
	argv[n++] = cell_arena_printf(arena, "%s/%s%s", daemon->statedir, name,
				      kernel_cell_state_suffix(instance->cell));
	argv[n++] = "--status-fd";
	argv[n++] = cell_arena_printf(arena, "%d", CHILD_STATUS_FD);
	for (int i = 0; i < child->n_sockets; i++) {
		argv[n++] = "--keep-fd";
		argv[n++] = cell_arena_printf(arena, "%d", CHILD_SOCKET_FD + i);
	}
	if (kernel_instance_is_owners(instance))
		argv[n++] = "--as-owner";
	else if (daemon->conf.sandbox != SANDBOX_BWRAP)
		argv[n++] = sandbox_mode_option(daemon->conf.sandbox);
	argv[n++] = kernel_instance_path(instance);
	for (size_t i = 0; i < n; i++)
		if (!argv[i])
			return cell_fail(err, -ENOMEM, "starting %s", name);
	child->argv = (char **)(uintptr_t)argv;
	return 0;
}

/* Variables that a cell must not inherit: ours, and the node's secrets. */
static bool env_is_ours(const char *entry)
{
	static const char *const names[] = { "CELL_RUNDIR=",
					     "CELL_STATEDIR=",
					     "CELL_CONTROL_FD=",
					     "CELL_CHECKED_USER=",
					     "CELL_OVERRIDES=",
					     "CELL_METERED=",
					     "NOTIFY_SOCKET=",
					     "WATCHDOG_",
					     "LISTEN_",
					     "CELL_SOCKETS=",
					     (ETC_COPIES_VARIABLE "=") };

	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
		if (strncmp(entry, names[i], strlen(names[i])) == 0)
			return true;
	return false;
}

static int child_env(struct daemon *daemon, struct child *child, struct cell_error *err)
{
	size_t n = 0, kept = 0;
	char **own;

	while (environ[n])
		n++;
	child->env = cell_arena_calloc(&daemon->arena, n + 9, sizeof *child->env);
	if (!child->env)
		return cell_fail(err, -ENOMEM, "copying the environment");
	for (size_t i = 0; i < n; i++)
		if (!env_is_ours(environ[i]))
			child->env[kept++] = environ[i];
	own = child->env + kept;
	own[0] = cell_arena_printf(&daemon->arena, "CELL_CONTROL_FD=%d", CHILD_CONTROL_FD);
	/* cell-sandbox refuses to show these two folders, and does not pass their names on.
	 */
	own[1] = cell_arena_printf(&daemon->arena, "CELL_RUNDIR=%s", daemon->rundir);
	own[2] = cell_arena_printf(&daemon->arena, "CELL_STATEDIR=%s", daemon->statedir);
	/* Not options, which an older cell-sandbox would refuse. */
	own[3] = cell_arena_printf(&daemon->arena, "CELL_CHECKED_USER=%s",
				   daemon->checked_user);
	own[4] = cell_arena_printf(&daemon->arena, "CELL_OVERRIDES=%s",
				   daemon->conf.overrides);
	own[5] = cell_arena_printf(&daemon->arena, "CELL_METERED=%d",
				   child->metered_bytes > 0);
	own[6] = cell_arena_printf(&daemon->arena, ETC_COPIES_VARIABLE "=%s", child->etc);
	own[7] = child->n_sockets ? child->socket_names.text : NULL;
	if (!own[0] || !own[1] || !own[2] || !own[3] || !own[4] || !own[5] || !own[6] ||
	    child->socket_names.failed)
		return cell_fail(err, -ENOMEM, "copying the environment");
	return 0;
}

/* The memory limit of MANIFEST, if it needs a meter; else 0. */
static uint64_t metered_bytes(const struct daemon *daemon,
			      const struct cell_manifest *manifest)
{
	if (!manifest || !manifest->count_page_cache || daemon->meters.alarms < 0 ||
	    (daemon->cgroups.controllers & CELL_CGROUP_MEMORY))
		return 0;
	return manifest->memory_bytes;
}

static const char *etc_folder(struct daemon *daemon, const struct cell_manifest *manifest)
{
	if (!manifest || manifest->network != CELL_NETWORK_HOST)
		return "";
	return daemon->hooks->etc_folder(daemon);
}

int child_prepare(struct daemon *daemon, const struct kernel_instance *instance,
		  struct child *child, struct cell_error *err)
{
	int r;

	*child = (struct child){ .control = { -1, -1 },
				 .log = { -1, -1 },
				 .status = { -1, -1 },
				 .parent = getpid() };
	child->metered_bytes = metered_bytes(daemon, kernel_instance_manifest(instance));
	child->etc = etc_folder(daemon, kernel_instance_manifest(instance));
	if (!kernel_instance_path(instance))
		return cell_fail(err, -ENOENT, "its manifest is gone");
	child_sockets(daemon, instance->cell->name, child);
	r = sock_pair(child->control, SOCK_SEQPACKET, err);
	if (r == 0)
		r = sock_pass_creds(child->control[0], err);
	if (r == 0 && pipe2(child->status, O_CLOEXEC | O_NONBLOCK) < 0)
		r = cell_fail(err, -errno, "status pipe: %s", strerror(errno));
	if (r == 0)
		r = child_log(daemon, instance->cell->name, child, err);
	if (r == 0)
		r = child_argv(daemon, instance, child, err);
	if (r == 0)
		r = child_env(daemon, child, err);
	return r;
}

/*
 * Copy the descriptors to high numbers first, so that none is overwritten before it is moved.
 * Only async-signal-safe calls are allowed from here to exec.
 */
void child_run(const struct child *child)
{
	struct sigaction by_default = { .sa_handler = SIG_DFL };
	int null = open("/dev/null", O_RDWR | O_CLOEXEC);
	int fds[] = { null, child->log[1], child->log[1], child->control[1],
		      child->status[1] };
	int high[CHILD_FD_ABOVE], n = CHILD_SOCKET_FD + child->n_sockets;
	sigset_t none;

	for (int i = 0; i < n; i++) {
		high[i] = fcntl(i < CHILD_SOCKET_FD ? fds[i]
						    : child->sockets[i - CHILD_SOCKET_FD],
				F_DUPFD_CLOEXEC, CHILD_FD_ABOVE);
		if (high[i] < 0)
			_exit(127);
	}
	for (int i = 0; i < n; i++)
		if (dup2(high[i], i) < 0)
			_exit(127);
	(void)sigemptyset(&none);
	(void)sigprocmask(SIG_SETMASK, &none, NULL);
	(void)sigaction(SIGPIPE, &by_default, NULL);
	/* In its own session it gets no Ctrl-C, and we can find what it leaves behind. */
	(void)setsid();
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	if (getppid() != child->parent)
		_exit(127);
	(void)execve(child->argv[0], child->argv, child->env);
	(void)dprintf(2, "cellcore: executing %s: %s\n", child->argv[0], strerror(errno));
	_exit(127);
}
