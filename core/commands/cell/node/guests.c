#include "guests.h"

#include "unchecked.h"

#include <cell/cell.h>
#include <cell/internal/command_arena.h>
#include <cell/internal/command_deployed.h>
#include <cell/internal/command_node.h>
#include <cell/internal/fd.h>
#include <cell/internal/manifest.h>
#include <cell/internal/path.h>
#include <cell/internal/program.h>
#include <cell/internal/subprocess.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

/* The exit code of `cell app check`; 0 if that is not installed. */
static int check_run(const char *manifest)
{
	const char *const argv[] = { "cell-app", "-q", "check", manifest, NULL };
	char *program = program_beside(argv[0]);
	cell_cleanup(fd_close) int nowhere = open("/dev/null", O_WRONLY | O_CLOEXEC);
	struct subprocess child = SUBPROCESS(program, argv);
	int status = 0, r = 0;

	child.out = child.err = nowhere;
	if (program)
		r = subprocess_run(&child, &status);
	free(program);
	return r < 0 ? EXIT_FAILURE : subprocess_code(status);
}

static int guest_add(struct command *command, const struct core_cell_info *cell,
		     json_t *unchecked, const struct deploy_trouble **troubles, size_t *n)
{
	const int code = check_run(cell->manifest);
	struct deploy_trouble trouble = { .cell = cell->name };

	if (code == 0)
		return 0;
	if (code != cell_status_exit_code(CELL_PERMISSION_DENIED)) {
		unchecked_add(
			command, unchecked,
			command_text(
				command,
				"the names of %s are not checked; see: cell app check %s",
				cell->name, cell->manifest));
		return 0;
	}
	trouble.text = command_text(
		command,
		"it uses a name of another application; see `cell app check %s`, "
		"or run: cell disable %s",
		cell->manifest, cell->name);
	return cell_append(command_call(command), *n, *troubles, trouble);
}

int guests_add(struct command *command, const char *cell, json_t *unchecked,
	       const struct deploy_trouble **troubles, size_t *n)
{
	struct cell_call *call = command_call(command);
	const struct core_cell_info *cells;
	struct core_node_status node;
	size_t n_cells;
	int err;

	if (!deployed_list(call).n_deployments)
		return 0;
	err = core_status(call, &node) ?: node_cells(call, &cells, &n_cells);
	if (err)
		return err == CELL_PERMISSION_DENIED ? 0 : err;
	for (const struct core_cell_info *it = cells; !err && it < cells + n_cells; it++) {
		if (!it->of_user || it->disabled || (cell && strcmp(cell, it->name) != 0))
			continue;
		/* A deployed cell runs from there, and its deploy was judged. */
		if (path_exists(it->manifest) &&
		    !cell_path_is_below(it->manifest, node.statedir))
			err = guest_add(command, it, unchecked, troubles, n);
	}
	return err;
}
