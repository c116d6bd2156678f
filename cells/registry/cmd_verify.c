/* cell registry verify: check the selected releases again. */
#include "cmd_workspace.h"

#include "build/build.h"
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

static int rebuild_pin(struct workspace *workspace, struct pin *pin, struct comparison *ret)
{
	const struct lock program = pin_closure(pin);
	int r = workspace_fetch_program(workspace, &program);

	return r < 0 ? r : build_compare(workspace->command, pin, ret);
}

/* ERROR and REBUILT may be NULL, here and below. */
static json_t *result_json(const struct pin *pin, const char *error,
			   const struct comparison *rebuilt)
{
	json_t *differences = rebuilt ? json_array() : NULL;

	for (size_t i = 0; rebuilt && i < rebuilt->n_differences; i++) {
		const struct difference *at = &rebuilt->differences[i];

		(void)json_array_append_new(differences,
					    json_pack("{s:s, s:s?, s:s?}", "what", at->key,
						      "published", at->published, "here",
						      at->local));
	}
	return json_pack("{s:s, s:s, s:b, s:s*, s:s*, s:o*}", "name", pin->release.name,
			 "version", pin->release.version, "ok", !error, "error", error,
			 "rebuild", rebuilt ? verdict_name(rebuilt->verdict) : NULL,
			 "differences", differences);
}

static void result_print(const struct out *out, const struct pin *pin, const char *error,
			 const struct comparison *rebuilt)
{
	const char *verdict = rebuilt ? verdict_name(rebuilt->verdict) : "ok";

	out_print(out, error ? OUT_BAD : OUT_PLAIN, "%s: %s\n", pin_label(pin),
		  error ?: verdict);
	for (size_t i = 0; rebuilt && i < rebuilt->n_differences; i++) {
		const struct difference *at = &rebuilt->differences[i];

		out_print(out, OUT_PLAIN, "  %s\n    published: %s\n    here:      %s\n",
			  at->key, at->published ?: "none", at->local ?: "none");
	}
}

static int report_pin(struct workspace *workspace, struct pin *pin, bool rebuilds,
		      json_t *items)
{
	struct command *command = workspace->command;
	char why[OUT_PLAIN_SIZE(CELL_ERROR_TEXT_MAX)];
	struct comparison comparison = { 0 }, *rebuilt = NULL;
	const char *error;
	int r = verify_pin(workspace, pin);

	if (r == 0 && rebuilds && (r = rebuild_pin(workspace, pin, &comparison)) == 0)
		rebuilt = &comparison;
	if (rebuilt && rebuilt->verdict == VERDICT_DIFFERS)
		r = command_fail(command, CELL_DATA_LOSS,
				 "differs from the publisher's build, with the same tools");
	error = r < 0 ? out_plain(why, sizeof why, command->error.text) : NULL;
	if (command->is_json)
		(void)json_array_append_new(items, result_json(pin, error, rebuilt));
	else if (error || comparison.verdict != VERDICT_EQUAL || !command->opts.common.quiet)
		result_print(&command->out, pin, error, rebuilt);
	return r;
}

/* It goes on after a failure, and returns the first one. */
static int report_all(struct workspace *workspace, bool rebuilds)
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
		r = report_pin(workspace, pin, rebuilds, items);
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
	return r < 0 ? r : report_all(&workspace, options->rebuilds);
}

static const struct opts_option options[] = {
	OPTION_GLOBAL,
	OPTION_OFFLINE,
	{ 0, "rebuild", OPTS_FLAG, offsetof(struct options, rebuilds),
	  .help = "build again, and compare with the publisher's build" },
	{ 0 },
};

static const struct opts_argument arguments[] = {
	{ "PACKAGE", .help = "check only this one (all)", .is_optional = true,
	  .repeats = true },
	{ 0 },
};

static const struct opts_example examples[] = {
	{ "cell registry verify", "signatures, hashes and tags" },
	{ "cell registry verify --rebuild json", "also the bytes that it builds" },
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
