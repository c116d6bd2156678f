/* Before a rollout: does each message fit its topic? Only the cell stream knows their fields.
 */
#include "cmd_changes.h"
#include "cmd_check.h"

#include <cell/internal/deliver.h>
#include <cell/internal/release.h>

/* Add the items that NEXT declares at the cell stream to those of TRIAL. */
static int items_append(struct command *command, struct ops_declarations *trial,
			const struct ops_declarations *next)
{
	int err = 0;

	for (size_t i = 0; !err && i < next->n_items; i++)
		if (strcmp(next->items[i].cell, STREAM_CELL) == 0)
			err = cell_append(command_call(command), trial->n_items, trial->items,
					  next->items[i]);
	return err;
}

static int cell_try(struct command *command, struct changes *changes,
		    const struct planned *cell, struct ops_declarations *trial)
{
	const struct registry_bundle *bundle = &cell->version->bundle;
	struct ops_release release = { .program = bundle->cell,
				       .state = OPS_RELEASE_STATE_ROLLING_OUT,
				       .n_versions = 1 };
	struct trial result;
	int err;

	if (cell->order->release)
		release.versions =
			declarations_in(command, cell->order->release, bundle->hash);
	if (!release.versions || !release_needs(&release, STREAM_CELL))
		return 0;
	err = items_append(command, trial, release.versions);
	if (err)
		return err;
	trial->schema = release.versions->schema;
	trial->renamed = release.versions->renamed;
	trial->n_renamed = release.versions->n_renamed;
	release.versions = trial;
	err = inventory_try_release(&changes->inventory, STREAM_CELL, &release, &result);
	if (err || !result.refusal)
		return err;
	out_print(&command->err, OUT_WARN, "  %s\n", result.refusal);
	return command_fail(command, CELL_FAILED_PRECONDITION,
			    "the cell stream would refuse this version of %s, so nothing was "
			    "changed; see stream-macros(7)",
			    bundle->cell);
}

int check_messages(struct command *command, struct changes *changes,
		   const struct planned *cells, size_t n)
{
	/* It keeps the topics of earlier cells, since a later one may read their new fields.
	 */
	struct ops_declarations trial = { 0 };
	int err = 0;

	for (size_t i = 0; !err && i < n; i++)
		err = cell_try(command, changes, &cells[i], &trial);
	return err;
}
