/* cell registry install: add packages, or complete what the two files name. */
#include "cmd_workspace.h"

#include "package/edit.h"
#include "package/version.h"

#include <string.h>

static int parse_argument(struct command *command, const char *argument,
			  struct dependency *ret)
{
	char *version = string_copy(argument), *name = strsep(&version, "@");

	/* As the tag spells it. */
	if (version && *version == 'v')
		version++;
	if (!package_name_is_valid(name) || (version && !version_is_valid(version)))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "'%.80s' is not NAME or NAME@VERSION, such as json@1.2.0",
				    argument);
	*ret = (struct dependency){ .name = name, .version = version };
	return 0;
}

/* Check that INDEX offers the wanted version. Without one, take the latest. */
static int find_version(struct workspace *workspace, const char *index,
			struct dependency *wanted)
{
	const struct release *release;
	struct listing listing;
	int r = workspace_lookup(workspace, index, wanted->name, &index, &listing);

	if (r == 0)
		r = listing_choose(&listing, wanted->version, &release,
				   &workspace->command->error);
	if (r == 0)
		wanted->version = release->version;
	return r;
}

static int add(struct workspace *workspace, struct dependency wanted, struct goal *goal)
{
	const struct dependency *old = package_dependency(&workspace->package, wanted.name);
	const struct pin *locked = lock_find(&workspace->before, wanted.name, NULL);
	const char *index;
	bool is_locked;
	int r = 0;

	if (!wanted.index && old)
		wanted.index = old->index;
	index = !wanted.index && locked ? locked->index : wanted.index;
	is_locked = locked && strcmp(index, locked->index) == 0;
	if (is_locked && old && !wanted.version) {
		command_note(
			workspace->command,
			"%s is present already (for a newer version: cell registry update)",
			wanted.name);
		return 0;
	}
	if (!is_locked || !wanted.version ||
	    strcmp(wanted.version, locked->release.version) != 0) {
		if (wanted.version)
			strings_add(&goal->unlocked, wanted.name);
		r = find_version(workspace, index, &wanted);
	}
	workspace->is_edited = true;
	return r < 0 ? r
		     : package_set_dependency(&workspace->package, &wanted,
					      &workspace->command->error);
}

/* NAME@VERSION means that version, but another package can need a higher one. */
static int check_exact(const struct workspace *workspace, const char *name)
{
	const char *version = package_dependency(&workspace->package, name)->version;
	const struct pin *pin = lock_find(&workspace->lock, name, version);

	if (strcmp(pin->release.version, version) == 0)
		return 0;
	workspace_explain(workspace, pin);
	return command_fail(workspace->command, CELL_ALREADY_EXISTS,
			    "conflict: you asked for %s %s, but other packages need %s", name,
			    version, pin->release.version);
}

static int check_options(const struct workspace *workspace, const struct options *options)
{
	struct command *command = workspace->command;
	const char *why = NULL;

	if (options->is_locked && command->opts.n_args)
		why = "--locked takes no package";
	else if (options->index && !command->opts.n_args)
		why = "--index needs a package";
	else if (options->is_lock_only && !workspace->project)
		why = "--lock-only needs a project";
	else if (!workspace->project && !command->opts.n_args && !workspace->before.n)
		why = "name a package: nothing is installed, and there is no " PACKAGE_FILE;
	return why ? command_fail(command, CELL_INVALID_ARGUMENT, "%s", why) : 0;
}

int target_select(struct workspace *workspace, const char *argument, const char *index,
		  struct pin **ret_pin)
{
	struct dependency wanted = { 0 };
	struct goal goal = { 0 };
	int r = parse_argument(workspace->command, argument, &wanted);

	wanted.index = index;
	workspace->package = (struct package){ .text = "" };
	if (r == 0)
		r = add(workspace, wanted, &goal);
	if (r == 0)
		r = workspace_resolve(workspace, &goal);
	if (r == 0)
		*ret_pin = lock_find(
			&workspace->lock, wanted.name,
			package_dependency(&workspace->package, wanted.name)->version);
	return r == 0 && wanted.version ? check_exact(workspace, wanted.name) : r;
}

static int run(struct command *command, const struct options *options)
{
	cell_cleanup(workspace_close) struct workspace workspace;
	struct goal goal = { 0 };
	int r = target_open(&workspace, command, options);

	if (r == 0)
		r = check_options(&workspace, options);
	for (size_t i = 0; r == 0 && i < command->opts.n_args; i++) {
		struct dependency wanted = { 0 };

		r = parse_argument(command, command_arg(command, i), &wanted);
		wanted.index = options->index;
		if (r == 0)
			r = add(&workspace, wanted, &goal);
	}
	if (r == 0)
		r = workspace_resolve(&workspace, &goal);
	for (size_t i = 0; r == 0 && i < goal.unlocked.n; i++)
		r = check_exact(&workspace, goal.unlocked.items[i]);
	if (r == 0)
		r = workspace_audit(&workspace, INDEX_RECENT);
	return r < 0 ? r : target_apply(&workspace, options, command->opts.n_args == 0);
}

static const struct opts_option options[] = {
	OPTION_GLOBAL,
	OPTION_DRY_RUN,
	OPTION_GRANT,
	{ 0, "index", OPTS_TEXT, offsetof(struct options, index), .value = "NAME",
	  .help = "take the named packages from this index" },
	OPTION_OFFLINE,
	OPTION_LOCKED,
	{ 0, "lock-only", OPTS_FLAG, offsetof(struct options, is_lock_only),
	  .help = "write cell.lock, and fetch no package" },
	{ 0 },
};

static const struct opts_argument arguments[] = {
	{ "PACKAGE", .help = "NAME or NAME@VERSION (all that is listed already)",
	  .is_optional = true, .repeats = true },
	{ 0 },
};

static const struct opts_example examples[] = {
	{ "cell registry install weather", "the latest release" },
	{ "cell registry install json@1.2.0", "this version" },
	{ "cell registry install --locked", "fetch what cell.lock names" },
	{ 0 },
};

const struct registry_verb install_verb = {
	.table = { .name = "install",
		   .summary = "add packages to your node or project",
		   .text = TEXT_TARGET,
		   .examples = examples,
		   .options = options,
		   .arguments = arguments,
		   .has_json = true },
	.run = run,
};
