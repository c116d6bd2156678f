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

enum keeping {
	KEEPS_NONE,
	KEEPS_BY_HAND, /* only if its own code does so */
	KEEPS_KEYS,
};

/* A program that cannot be read may keep keys. Of the shipped cells, only mail does. */
static enum keeping keeping_of(struct command *command, const struct change *change,
			       const char *cell)
{
	struct program program;
	struct version version;
	int err = receiver_find(command, change, cell, &version);

	if (!err)
		err = program_read(command, &version.bundle, &program);
	if (!err)
		return program.may_keep_keys ? KEEPS_KEYS : KEEPS_BY_HAND;
	command->error = (struct cell_error){ .code = 0 };
	if (facts_shipped(cell) && strcmp(cell, "mail") != 0)
		return KEEPS_NONE;
	return KEEPS_KEYS;
}

static int receiver_check(struct command *command, const struct change *change,
			  const struct step *step, const char *former, const char *receiver)
{
	const enum keeping keeping = keeping_of(command, change, receiver);

	if (keeping == KEEPS_KEYS)
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"an idempotency key that both %s and %s send to %s would count twice, so "
			"nothing was changed; if no call of %s will be retried, add --accept repeats",
			former, step->cell, receiver, former);
	if (keeping == KEEPS_BY_HAND)
		warn_always(command,
			    "if %s stores idempotency keys itself, one that both %s and %s "
			    "send counts twice",
			    receiver, former, step->cell);
	return 0;
}

int keys_check(struct command *command, const struct change *change, const struct step *step)
{
	const struct registry_bundle *bundle = &step->version.bundle;
	const char *former = former_sender(change, step);
	int err = 0;

	if (!former || step->o.force || options_accept(&step->o, "repeats"))
		return 0;
	for (size_t i = 0; !err && i < bundle->n_rights; i++) {
		const char *used = text_after(bundle->rights[i], "uses ");
		const size_t len = used ? len_before(used, " app") : 0;

		if (len)
			err = receiver_check(command, change, step, former,
					     command_text(command, "%.*s", (int)len, used));
	}
	return err;
}
