/* cell registry verify: check the selected releases again. */
#include "cmd_workspace.h"

#include "store/installed.h"
#include "store/source.h"
#include "trust/keyring.h"

static int verify_pin(struct workspace *workspace, struct pin *pin)
{
	struct cell_error *err = &workspace->command->error;
	int r = keyring_require(pin->release.signer, pin_label(pin), err);

	if (r == 0)
		r = source_open(pin, workspace->project, workspace->is_offline, err);
	if (r == 0 && !workspace->project)
		r = generation_verify(INSTALLED_CURRENT, pin, err);
	if (r == 0 && !workspace->is_offline)
		r = source_check_remote(pin, err);
	return r;
}

static int report_pin(struct workspace *workspace, struct pin *pin, json_t *items)
{
	struct command *command = workspace->command;
	char why[OUT_PLAIN_SIZE(CELL_ERROR_TEXT_MAX)];
	int r = verify_pin(workspace, pin);

	(void)out_plain(why, sizeof why, r < 0 ? command->error.text : "ok");
	if (command->is_json)
		(void)json_array_append_new(items,
					    json_pack("{s:s, s:s, s:b, s:s*}", "name",
						      pin->release.name, "version",
						      pin->release.version, "ok", r == 0,
						      "error", r < 0 ? why : NULL));
	else if (r < 0 || !command->opts.common.quiet)
		out_print(&command->out, r < 0 ? OUT_BAD : OUT_PLAIN, "%s: %s\n",
			  pin_label(pin), why);
	return r;
}

/* It goes on after a failure, and returns the first one. */
static int report_all(struct workspace *workspace)
{
	struct command *command = workspace->command;
	const struct strings named = { (const char **)command->opts.args,
				       command->opts.n_args };
	json_auto_t *items = json_array();
	struct strings failed = { 0 };
	int r, first = 0;

	for (size_t i = 0; i < workspace->lock.n; i++) {
		struct pin *pin = workspace->lock.pins[i];

		if (named.n && !strings_has(&named, pin->release.name))
			continue;
		r = report_pin(workspace, pin, items);
		if (r < 0)
			strings_add(&failed, pin_label(pin));
		first = first ? first : r;
	}
	r = command->is_json ? target_json(workspace, "packages", json_incref(items)) : 0;
	return first ? command_fail(command, first, "failed: %s", strings_join(&failed, ", "))
		     : r;
}

static int run(struct command *command, const struct options *options)
{
	cell_cleanup(workspace_close) struct workspace workspace;
	int r = target_read(&workspace, command, options);

	if (r == 0)
		r = target_check_arguments(&workspace);
	if (r == 0)
		r = workspace_audit(&workspace, INDEX_FRESH);
	return r < 0 ? r : report_all(&workspace);
}

static const struct opts_option options[] = {
	OPTION_GLOBAL,
	OPTION_OFFLINE,
	{ 0 },
};

static const struct opts_argument arguments[] = {
	{ "PACKAGE", .help = "check only this one (all)", .is_optional = true,
	  .repeats = true },
	{ 0 },
};

static const struct opts_example examples[] = {
	{ "cell registry verify", "signatures, hashes and tags" },
	{ 0 },
};

const struct registry_verb verify_verb = {
	.table = { .name = "verify",
		   .summary = "check the signatures and files of packages again",
		   .text = TEXT_TARGET,
		   .examples = examples,
		   .options = options,
		   .arguments = arguments,
		   .has_json = true },
	.run = run,
};
