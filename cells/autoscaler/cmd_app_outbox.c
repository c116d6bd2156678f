/*
 * The outbox of a renamed cell stays with the old name. Receivers know an entry by its
 * sender, so they would repeat one that both names have sent. The old cell ends once it has
 * sent all.
 */
#include "cmd_app.h"
#include "cmd_changes.h"

#include <cell/internal/table/engine.h>
#include <cell/internal/table/outbox.h>

#define WAIT_MS  15000
#define PAUSE_MS 200

/* A sender's lease is a row, too. Health tells of the entries on a node that is down. */
static bool has_entries(struct changes *changes, const char *item)
{
	table_engine_each(engine)
		if (inventory_count(&changes->inventory, engine->name, item).stored)
			return true;
	return false;
}

int outbox_drain(struct command *command, const struct change *change, const char *cell)
{
	const char *item = command_text(command, "table %s/" OUTBOX_TABLE, cell);
	struct cell_call *briefly = cell_within_ms(command_call(command), WAIT_MS);

	while (has_entries(change->changes, item))
		if (cell_sleep_ms(briefly, PAUSE_MS) < 0)
			return command_fail(
				command, CELL_FAILED_PRECONDITION,
				"the new release runs, but %s has not sent all of its outbox, so "
				"it runs too; see `cell outbox list %s%s`, and repeat this "
				"command once that is empty",
				cell, cell, change->changes->planner.env);
	return 0;
}
