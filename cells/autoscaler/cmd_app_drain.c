/*
 * The old name of a renamed cell ends only when none of its calls can be sent again.
 * Receivers know a key together with its sender, so they would do twice what both names have
 * sent.
 */
#include "cmd_app.h"
#include "cmd_changes.h"

#include <cell/internal/deliver.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/table/outbox.h>

#define WAIT_MS  15000
#define PAUSE_MS 200

/* A sender's lease is a row, too. Health tells of the entries on a node that is down. */
static bool has_entries(struct changes *changes, const char *cell)
{
	const char *item = command_text(changes->command, "table %s/" OUTBOX_TABLE, cell);

	table_engine_each(engine)
		if (inventory_count(&changes->inventory, engine->name, item).stored)
			return true;
	return false;
}

/* For a cell, jobs counts the attempts and retries. For a moment, it begins no others. */
static bool has_attempts(struct changes *changes, const char *cell)
{
	const char *item = command_text(changes->command, "cell %s", cell);

	return inventory_count(&changes->inventory, JOBS_CELL, item).waiting > 0;
}

/* The work that a cell has yet to finish, and the command that shows it. */
struct obstacle {
	const char *text, *command;
};

static struct obstacle obstacle_find(struct changes *changes, const char *cell)
{
	if (has_entries(changes, cell))
		return (struct obstacle){ .text = "entries in its outbox",
					  .command = "outbox" };
	if (has_attempts(changes, cell))
		return (struct obstacle){
			.text = "runs that take long or have failed an attempt",
			.command = "jobs"
		};
	return (struct obstacle){ 0 };
}

int renamed_drain(struct command *command, const struct change *change, const char *cell)
{
	struct cell_call *briefly = cell_within_ms(command_call(command), WAIT_MS);
	const char *env = change->changes->planner.env;
	struct obstacle obstacle;

	do
		obstacle = obstacle_find(change->changes, cell);
	while (obstacle.text && cell_sleep_ms(briefly, PAUSE_MS) == 0);
	if (!obstacle.text)
		return 0;
	return command_fail(
		command, CELL_FAILED_PRECONDITION,
		"%s goes on, as it has %s; see `cell %s list %s%s`, and once none is "
		"left, run `cell forget %s%s`",
		cell, obstacle.text, obstacle.command, cell, env, cell, env);
}
