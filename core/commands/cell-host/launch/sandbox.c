#include "sandbox.h"

#include "../../../runtime/machine/sandbox_mode.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/memory.h>
#include <cell/internal/program.h>
#include <cell/internal/text.h>
#include <cell/internal/unique.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>

#define ENVIRONMENT_MAX_BYTES (256 << 10)
#define OWN_WORDS_MAX         24

int sandbox_open(struct sandbox *sandbox, struct cell_call *call, const char *path)
{
	struct cell_arena *arena = cell_arena(call);
	struct core_deployers settings;
	const char *slash;
	int err;

	*sandbox = (struct sandbox){ .call = call };
	err = core_status(call, &sandbox->node) ?: core_get_deployers(call, &settings);
	if (err)
		return err;
	slash = strrchr(settings.conf, '/') ?: settings.conf;
	sandbox->overrides =
		cell_arena_strndup(arena, settings.conf, (size_t)(slash - settings.conf));
	sandbox->program = cell_arena_printf(arena, "%s/cell-sandbox", program_folder());
	sandbox->cgroup = cell_arena_printf(arena, "exec-%08x", unique_number());
	if (!sandbox->overrides || !sandbox->program || !sandbox->cgroup)
		return no_memory(cell_error_slot(call), "a sandbox");
	return cell_manifest_read_overridden(&sandbox->manifest, path, sandbox->overrides,
					     cell_error_slot(call));
}

/* Read cellcore's variables into TEXT, with a NUL behind each. Returns as read(). */
static ssize_t node_environment_read(const struct sandbox *sandbox, char *text)
{
	cell_cleanup(fd_close) int fd = -1;
	char path[64];

	(void)snprintf(path, sizeof path, "/proc/%" PRIu32 "/environ", sandbox->node.pid);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	return fd < 0 ? -1 : fd_read_all(fd, text, ENVIRONMENT_MAX_BYTES);
}

/* `env = NAME` means the node's value. The user's own variables must not stand in for it. */
static int environment_take(struct sandbox *sandbox)
{
	const struct cell_manifest *manifest = sandbox->manifest;
	char *text =
		cell_arena_calloc(cell_arena(sandbox->call), ENVIRONMENT_MAX_BYTES + 1, 1);
	const ssize_t len = text ? node_environment_read(sandbox, text) : -1;

	for (size_t i = 0; len < 0 && i < manifest->n_env; i++)
		if (!strchr(manifest->env[i], '='))
			return cell_refuse(
				sandbox->call, CELL_FAILED_PRECONDITION,
				"cannot read the node's value of %s; run this where "
				"the node runs, as its user",
				manifest->env[i]);
	if (len < 0)
		return 0;
	(void)clearenv();
	for (char *entry = text; entry < text + len; entry += strlen(entry) + 1) {
		char *equals = strchr(entry, '=');

		if (!equals || equals == entry)
			continue;
		*equals = '\0';
		if (setenv(entry, equals + 1, 1) < 0)
			return no_memory(cell_error_slot(sandbox->call), "the environment");
		*equals = '=';
	}
	return 0;
}

static int environment_make(struct sandbox *sandbox, const char *link)
{
	const char *term =
		cell_arena_strdup(cell_arena(sandbox->call), getenv("TERM") ?: "dumb");
	int err = environment_take(sandbox);

	if (err)
		return err;
	if (!term || setenv("TERM", term, 1) < 0 || setenv("CELL_CONTROL_FD", link, 1) < 0 ||
	    setenv("CELL_RUNDIR", sandbox->node.rundir, 1) < 0 ||
	    setenv("CELL_STATEDIR", sandbox->node.statedir, 1) < 0 ||
	    setenv("CELL_OVERRIDES", sandbox->overrides, 1) < 0 ||
	    /* Without a cgroup, a limit would count the memory that a runtime only reserves.
	     */
	    setenv("CELL_METERED", "1", 1) < 0)
		return no_memory(cell_error_slot(sandbox->call), "the environment");
	return 0;
}

/* NULL without memory. */
static const char **argv_make(const struct sandbox *sandbox, char *const *command,
			      const char *link)
{
	struct cell_arena *arena = cell_arena(sandbox->call);
	const char *mode = sandbox_mode_option(sandbox_mode_find(sandbox->node.sandbox));
	const char *state = cell_arena_printf(arena, "%s/%s", sandbox->node.statedir,
					      sandbox->manifest->name);
	const char *const own[] = { "cell-sandbox",  "--command",        "--keep-fd=0",
				    "--keep-fd=1",   "--keep-fd",        link,
				    "--node",        sandbox->node.node, "--cgroup",
				    sandbox->cgroup, "--state",          state };
	const size_t n_command = strings_count((const char *const *)command);
	const char **argv = cell_arena_calloc(arena, OWN_WORDS_MAX + n_command, sizeof *argv);
	size_t n = sizeof own / sizeof *own;

	if (!state || !argv)
		return NULL;
	memcpy(argv, own, sizeof own);
	if (mode)
		argv[n++] = mode;
	argv[n++] = sandbox->manifest->path;
	argv[n++] = "--";
	memcpy(argv + n, command, n_command * sizeof *argv);
	return argv;
}

int sandbox_start(struct sandbox *sandbox, char *const *command, int link, int terminal)
{
	const char *number = cell_arena_printf(cell_arena(sandbox->call), "%d", link);
	struct subprocess child =
		SUBPROCESS(sandbox->program,
			   number ? argv_make(sandbox, command, number) : NULL);
	sigset_t none;
	int r;

	if (!child.argv)
		return no_memory(cell_error_slot(sandbox->call), "a sandbox");
	r = environment_make(sandbox, number);
	if (r < 0)
		return r;
	/* cell-sandbox would take a descriptor 3 of our caller for a control socket. */
	(void)fcntl(3, F_SETFD, FD_CLOEXEC);
	(void)sigemptyset(&none);
	child.blocked = &none;
	child.leads_group = true; /* bwrap would die of Ctrl-C before the command sees it */
	child.kept = link;
	child.in = child.out = terminal;
	if (isatty(STDERR_FILENO))
		child.err = terminal;
	r = subprocess_start(&child, &sandbox->pid);
	if (r < 0)
		return cell_refuse(sandbox->call, r, "cannot run %s: %s", sandbox->program,
				   strerror(-r));
	return 0;
}

void sandbox_stop(const struct sandbox *sandbox)
{
	const char *const argv[] = { "cell-sandbox", "--cleanup", "--cgroup", sandbox->cgroup,
				     NULL };
	const struct subprocess cleanup = SUBPROCESS(sandbox->program, argv);

	if (sandbox->pid)
		(void)subprocess_run(&cleanup, &(int){ 0 });
}
