/* cell registry update: move to the newest compatible releases. */
#include "cmd_workspace.h"

#include "package/edit.h"
#include "package/version.h"

#include <string.h>

static int mention_incompatible(struct workspace *workspace, const struct pin *pin)
{
	const struct release *latest;
	struct listing listing;
	const char *index;
	int r = workspace_lookup(workspace, pin->index, pin->release.name, &index, &listing);

	latest = r == 0 ? listing_latest(&listing) : NULL;
	if (latest && version_compare(latest->version, pin->release.version) > 0)
		command_note(
			workspace->command,
			"a newer release is not compatible; to take it: cell registry install %s@%s",
			latest->name, latest->version);
	return r;
}

/* Those who depend on this package must get at least what its author builds with. */
static int raise_minimum(struct workspace *workspace, struct dependency dependency)
{
	const struct pin *pin =
		lock_find(&workspace->lock, dependency.name, dependency.version);
	int r = mention_incompatible(workspace, pin);

	if (r < 0 || strcmp(dependency.version, pin->release.version) == 0)
		return r;
	dependency.version = pin->release.version;
	workspace->is_edited = true;
	return package_set_dependency(&workspace->package, &dependency,
				      &workspace->command->error);
}

static int run(struct command *command, const struct options *options)
{
	cell_cleanup(workspace_close) struct workspace workspace;
	const struct goal goal = {
		.updates_all = command->opts.n_args == 0,
		.updated = { (const char **)command->opts.args, command->opts.n_args },
	};
	int r = target_open(&workspace, command, options);

	if (r == 0)
		r = target_check_arguments(&workspace);
	if (r == 0)
		r = workspace_resolve(&workspace, &goal);
	for (size_t i = 0; r == 0 && i < workspace.package.n_dependencies; i++) {
		const struct dependency *dependency = &workspace.package.dependencies[i];

		if (goal.updates_all || strings_has(&goal.updated, dependency->name))
			r = raise_minimum(&workspace, *dependency);
	}
	if (r == 0)
		r = workspace_audit(&workspace, INDEX_RECENT);
	return r < 0 ? r : target_apply(&workspace, options, false);
}

static const struct opts_option options[] = {
	OPTION_GLOBAL, OPTION_DRY_RUN, OPTION_GRANT, OPTION_OFFLINE, { 0 },
};

static const struct opts_argument arguments[] = {
	{ "PACKAGE", .help = "update only this one (all)", .is_optional = true,
	  .repeats = true },
	{ 0 },
};

static const struct opts_example examples[] = {
	{ "cell registry update --dry-run", "see what is new" },
	{ "cell registry update json", "one package" },
	{ 0 },
};

const struct registry_verb update_verb = {
	.table = { .name = "update",
		   .summary = "move to the newest compatible releases",
		   .text = TEXT_TARGET
		   " Running cells finish their calls and keep their state.",
		   .examples = examples,
		   .options = options,
		   .arguments = arguments,
		   .has_json = true },
	.run = run,
};
