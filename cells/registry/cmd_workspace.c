#include "cmd_workspace.h"

#include <cell/internal/guess.h>

int target_open(struct workspace *workspace, struct command *command,
		const struct options *options)
{
	*workspace = (struct workspace){
		.command = command,
		.project = options->is_global ? NULL : workspace_find_project(),
		.is_offline = options->is_offline,
		.is_locked = options->is_locked,
	};
	if (workspace->project)
		command_note(command, "in the project %s", workspace->project);
	else
		command_note(command, "on your node");
	return workspace_open(workspace);
}

int target_read(struct workspace *workspace, struct command *command,
		const struct options *options)
{
	int r = target_open(workspace, command, options);

	workspace->is_locked = true;
	return r < 0 ? r : workspace_resolve(workspace, NULL);
}

static int fail_unknown(const struct workspace *workspace, const char *name)
{
	const char *hint = workspace->project ? " (for your node: --global)" : "";
	struct guess guess = { .word = name };

	for (size_t i = 0; i < workspace->before.n; i++)
		guess_try(&guess, workspace->before.pins[i]->release.name);
	if (guess.best)
		hint = string_format(" (did you mean '%s'?)", guess.best);
	return command_fail(workspace->command, CELL_NOT_FOUND, "'%.80s' is not %s%s", name,
			    workspace->project ? "a dependency" : "installed", hint);
}

int target_check_arguments(const struct workspace *workspace)
{
	const char *name;

	for (size_t i = 0; (name = command_arg(workspace->command, i)); i++)
		if (!lock_find(&workspace->before, name, NULL) &&
		    !package_dependency(&workspace->package, name))
			return fail_unknown(workspace, name);
	return 0;
}

int target_json(const struct workspace *workspace, const char *key, json_t *items)
{
	return command_json(workspace->command, json_pack("{s:s?, s:o}", "project",
							  workspace->project, key, items));
}

json_t *strings_to_json(const struct strings *strings)
{
	json_t *array = json_array();

	for (size_t i = 0; i < strings->n; i++)
		(void)json_array_append_new(array, json_string(strings->items[i]));
	return array;
}
