/*
 * cell debug: become gdb, attached to an instance.
 *
 * The node is told nothing. Its watchdog leaves an instance alone while the kernel says that
 * a debugger is attached, and the kernel decides who may attach one.
 */

#include <cell/cell.h>
#include <cell/internal/command.h>
#include <cell/internal/command_arena.h>
#include <cell/internal/command_node.h>
#include <cell/internal/manifest.h>
#include <cell/internal/place.h>
#include <errno.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct options {
	uint64_t instance;
};

static const struct opts_option options[] = {
	{ 'i', "instance", OPTS_NUMBER, offsetof(struct options, instance), .value = "ID",
	  .help = "this instance (the oldest)", .min = 1 },
	{ 0 },
};

static const struct opts_argument arguments[] = {
	{ "CELL", .help = "a cell of this node", .words = OPTS_CELL, .may_have_node = true },
	{ "GDB-ARGUMENT", .help = "passed on to gdb", .is_optional = true, .repeats = true },
	{ 0 },
};

static const struct opts_example examples[] = {
	{ "cell debug bank", "then: break deposit, continue" },
	{ "cell debug bank -- -batch -ex bt", "only show where it is" },
	{ 0 },
};

static const struct opts_command table = {
	.name = "cell debug",
	.summary = "open gdb on a running cell",
	.text = "The watchdog leaves the instance alone until gdb ends.",
	.examples = examples,
	.options = options,
	.arguments = arguments,
};

/* *RET_FOLDER is that of CELL's manifest, where a project has its sources. */
static int manifest_check(struct command *command, const char *cell, const char **ret_folder)
{
	const struct core_list_request request = { .cell = cell, .after_name = "" };
	struct cell_manifest *manifest;
	struct core_cell_page page;
	bool is_hosted;
	int err = core_list_cells(command_call(command), &request, &page);

	*ret_folder = ".";
	if (err || page.n_cells == 0)
		return err;
	if (cell_manifest_read(&manifest, page.cells[0].manifest, NULL) < 0)
		return 0;
	is_hosted = cell_manifest_is_hosted(manifest);
	cell_manifest_free(manifest);
	if (is_hosted)
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"%s is not written in C; use the debugger of its language", cell);
	*ret_folder = dirname(command_text(command, "%s", page.cells[0].manifest));
	return 0;
}

/* The instance ID of CELL, or (0) its oldest ready one. It is started if there is none. */
static int instance_find(struct command *command, const char *cell, uint64_t id,
			 struct core_instance_info *ret)
{
	const struct core_spawn_request spawn = { .cell = cell, .only_if_none = true };
	struct cell_call *call = command_call(command);
	const struct core_instance_info *instances;
	size_t n;
	int err = node_instances(call, cell, &instances, &n);

	if (err)
		return err;
	for (size_t i = 0; i < n; i++) {
		bool is_ready = instances[i].state == CORE_INSTANCE_STATE_READY;

		if (!is_ready || (id && instances[i].instance != id))
			continue;
		if (!id && n > 1)
			command_note(command,
				     "%s has %zu instances; --instance picks another", cell,
				     n);
		*ret = instances[i];
		return 0;
	}
	if (id)
		return command_fail(command, CELL_NOT_FOUND,
				    "%s/%" PRIu64
				    " is not ready; `cell ps %s` lists the instances",
				    cell, id, cell);
	return core_spawn(call, &spawn, ret);
}

/* The cell's paths are those of its sandbox, so gdb reads its files through /proc. */
static int gdb_become(struct command *command, const struct core_instance_info *instance,
		      const char *folder)
{
	const char *program = command_text(command, "/proc/%" PRIu32 "/exe", instance->pid);
	const char *const ours[] = {
		"gdb",
		"--quiet",
		command_text(command,
			     "--init-eval-command=set sysroot /proc/%" PRIu32 "/root",
			     instance->pid),
		/* The sandbox answers a refused system call with SIGSYS. */
		"--init-eval-command=handle SIGSYS SIGPIPE nostop noprint pass",
		"--init-eval-command=skip -gfi .cell/state/exp/*/*",
		command_text(command, "--directory=%s", folder),
		command_text(command, "--pid=%" PRIu32, instance->pid),
		command_text(command, "--se=%s", program),
	};
	const size_t n_ours = sizeof ours / sizeof ours[0];
	const char **words =
		command_alloc(command, (n_ours + command->opts.n_args) * sizeof *words);

	if (access(program, R_OK) < 0)
		return command_fail(command, -errno,
				    "cannot look into %s (pid %" PRIu32
				    "): %s; run this as the "
				    "node's user or as root, where the node runs",
				    instance->cell, instance->pid, strerror(errno));
	memcpy(words, ours, sizeof ours);
	for (size_t i = 1; i < command->opts.n_args; i++)
		words[n_ours + i - 1] = command->opts.args[i];
	command_note(command, "%s/%" PRIu64 " has no watchdog until gdb ends", instance->cell,
		     instance->instance);
	(void)execvp(words[0], (char **)(uintptr_t)words);
	if (errno == ENOENT)
		return command_fail(command, CELL_FAILED_PRECONDITION,
				    "gdb is not installed; on Debian: sudo apt install gdb");
	return command_fail(command, -errno, "executing gdb: %s", strerror(errno));
}

static int debug(struct command *command, const char *cell, uint64_t id)
{
	struct core_instance_info instance;
	const char *folder;
	int err = manifest_check(command, cell, &folder);

	if (err)
		return err;
	err = instance_find(command, cell, id, &instance);
	if (err)
		return err;
	return gdb_become(command, &instance, folder);
}

int main(int argc, char **argv)
{
	struct options o = { 0 };
	struct command command;
	struct place place;

	if (!command_begin(&command, &table, argc, argv, &o))
		return command.exit_code;
	place = place_of(command_arg(&command, 0));
	if (place.node)
		return command_usage(&command,
				     "gdb must run where the cell does: log in to %s",
				     place.node);
	return command_end(&command, debug(&command, place.cell, o.instance));
}
