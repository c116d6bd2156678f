/* cell app check: the owners of names, for a program that is built or run without a deploy.
 */
#include "cmd_check.h"
#include "cmd_owners.h"

#include "core.cell.h"

#include <cell/internal/command_node.h>
#include <cell/internal/manifest.h>
#include <cell/internal/manifest_path.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>
#include <errno.h>
#include <unistd.h>

#define ASK_MS             10000
#define MANIFEST_MAX_BYTES (1024 * 1024)

/* A node without a nucleus has none. One that tells us nothing lets us run nothing. */
static int deployments_read(struct command *command, struct deploy_copies *ret_all)
{
	const struct core_list_request nucleus = { .cell = "nucleus" };
	struct cell_call *call = command_call(command);
	struct core_cell_page page;
	int err = core_list_cells(call, &nucleus, &page);

	*ret_all = (struct deploy_copies){ 0 };
	if (!err && page.n_cells && page.cells->state != CORE_INSTANCE_STATE_GONE &&
	    page.cells->state != CORE_INSTANCE_STATE_FAILED)
		err = deploy_agent_list(cell_within_ms(call, ASK_MS), ret_all);
	if (!err || err == CELL_PERMISSION_DENIED || err == CELL_UNIMPLEMENTED)
		return 0;
	return cell_wrap(cell_error_slot(call), err, "the owners of names are not known");
}

/* Read the manifest PATH as if it were in a bundle. False if no node could run it. */
static bool bundle_imitate(struct command *command, const char *path,
			   struct registry_bundle *ret)
{
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;
	const char **rights;
	char *text;
	size_t len;

	if (path_read(path, MANIFEST_MAX_BYTES, cell_arena(command_call(command)), &text,
		      &len, NULL) < 0 ||
	    cell_manifest_read(&manifest, path, NULL) < 0)
		return false;
	rights = command_alloc(command, manifest->n_secrets * sizeof *rights);
	for (size_t i = 0; i < manifest->n_secrets; i++)
		rights[i] = command_text(command, "secrets %s", manifest->secrets[i]);
	*ret = (struct registry_bundle){ .hash = "",
					 .cell = command_text(command, "%s", manifest->name),
					 .manifest = command_text(command, "%s", path),
					 .manifest_text = text,
					 .rights = rights,
					 .n_rights = manifest->n_secrets };
	return true;
}

/* Some programs tell their schema only beside their node. This starts none. */
static int schema_read(struct command *command, const struct registry_bundle *bundle,
		       struct ops_schema_report *ret_schema)
{
	struct cell_call *call = command_call(command);
	struct program program;
	struct cell_error why;

	if (program_read(command, bundle, &program) == 0 &&
	    program_describe(command, &program, ret_schema, &why) == 0)
		return 0;
	if (!node_runs(call, bundle->cell))
		return CELL_UNAVAILABLE;
	warn_always(command,
		    "the roles of %s are those of its running instance; to end that, run: "
		    "cell retire %s",
		    bundle->cell, bundle->cell);
	return ops_schema(cell_within_ms(cell_to(call, bundle->cell, 0), ASK_MS), ret_schema);
}

static int usage_of_folder(struct command *command, const struct version *version,
			   struct record_usage *ret_usage)
{
	const struct registry_bundle *bundle = &version->bundle;
	const struct ops_declarations *declared;
	struct ops_declarations all = { 0 };
	const struct deploy_allowed allowed = { .bundle = "",
						.rights = bundle->rights,
						.n_rights = bundle->n_rights,
						.declarations = &all };
	struct ops_schema_report schema;
	struct cell_error why;

	if (declarations_read(command, version, &declared, &why) == 0)
		all = *declared;
	else
		warn_always(command, "the topics and tables of %s are not checked: %s",
			    bundle->cell, why.text);
	/* Declarations lack a schema that has only guards. */
	if (schema_read(command, bundle, &schema) == 0)
		all.schema = &schema;
	else
		warn_always(command,
			    "the roles of %s are not checked until it runs; then "
			    "`cell health` does that",
			    bundle->cell);
	return usage_of_allowed(command, bundle->cell, &allowed, ret_usage);
}

/* The nearest application at or above FOLDER. Without one, the name stays NULL. */
static int application_find(struct command *command, const char *folder,
			    struct app_file *ret_file)
{
	if (chdir(folder) < 0)
		return path_fail(&command->error, -errno, "enter", folder);
	if (app_file_read(NULL, cell_arena(command_call(command)), ret_file, NULL) < 0)
		*ret_file = (struct app_file){ 0 };
	return 0;
}

/* It runs from its own copy, and its deploy was judged. */
static bool has_deployment(const struct owners *owners, const char *cell)
{
	const struct claimant *claimant = claimant_find(owners, cell);

	return claimant && !claimant->deployment->ended;
}

static int names_check(struct command *command, struct owners *owners)
{
	const struct record_usage usage = { .bundle = "",
					    .names = (const char *const *)command->opts.args +
						     2,
					    .n_names = command->opts.n_args - 2 };
	const char *cell = command_arg(command, 1);
	struct app_file file;

	if (has_deployment(owners, cell))
		return 0;
	return application_find(command, command_arg(command, 0), &file)
		       ?: ownership_check_local(owners, &file, cell, &usage);
}

static int program_check(struct command *command, struct owners *owners)
{
	struct record_usage usage = { .bundle = "" };
	struct version version = { 0 };
	struct app_file file;
	char path[PATH_MAX];
	int err = manifest_path_find(command, command_arg(command, 0), path);

	if (err)
		return err;
	if (!bundle_imitate(command, path, &version.bundle) ||
	    has_deployment(owners, version.bundle.cell))
		return 0;
	err = application_find(command,
			       command_text(command, "%.*s", (int)(base_name(path) - path),
					    path),
			       &file);
	if (!err && owners->claims.n)
		err = usage_of_folder(command, &version, &usage);
	return err ?: ownership_check_local(owners, &file, version.bundle.cell, &usage);
}

int owners_check_local(struct command *command)
{
	struct deploy_copies all;
	struct owners *owners;
	int err = deployments_read(command, &all);

	if (err || !all.n_deployments)
		return err;
	err = owners_read(command, &all, &owners);
	if (err)
		return err;
	if (command_arg(command, 1))
		return names_check(command, owners);
	return program_check(command, owners);
}
