/*
 * A receiver knows an idempotency key together with its sender's name. So it does a call
 * again if another cell takes the sender's work over, and repeats the call.
 */
#include "cmd_app.h"
#include "cmd_changes.h"
#include "cmd_check.h"

#include <cell/internal/facts.h>
#include <cell/internal/text.h>

/* The cell from which STEP takes its name, a job or a group; or NULL. */
static const char *former_sender(const struct change *change, const struct step *step)
{
	struct planner *planner = &change->changes->planner;

	if (step->o.predecessor)
		return step->o.predecessor->deployment->cell;
	for (size_t i = 0; i < planner->n_entries; i++) {
		const struct entry *entry = planner->entries[i];

		if (strcmp(entry->stored.cell, step->cell) != 0)
			continue;
		if (entry->former_cell)
			return entry->former_cell;
		if (item_is(entry->stored.item, "job") && entry_changes_cell(entry))
			return item_scope(planner, entry->former_name);
	}
	return NULL;
}

/* The version of CELL that will get the calls. CELL_NOT_FOUND if it is not deployed. */
static int receiver_find(struct command *command, const struct change *change,
			 const char *cell, struct version *ret_version)
{
	struct autoscaler_status status;
	int err;

	for (size_t i = 0; i < change->n_steps; i++) {
		if (change->steps[i].ends || strcmp(change->steps[i].cell, cell) != 0)
			continue;
		*ret_version = change->steps[i].version;
		return 0;
	}
	err = status_get(command, cell, &status);
	if (err)
		return err;
	if (status.deployment->ended)
		return CELL_NOT_FOUND;
	return version_fetch(command, revision_wanted(status.deployment), ret_version);
}

/* A program that cannot be read may do so. Of the shipped cells, only mail does. */
static bool may_keep_keys(struct command *command, const struct change *change,
			  const char *cell)
{
	struct program program;
	struct version version;
	int err = receiver_find(command, change, cell, &version);

	if (!err)
		err = program_read(command, &version.bundle, &program);
	if (!err)
		return program.may_keep_keys;
	command->error = (struct cell_error){ .code = 0 };
	return !facts_shipped(cell) || strcmp(cell, "mail") == 0;
}

/* The first cell that STEP may call, and that may keep its keys; or NULL. */
static const char *keeper_find(struct command *command, const struct change *change,
			       const struct step *step)
{
	const struct registry_bundle *bundle = &step->version.bundle;

	for (size_t i = 0; i < bundle->n_rights; i++) {
		const char *used = text_after(bundle->rights[i], "uses ");
		const size_t len = used ? len_before(used, " app") : 0;

		if (!len)
			continue;
		used = command_text(command, "%.*s", (int)len, used);
		if (may_keep_keys(command, change, used))
			return used;
	}
	return NULL;
}

int keys_check(struct command *command, const struct change *change, const struct step *step)
{
	const char *former = former_sender(change, step), *keeper;

	if (!former || step->o.force || options_accept(&step->o, "repeats"))
		return 0;
	keeper = keeper_find(command, change, step);
	if (!keeper)
		return 0;
	return command_fail(
		command, CELL_FAILED_PRECONDITION,
		"an idempotency key that both %s and %s send to %s would count twice, so "
		"nothing was changed; if no call of %s will be retried, add --accept repeats",
		former, step->cell, keeper, former);
}
