/*
 * A cell that a release renames. Its items go along; see changes/moves.c. This file checks
 * what else knows a cell by its name, and keeps a moved item with its node.
 */
#include "cmd_app.h"
#include "cmd_changes.h"
#include "cmd_check.h"

#include "nucleus.cell.h"

#include <cell/internal/node.h>
#include <cell/internal/table/buckets.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/state_data.h>
#include <cell/internal/text.h>
#include <unistd.h>

/* The data that shipped cells keep under the name of their caller. */
static const struct {
	const char *right;
	bool refuses;
	const char *text;
} keepers[] = {
	{ "uses auth issue", true,
	  "the ids of the users that it issues tokens for begin with its name" },
	{ "uses collab app", true, "its documents stay under the old name" },
	{ "uses coord app", false,
	  "a mutex, leader, limit or coord::once without `name =` begins anew; see coord-macros(7)" },
	{ "uses ml app", false, "it has no model until one is trained" },
	{ "uses analytics app", false, "its earlier events keep the old name" },
	{ "uses payment app", false, "it needs `cell payment grant` for its accounts" },
	{ "uses chain app", false, "it needs `cell chain grant` for its accounts" },
	{ "uses bft app", false, "the grants of bft are for the old name" },
};

struct rename {
	struct command *command;
	const struct change *change;
	const struct step *step;
	const struct deploy_deployment *former;
	const char *from, *to;
	bool is_guess; /* one cell ends and one begins, but no line joins them */
};

/* ---- the former deployment ---- */

bool change_joins(const struct change *change, const char *a, const char *b)
{
	struct planner *planner = &change->changes->planner;
	const struct entry *entry = entry_named(planner, "cell", a);

	return entry && entry == entry_named(planner, "cell", b);
}

int predecessor_find(struct command *command, const struct change *change, struct step *step)
{
	const struct entry *entry =
		entry_named(&change->changes->planner, "cell", step->cell);
	struct autoscaler_status *status = command_alloc(command, sizeof *status);
	int err;

	if (step->before || !entry || !entry->former_name)
		return 0;
	err = status_get(command, item_path(entry->former_name), status);
	if (err)
		return err == CELL_NOT_FOUND ? 0 : err;
	step->o.predecessor = status;
	step->o.resumes = true;
	return 0;
}

/* ---- single items ---- */

/* The placement of a deployment, or the last one that it had. NULL if it had none. */
static const struct deploy_placement *placement_of(const struct deploy_deployment *last)
{
	if (!last)
		return NULL;
	return last->ended ? last->last_placement : last->placement;
}

static int move_tie(struct command *command, struct step *step, const struct entry *entry,
		    const char *former_cell)
{
	const struct deploy_deployment *last = step->before;
	const struct deploy_placement *from, *own;
	struct autoscaler_status status;
	const char *node = step->o.node;
	int err = status_get(command, former_cell, &status);

	if (err)
		return err == CELL_NOT_FOUND ? 0 : err;
	if (step->o.predecessor)
		last = step->o.predecessor->deployment;
	from = placement_of(status.deployment);
	own = placement_of(last);
	if (!node && own && own->node[0])
		node = own->node;
	if (!from || (node && strcmp(node, from->node) == 0))
		return 0;
	if (!node) {
		step->o.node = from->node[0] ? from->node : NULL;
		step->o.separate_tables |= from->separate_tables;
		return 0;
	}
	return command_fail(command, CELL_FAILED_PRECONDITION,
			    "the %s has its data on %s, but %s runs on %s, so nothing was "
			    "changed; replicate that data first, see db-macros(7)",
			    entry->former_name, from->node[0] ? from->node : "several nodes",
			    step->cell, node);
}

/* blob does not tell whether the table of a bucket is local. */
static bool has_local_data(struct planner *planner, struct entry *entry)
{
	const char *table;

	if (!item_is(entry->former_name, "bucket"))
		return entry_count(planner, entry).is_local;
	table = item_in(planner, "table " BUCKETS_TABLE,
			item_scope(planner, entry->former_name));
	return planner->count(planner->userdata, ENGINE_DEFAULT, table).is_local;
}

int moves_tie(struct command *command, const struct change *change, struct step *step)
{
	struct planner *planner = &change->changes->planner;

	if (change->changes->inventory.n_nodes < 2)
		return 0;
	for (size_t i = 0; i < planner->n_entries; i++) {
		struct entry *entry = planner->entries[i];
		int err;

		if (!entry_changes_cell(entry) ||
		    strcmp(entry->stored.cell, step->cell) != 0 ||
		    item_same_cell(planner, entry->former_name, entry->stored.item) ||
		    !has_local_data(planner, entry))
			continue;
		err = move_tie(command, step, entry, item_scope(planner, entry->former_name));
		if (err)
			return err;
	}
	return 0;
}

/* ---- callers ---- */

static bool may_call(const char *const *rights, size_t n, struct command *command,
		     const char *cell)
{
	return strings_have(rights, n, command_text(command, "uses %s app", cell));
}

static int members_check(const struct rename *it)
{
	for (size_t i = 0; i < it->change->n_steps; i++) {
		const struct step *step = &it->change->steps[i];
		const struct registry_bundle *bundle = &step->version.bundle;

		if (!step->ends &&
		    may_call(bundle->rights, bundle->n_rights, it->command, it->from))
			return command_fail(
				it->command, CELL_FAILED_PRECONDITION,
				"%s still uses %s, so nothing was changed; let it call %s, "
				"with \"%s = app\" under [uses]",
				step->cell, it->from, it->to, it->to);
	}
	return 0;
}

static int others_check(const struct rename *it)
{
	struct command *command = it->command;
	struct deploy_copies all;
	int err = deployments_get(command, &all);

	for (size_t i = 0; !err && i < all.n_deployments; i++) {
		const struct deploy_deployment *other = &all.deployments[i];
		struct deploy_grant grant;

		if (other->ended || application_has(it->change->name, other))
			continue;
		err = deployment_grant(other->release, cell_arena(command_call(command)),
				       &grant, &command->error);
		if (!err && may_call(grant.bundles[0].rights, grant.bundles[0].n_rights,
				     command, it->from))
			return command_fail(
				command, CELL_FAILED_PRECONDITION,
				"%s calls %s, and is no cell of %s, so nothing was changed; "
				"--accept callers lets its calls fail until it calls %s",
				other->cell, it->from, it->change->name, it->to);
	}
	return err;
}

/* ---- what stays with the old name ---- */

static void loss_warn(const struct rename *it, const char *text)
{
	if (it->is_guess)
		warn_always(it->command, "%s ends and %s is new; if that is a rename, %s",
			    it->from, it->to, text);
	else
		warn_always(it->command, "%s becomes %s, but %s", it->from, it->to, text);
}

/* Warn of files in the state folder. Returns whether this node has some. */
static bool state_warn(const struct rename *it)
{
	const char *tied = it->former->ended ? "" : it->former->placement->node;
	struct cell_call *call = command_call(it->command);
	struct nucleus_node_list mesh;
	struct core_node_status own;
	const char *folder = NULL;
	bool has_files;

	if (core_status(call, &own) == 0)
		folder = command_text(it->command, "%s/%s", own.statedir, it->from);
	if (folder && access(folder, R_OK) < 0)
		folder = NULL;
	has_files = folder && state_has_data(folder);
	if (has_files)
		loss_warn(it, "the files in its state folder stay under the old name");
	else if (!folder || (strcmp(tied, own.node) != 0 &&
			     (nucleus_nodes(call, &mesh) || mesh.n_nodes > 1)))
		loss_warn(it, "any files in its state folders stay under the old name");
	return has_files;
}

/* Warn of what BUNDLE keeps by name. *RET_REFUSES: that includes data or users. */
static int losses_warn(const struct rename *it, const struct registry_bundle *bundle,
		       bool *ret_refuses)
{
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;
	struct command *command = it->command;
	bool refuses = false;
	int err = cell_manifest_parse(&manifest, bundle->manifest_text,
				      strlen(bundle->manifest_text), bundle->manifest,
				      &command->error);

	if (err)
		return err;
	if (manifest->state)
		refuses = state_warn(it);
	for (size_t i = 0; i < sizeof keepers / sizeof *keepers; i++) {
		if (!strings_have(bundle->rights, bundle->n_rights, keepers[i].right))
			continue;
		loss_warn(it, keepers[i].text);
		refuses |= keepers[i].refuses;
	}
	*ret_refuses = refuses;
	return 0;
}

static int losses_check(const struct rename *it)
{
	const struct options *o = &it->step->o;
	bool refuses;
	int err = losses_warn(it, &it->step->version.bundle, &refuses);

	if (err)
		return err;
	if (!refuses || o->is_undo || o->force || options_accept(o, "old-name"))
		return 0;
	return command_fail(
		it->command, CELL_FAILED_PRECONDITION,
		"nothing was changed; keep the name %s, or add --accept old-name to go on without that",
		it->from);
}

int rename_check(struct command *command, const struct change *change,
		 const struct step *step)
{
	const struct deploy_deployment *former = step->o.predecessor->deployment;
	const struct rename it = { .command = command,
				   .change = change,
				   .step = step,
				   .former = former,
				   .from = former->cell,
				   .to = step->cell };
	int err = 0;

	if (step->o.force)
		return losses_check(&it);
	if (!former->ended && step->version.policy.singleton)
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"%s is a singleton, so it cannot run beside %s; run `cell "
			"forget %s%s` and repeat this. Its data goes along",
			it.to, it.from, it.from, change->changes->planner.env);
	if (!options_accept(&step->o, "callers"))
		err = members_check(&it) ?: others_check(&it);
	if (!err)
		err = check_former_secrets(command, &step->version.bundle, it.from);
	if (err)
		return err;
	return losses_check(&it);
}

/* ---- a rename without a line ---- */

/* The first cell that CHANGE begins, and that is not renamed; or NULL. */
static const char *newcomer_find(const struct change *change)
{
	for (size_t i = 0; i < change->n_steps; i++) {
		const struct step *step = &change->steps[i];

		if (!step->ends && !step->before && !step->o.predecessor)
			return step->cell;
	}
	return NULL;
}

void replacement_warn(struct command *command, const struct change *change,
		      const struct deploy_deployment *former)
{
	const struct deploy_revision *stable = deployment_revision(former, former->stable);
	const struct rename it = { .command = command,
				   .former = former,
				   .from = former->cell,
				   .to = newcomer_find(change),
				   .is_guess = true };
	struct version old;

	if (!it.to || !stable)
		return;
	if (version_fetch(command, stable, &old) ||
	    losses_warn(&it, &old.bundle, &(bool){ false }))
		loss_warn(&it, "what it keeps under its name stays behind");
	command->error = (struct cell_error){ .code = 0 };
}
