/* Before a rollout: would the new version lack a secret, and so not start? */
#include "cmd_check.h"

#include "secret.cell.h"

#include <cell/internal/text.h>

static const struct secret_info *secret_find(const struct secret_listing *listing,
					     const char *name)
{
	for (size_t i = 0; i < listing->n_secrets; i++)
		if (strcmp(listing->secrets[i].name, name) == 0)
			return &listing->secrets[i];
	return NULL;
}

static int grant_check(struct command *command, const struct secret_listing *listing,
		       const char *cell, const char *name)
{
	const struct secret_info *info = secret_find(listing, name);

	if (!info)
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"%s needs the secret %s, so nothing was changed; run: cell "
			"secret set %s --cell %s",
			cell, name, name, cell);
	if (!strings_have(info->cells, info->n_cells, cell))
		return command_fail(command, CELL_FAILED_PRECONDITION,
				    "%s may not read the secret %s, so nothing was changed; "
				    "run: cell secret grant %s %s",
				    cell, name, name, cell);
	return 0;
}

int check_former_secrets(struct command *command, const struct registry_bundle *bundle,
			 const char *former)
{
	struct secret_listing listing;
	int err = 0;

	for (size_t i = 0; !err && i < bundle->n_rights; i++) {
		const char *name = text_after(bundle->rights[i], "secrets ");
		const struct secret_info *info;

		if (!name)
			continue;
		err = secret_list(cell_to(command_call(command), "secret", 0), &listing);
		info = err ? NULL : secret_find(&listing, name);
		if (info && strings_have(info->cells, info->n_cells, former))
			err = grant_check(command, &listing, bundle->cell, name);
	}
	return err;
}

/* Only this node's secrets are known, and another node may have some of its own. */
static bool may_run_here(const struct deploy_order *order, const char *node)
{
	const struct deploy_placement *placement = order->placement;

	if (placement->node[0])
		return strcmp(placement->node, node) == 0;
	return placement->n_labels == 0;
}

static int variables_check(struct command *command, const struct registry_bundle *bundle)
{
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;
	struct secret_listing listing;
	int err = cell_manifest_parse(&manifest, bundle->manifest_text,
				      strlen(bundle->manifest_text), bundle->manifest,
				      &command->error);

	if (err || !manifest->n_secret_env)
		return err;
	err = secret_list(cell_to(command_call(command), "secret", 0), &listing);
	for (size_t i = 0; !err && i < manifest->n_secret_env; i++)
		err = grant_check(command, &listing, bundle->cell,
				  strchr(manifest->secret_env[i], '=') + 1);
	return err;
}

int check_secrets(struct command *command, const struct planned *cell)
{
	const char *name = cell->order->cell;
	struct secret_listing listing;
	struct ops_description description;
	struct program program;
	int err = program_read(command, &cell->version->bundle, &program);

	if (err || !may_run_here(cell->order, program.node.node))
		return err;
	err = variables_check(command, &cell->version->bundle);
	if (err)
		return err;
	/* release_prepare() has warned of a program that does not tell. */
	if (program_list(command, &program, &description, &(struct cell_error){ 0 }))
		return 0;
	for (size_t i = 0; i < description.n_items; i++) {
		const struct ops_declaration *item = &description.items[i];
		const char *secret = text_after(item->name, "secret ");

		if (!secret || strcmp(item->cell, "secret") != 0)
			continue;
		err = secret_list(cell_to(command_call(command), item->cell, 0), &listing);
		if (!err)
			err = grant_check(command, &listing, name, secret);
		if (err)
			return err;
	}
	return 0;
}
