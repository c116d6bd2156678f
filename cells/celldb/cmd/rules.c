/* cell db apply-rules */
#include "cmd.h"

#include "ops_running.cell.h"

#include <cell/cell.h>
#include <cell/internal/table/engine.h>

int db_apply_rules(struct command *command, const struct options *)
{
	cell_cleanup(db_table_done) struct db_table table = { 0 };
	struct ops_table_use use = { .program = command_arg(command, 1) };
	const char *engine;
	int r = db_table_find(&table, command);

	if (r < 0)
		return r;
	engine = (table.engine ?: table_engine_default())->name;
	use.table = cell_arena_printf(cell_arena(table.call), "%s:%s/%s", engine,
				      table.ref.store, table.ref.name);
	r = ops_running_rules_apply(cell_to(db_call(command, true), engine, 0), &use,
				    &(struct ops_table_use){ 0 });
	if (r == 0)
		command_note(command, "%s has the rules of %s", use.table, use.program);
	return r;
}
