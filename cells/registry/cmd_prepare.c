/* cell registry prepare: fetch and build what a project names. */
#include "cmd_workspace.h"

#include "build/build.h"

static int run(struct command *command, const struct options *options)
{
	cell_cleanup(workspace_close) struct workspace workspace = {
		.command = command,
		.project = workspace_find_project(),
		.is_offline = options->is_offline,
		.is_locked = options->is_locked,
	};
	int r;

	if (!workspace.project)
		return command_fail(command, CELL_NOT_FOUND,
				    "no " PACKAGE_FILE " in this folder or above it");
	r = workspace_load(&workspace);
	/* Standard output belongs to the command that runs us: cell up --json. */
	command->out = command->err;
	if (r == 0 && workspace.is_relocked)
		r = target_apply(&workspace, options, false);
	return r < 0 ? r : build_project(command, &workspace.lock, workspace.project);
}

static const struct opts_option options[] = { OPTION_OFFLINE, OPTION_LOCKED, { 0 } };

static const struct opts_example examples[] = {
	{ "cell registry prepare -v", "show the output of the builds" },
	{ 0 },
};

const struct registry_verb prepare_verb = {
	.table = { .name = "prepare",
		   .summary = "fetch and build a project's packages, as cell build does",
		   .examples = examples,
		   .options = options },
	.run = run,
};
