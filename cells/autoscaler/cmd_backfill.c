/* Waits while celldb fills new columns and indexes. The old version serves meanwhile. */
#include "cmd_tables.h"

#include "celldb.cell.h"
#include "core.cell.h"

#include <cell/internal/table/mode.h>
#include <string.h>

#define ASK_MS 30000
/* While celldb starts again, or another node takes the lead: so many tries, and their pause.
 */
#define TRIES_MAX 10
#define PAUSE_MS  1000

static int ask(struct cell_call *call, const struct table *table,
	       struct celldb_backfill_reply *ret)
{
	const struct celldb_backfill_request request = { .table = table->declared.body,
							 .n_table = table->declared.n_body };

	return celldb_admin_backfill(cell_to(cell_within_ms(call, ASK_MS), "celldb", 0),
				     &request, ret);
}

static int ask_again(struct cell_call *call, const struct table *table,
		     struct celldb_backfill_reply *ret)
{
	int err = ask(call, table, ret);

	for (unsigned i = 1; i < TRIES_MAX; i++) {
		if (err != CELL_UNAVAILABLE && err != CELL_DEADLINE_EXCEEDED)
			break;
		err = cell_sleep_ms(call, PAUSE_MS);
		if (!err)
			err = ask(call, table, ret);
	}
	return err;
}

/* REPLY is celldb's first answer. */
static int table_await(struct command *command, const struct table *table,
		       struct celldb_backfill_reply reply)
{
	const struct table_table *declaration = table->schema->told;
	struct cell_call *call = command_call(command);

	while (*reply.progress) {
		int err;

		command_note(command, "table %s/%s: %s", declaration->store,
			     declaration->name, reply.progress);
		err = ask_again(call, table, &reply);
		/* A node of an earlier release leads now. It fills the index at the start. */
		if (err == CELL_UNIMPLEMENTED)
			return 0;
		if (err)
			return command_fail(command, err,
					    "table %s/%s may not be filled yet: %s",
					    declaration->store, declaration->name,
					    command_text(command, "%s",
							 cell_error(call)->text));
	}
	if (*reply.refusal)
		return command_fail(command, CELL_FAILED_PRECONDITION,
				    "celldb refuses the new version: table %s/%s: %s",
				    declaration->store, declaration->name, reply.refusal);
	return 0;
}

/* Only a deploy on a node may ask for the local tables of that node. */
static bool is_in_reach(struct command *command, const struct table *table,
			const struct deploy_placement *placement)
{
	const enum table_mode mode = table_mode_of(table->schema->told);
	struct core_node_status own;

	if (strcmp(table->declared.ns, "db") != 0)
		return false;
	if (mode != TABLE_LOCAL)
		return mode == TABLE_RAFT;
	if (!placement || !placement->node[0])
		return true;
	return core_status(command_call(command), &own) == 0 &&
	       strcmp(own.node, placement->node) == 0;
}

int backfills_await(struct command *command, const struct version *version,
		    const struct deploy_placement *placement)
{
	cell_cleanup(tables_deinit) struct tables tables = { 0 };
	struct cell_call *call = command_call(command);
	struct program program;

	/* The checks before have warned of that. */
	if (program_read(command, &version->bundle, &program) ||
	    tables_parse(command, &program, &tables, &(struct cell_error){ 0 }) < 0) {
		command->error = (struct cell_error){ .code = 0 };
		return 0;
	}
	for (const struct table *table = tables.at; table < tables.at + tables.n; table++) {
		struct celldb_backfill_reply reply;
		int err;

		if (!is_in_reach(command, table, placement))
			continue;
		err = ask(call, table, &reply);
		if (err == CELL_RESOURCE_EXHAUSTED || (err && cell_call_is_cancelled(call)))
			return err;
		/* The version's start fills the index instead, and reports any failure. */
		if (err == CELL_UNAVAILABLE || err == CELL_DEADLINE_EXCEEDED)
			return 0;
		if (err)
			continue;
		err = table_await(command, table, reply);
		if (err)
			return err;
	}
	return 0;
}
