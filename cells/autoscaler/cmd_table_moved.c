/* Tables that come from another cell. */
#include "cmd_table_listing.h"

static int table_list_harm(struct listing *listing, const struct table *old,
			   const struct table *next)
{
	struct command *command = listing->command;
	cell_cleanup(live_deinit) struct live live = {
		.command = command, .database = listing_database(listing, next)
	};
	struct planned_change change = { 0 };
	struct cell_error harm;

	/* check_tables() judges the cell's own. An earlier declaration changes no column. */
	if (listing->holder == listing->cell->wanted ||
	    migration_harms(old->schema, next->schema, &harm) == 0 ||
	    (live_read(&live, next) == 0 && live.has_had))
		return 0;
	change.text = command_text(command, "%s would not survive the migration: it was %s",
				   listing->holder->cell, harm.text);
	return cell_append(command_call(command), listing->changes.n, listing->changes.at,
			   change);
}

int check_moved_tables(struct command *command, const struct options *o,
		       const struct planned *cell)
{
	struct listing listing = { .command = command,
				   .cell = cell,
				   .visit = table_list_harm };
	const struct ops_declarations *next =
		declarations_in(command, cell->order->release, cell->version->bundle.hash);
	int err;

	if (!next || !next->n_renamed || o->force || options_accept(o, "old-version"))
		return 0;
	err = listing_run(&listing);
	if (err) {
		warn_always(command,
			    "the tables that come from other cells were not compared");
		command->error = (struct cell_error){ .code = 0 };
	}
	if (!listing.changes.n)
		return 0;
	return command_fail(
		command, CELL_FAILED_PRECONDITION,
		"%s; so nothing was changed. Move the table in one deploy, and change "
		"it in another; or add --accept old-version",
		listing.changes.at->text);
}
