#include "region.h"

#include <cell/cell.h>
#include <cell/internal/command_arena.h>
#include <cell/internal/entries.h>
#include <cell/internal/manifest_path.h>
#include <cell/internal/program.h>
#include <errno.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#define ANY_REGION "global"

static bool is_in(const struct nucleus_node *node, const char *region)
{
	for (size_t i = 0; i < node->n_labels; i++)
		if (strcmp(node->labels[i].key, "region") == 0 &&
		    strcmp(node->labels[i].value, region) == 0)
			return true;
	return strcmp(region, ANY_REGION) == 0;
}

/* Whether MESH has a node in REGION. Unless NAME is NULL, it must be that one. */
static bool region_has(const struct nucleus_node_list *mesh, const char *region,
		       const char *name)
{
	for (size_t i = 0; i < mesh->n_nodes; i++)
		if ((!name || strcmp(mesh->nodes[i].name, name) == 0) &&
		    is_in(&mesh->nodes[i], region))
			return true;
	return false;
}

/* Show a healthy instance of CELL in REGION, if there is one. */
static int running_show(struct command *command, const struct nucleus_node_list *mesh,
			const char *cell, const char *region, bool *ret_runs)
{
	const struct nucleus_query query = { .cell = cell, .passing = true };
	struct nucleus_discover_cursor cursor =
		nucleus_discover(command_call(command), &query);
	const struct nucleus_entry *entry;
	int err = 0;

	do
		entry = nucleus_discover_next(&cursor);
	while (entry && !region_has(mesh, region, entry->node));
	*ret_runs = entry;
	if (!entry)
		return nucleus_discover_end(&cursor);
	if (command->is_json)
		err = command_json(command,
				   json_pack("{s:[o]}", "instances", entry_json(entry)));
	else
		command_note(command, "%s %" PRIu64 " is ready on %s", cell, entry->instance,
			     entry->node);
	(void)nucleus_discover_end(&cursor);
	return err;
}

static int deploy_exec(struct command *command, const char *what, const char *region)
{
	const char *program = command_text(command, "%s/cell-deploy", program_folder());
	const char *argv[8] = { "cell-deploy", "--label", "" };
	size_t n = 3;

	if (strcmp(region, ANY_REGION) != 0)
		argv[2] = command_text(command, "region=%s", region);
	if (command->is_json)
		argv[n++] = "--json";
	if (command->opts.common.quiet)
		argv[n++] = "--quiet";
	argv[n++] = "--";
	argv[n] = what;
	(void)execv(program, (char *const *)(uintptr_t)argv);
	return command_fail(command, -errno, "cannot run %s: %s", program, strerror(errno));
}

int region_run(struct command *command, const char *what, const char *region, bool more)
{
	struct nucleus_node_list mesh;
	char path[PATH_MAX];
	bool runs = false;
	int err = explain(command, nucleus_nodes(command_call(command), &mesh));

	if (err)
		return err;
	if (!region_has(&mesh, region, NULL))
		return command_fail(
			command, CELL_NOT_FOUND,
			"no node has the label region=%s; `cell nucleus` lists the labels",
			region);
	if (manifest_path_is_meant(what)) {
		if (more)
			return command_fail(
				command, CELL_INVALID_ARGUMENT,
				"--region deploys a path; use `cell scale` in place of --new");
		return manifest_path_find(command, what, path)
			       ?: deploy_exec(command, path, region);
	}
	if (!more)
		err = running_show(command, &mesh, what, region, &runs);
	if (err || runs)
		return err;
	return deploy_exec(command, what, region);
}
