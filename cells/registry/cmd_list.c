/* cell registry list: the selected releases. It never fetches. */
#include "cmd_workspace.h"

#include "store/installed.h"

static const struct out_column columns[] = {
	{ .title = "PACKAGE" },
	{ .title = "VERSION" },
	{ .title = "INDEX" },
	{ .title = "KIND" },
	{ .title = "CELLS", .may_shrink = true },
	{ 0 },
};

static const struct out_column project_columns[] = {
	{ .title = "PACKAGE" },
	{ .title = "VERSION" },
	{ .title = "INDEX" },
	{ .title = "KIND" },
	{ 0 },
};

static int add_pin(const struct workspace *workspace, const struct pin *pin,
		   struct out_table *table, json_t *items)
{
	const struct release *release = &pin->release;
	const struct dependency *direct =
		package_dependency(&workspace->package, release->name);
	bool is_direct =
		direct && lock_find(&workspace->lock, direct->name, direct->version) == pin;
	json_t *item =
		json_pack("{s:s, s:s, s:s, s:s, s:b, s:b}", "name", release->name, "version",
			  release->version, "index", pin->index, "signer", release->signer,
			  "direct", is_direct, "yanked", release->is_yanked);
	struct strings cells = { 0 };
	int r;

	(void)json_array_append_new(items, item);
	out_cell(table, OUT_PLAIN, "%s", release->name);
	out_cell(table, release->is_yanked ? OUT_WARN : OUT_PLAIN, "%s%s", release->version,
		 release->is_yanked ? " (yanked)" : "");
	out_cell(table, OUT_PLAIN, "%s", pin->index);
	out_cell(table, OUT_PLAIN, "%s", is_direct ? "direct" : "indirect");
	if (workspace->project)
		return 0;
	r = generation_cells(INSTALLED_CURRENT, pin, &cells, &workspace->command->error);
	(void)json_object_set_new(item, "cells", strings_to_json(&cells));
	out_cell(table, OUT_PLAIN, "%s", strings_join(&cells, " "));
	return r;
}

static int print(const struct workspace *workspace)
{
	struct out_table *table =
		out_table_new(workspace->project ? project_columns : columns);
	const struct lock sorted = lock_sorted(&workspace->lock);
	struct command *command = workspace->command;
	json_auto_t *items = json_array();
	int r = 0;

	for (size_t i = 0; r == 0 && i < sorted.n; i++)
		r = add_pin(workspace, sorted.pins[i], table, items);
	if (r == 0 && command->is_json)
		r = target_json(workspace, "packages", json_incref(items));
	else if (r == 0 && !sorted.n)
		command_note(command, "no packages");
	else if (r == 0)
		out_table_print(table, &command->out);
	out_table_free(table);
	return r;
}

static int run(struct command *command, const struct options *options)
{
	cell_cleanup(workspace_close) struct workspace workspace;
	int r = target_read(&workspace, command, options);

	if (r == 0)
		r = workspace_audit(&workspace, INDEX_OFFLINE);
	return r < 0 ? r : print(&workspace);
}

static const struct opts_option options[] = {
	OPTION_GLOBAL,
	{ 0 },
};

static const struct opts_example examples[] = {
	{ "cell registry list --global", "what is installed" },
	{ 0 },
};

const struct registry_verb list_verb = {
	.table = { .name = "list",
		   .summary = "list the packages of your node or project",
		   .text = TEXT_TARGET,
		   .examples = examples,
		   .options = options,
		   .has_json = true },
	.run = run,
};
