/*
 * cell db replicate: a table changes its mode, and rows that were set aside find their end.
 */
#include "cmd.h"

#include "move.cell.h"

#include <cell/cell.h>
#include <inttypes.h>
#include <string.h>

static const struct show listing = {
	.rows = "tables",
	.keys = "tables(store name place rows notes is_old_copy is_diverged)",
	.columns = { { .key = "place", .title = "FOLDER" },
		     { .key = "store" },
		     { .key = "name", .title = "TABLE" },
		     { .key = "rows" } },
};

static bool is_folder(const char *place)
{
	return strchr(place, '/') != NULL;
}

static void advise(struct command *command, const struct move_moved *table)
{
	command_note(command,
		     "to look at them:          cell db replicate %s/%s --from %s --show",
		     table->store, table->name, table->place);
	command_note(command, "to add those that are new: cell db replicate --from %s --add",
		     table->place);
	command_note(command, "to drop them:             cell db replicate --from %s --drop",
		     table->place);
}

static void warnings_print(struct command *command, const struct move_outcome *outcome)
{
	for (size_t i = 0; i < outcome->n_warnings; i++)
		(void)fprintf(command->err.file, "%s: warning: %s\n", command->name,
			      outcome->warnings[i]);
}

#define AFTER_A_KILL "If this node was killed, it lacks the last commits before that"

static void folder_describe(struct command *command, const struct move_moved *table)
{
	if (table->is_old_copy) {
		command_note(command,
			     "%s is an old copy of a database of the cluster. " AFTER_A_KILL
			     "; to drop it: cell db replicate --from %s --drop",
			     table->place, table->place);
		return;
	}
	if (table->is_diverged)
		command_note(command,
			     "%s may have commits that the cluster lacks. " AFTER_A_KILL ".",
			     table->place);
	advise(command, table);
}

static int leftovers_list(struct command *command)
{
	struct move_outcome outcome;
	int r = move_mover_leftovers(db_call(command, true), &(struct move_order){ 0 },
				     &outcome);

	if (r == 0 && (outcome.n_tables || command->is_json))
		r = show_reply(command, &move_outcome_type, &outcome, &listing);
	if (r == 0)
		warnings_print(command, &outcome);
	if (r == 0 && !outcome.n_tables && !outcome.n_warnings)
		command_note(command, "no rows are set aside on this node");
	for (size_t i = 0; r == 0 && !command->is_json && i < outcome.n_tables; i++) {
		const struct move_moved *table = &outcome.tables[i];

		if (i && strcmp(table->place, table[-1].place) == 0)
			continue;
		folder_describe(command, table);
	}
	return r;
}

static int sheet_add(struct db_rows *rows, const struct move_sheet *sheet)
{
	const struct db_table *table = rows->table;
	int r = 0;

	for (size_t i = 0; r == 0 && i < sheet->n_rows; i++) {
		struct cell_arena_mark mark = cell_mark(table->call);
		struct value *values = db_row_new(table);

		r = db_row_decode(table, sheet->rows[i].at, sheet->rows[i].len, values);
		if (r == 0)
			r = db_rows_add(rows, values);
		cell_rewind(table->call, mark);
	}
	return r;
}

static int rows_show(struct command *command, const struct move_order *order)
{
	struct db_table table = { .command = command, .call = db_call(command, true) };
	struct move_mover_show_cursor cursor = move_mover_show(table.call, order);
	const struct move_sheet *sheet = move_mover_show_next(&cursor);
	int r = sheet && sheet->table ? db_schema_make(&table, sheet->table) : 0, end;

	if (table.schema) {
		struct db_rows rows;

		db_rows_begin(&rows, &table, false);
		while (r == 0 && (sheet = move_mover_show_next(&cursor)))
			r = sheet_add(&rows, sheet);
		end = db_rows_end(&rows);
		if (r == 0)
			r = end;
	}
	db_table_done(&table);
	end = move_mover_show_end(&cursor);
	return r ? r : end;
}

/* What the owner loses, or must still decide, is said also with -q. */
static void outcome_tell(struct command *command, const struct move_order *order,
			 const struct move_outcome *outcome)
{
	const struct move_moved *aside = NULL;

	for (size_t i = 0; i < outcome->n_tables; i++) {
		const struct move_moved *table = &outcome->tables[i];
		const char *plural = table->rows == 1 ? "" : "s";

		for (size_t k = 0; k < table->n_notes; k++)
			(void)fprintf(command->err.file,
				      "%s: warning: as a %s table, %s loses %s\n",
				      command->name, table->place, table->name,
				      table->notes[k]);
		if (is_folder(table->place)) {
			aside = table;
			(void)fprintf(
				command->err.file,
				"%s: warning: the mesh has other rows already; %s keeps its %" PRIu64
				" row%s of %s in %s\n",
				command->name, outcome->node, table->rows, plural,
				table->name, table->place);
		} else if (order->action == MOVE_ORDER_ACTION_ADD) {
			command_note(command, "%s: %" PRIu64 " row%s added", table->name,
				     table->rows, plural);
		} else {
			command_note(command, "%s is %s, with %" PRIu64 " row%s", table->name,
				     table->place, table->rows, plural);
		}
	}
	warnings_print(command, outcome);
	if (aside) {
		command_note(command, "on %s:", outcome->node);
		advise(command, aside);
	}
}

int db_replicate(struct command *command, const struct options *options)
{
	struct move_order order = { .action = options->adds    ? MOVE_ORDER_ACTION_ADD
					      : options->drops ? MOVE_ORDER_ACTION_DROP
							       : MOVE_ORDER_ACTION_MOVE,
				    .from = options->from ?: "",
				    .to = options->to,
				    .key = options->shard_key,
				    .regions = options->regions,
				    .home = options->home,
				    .merges = options->merges.items,
				    .n_merges = options->merges.n,
				    .force = options->force,
				    .drops_rules = options->drops_rules };
	struct move_outcome outcome;
	int r = db_name_parse(command, command_arg(command, 0) ?: "", &order.store,
			      &order.name);

	if (r == 0 && options->adds + options->drops + options->shows > 1)
		r = command_fail(command, CELL_INVALID_ARGUMENT,
				 "give one of --show, --add and --drop");
	if (r == 0 && options->shows && (!*order.name || !is_folder(order.from)))
		r = command_fail(command, CELL_INVALID_ARGUMENT,
				 "--show needs a table and a folder; see: cell db replicate");
	if (r == 0 && order.drops_rules && !*order.name && !*order.from)
		r = command_fail(command, CELL_INVALID_ARGUMENT,
				 "--drop-rules needs a table");
	if (r < 0)
		return r;
	if (options->shows)
		return rows_show(command, &order);
	if (!*order.name && !*order.from && !order.to &&
	    order.action == MOVE_ORDER_ACTION_MOVE && !order.force)
		return leftovers_list(command);
	r = move_mover_replicate(db_call(command, true), &order, &outcome);
	if (r == CELL_ALREADY_EXISTS && options->adds)
		command_note(command,
			     "nothing was overwritten, and all rows are still set aside; "
			     "see: cell db replicate");
	if (r < 0)
		return r;
	outcome_tell(command, &order, &outcome);
	return command->is_json ? show_reply(command, &move_outcome_type, &outcome, &listing)
				: 0;
}
