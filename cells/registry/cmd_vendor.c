/* cell registry vendor: copy the sources of all dependencies into the project. */
#include "cmd_workspace.h"

#include "store/source.h"
#include "trust/keyring.h"

static int vendor(struct workspace *workspace)
{
	struct command *command = workspace->command;
	const struct lock sorted = lock_sorted(&workspace->lock);
	struct strings names = { 0 };
	int r = 0;

	for (size_t i = 0; r == 0 && i < sorted.n; i++) {
		const struct pin *pin = sorted.pins[i];

		strings_add(&names, pin_file_name(pin));
		r = keyring_require(pin->release.signer, pin_label(pin), &command->error);
	}
	if (r == 0)
		r = vendor_sync(workspace->project, &sorted, workspace->is_offline,
				&command->error);
	if (r == 0)
		r = workspace_save(workspace);
	if (r < 0)
		return r;
	if (command->is_json)
		return target_json(workspace, "vendored", strings_to_json(&names));
	command_note(command, VENDOR_FOLDER " has %zu package%s", names.n,
		     names.n == 1 ? "" : "s");
	return 0;
}

static int run(struct command *command, const struct options *options)
{
	cell_cleanup(workspace_close) struct workspace workspace = { 0 };
	int r;

	if (!workspace_find_project())
		return command_fail(command, CELL_NOT_FOUND,
				    "no " PACKAGE_FILE
				    " here or above (run: cell registry init)");
	r = target_open(&workspace, command, options);
	if (r == 0)
		r = workspace_resolve(&workspace, NULL);
	if (r == 0)
		r = workspace_audit(&workspace, INDEX_RECENT);
	return r < 0 ? r : vendor(&workspace);
}

static const struct opts_option options[] = {
	OPTION_OFFLINE,
	OPTION_LOCKED,
	{ 0 },
};

static const struct opts_example examples[] = {
	{ "cell registry vendor", "write cell.vendor" },
	{ 0 },
};

const struct registry_verb vendor_verb = {
	.table = { .name = "vendor",
		   .summary = "copy the sources of all dependencies into the project",
		   .text = "The project then builds without an index, a cache or a network.",
		   .examples = examples,
		   .options = options,
		   .has_json = true },
	.run = run,
};
