/* Tables that a release no longer declares lose their references and their expiry. */
#include "rules_inside.h"

#include "holding.h"

#include "ops_rules.cell.h"

#include <cell/internal/inventory.h>
#include <cell/internal/table/engine.h>

static int tables_retire(struct rules_round *round, struct cell_call *call,
			 const struct facts *engine, struct ops_retire_request *request)
{
	struct cell_call *to = cell_to(call, engine->name, 0);
	struct ops_rules_reply due;
	int err;

	request->only_compare = true;
	err = ops_table_rules_retire(cell_within_ms(to, GLANCE_MS), request, &due);
	if (err || !due.n_tables)
		return err;
	request->only_compare = false;
	/* A restored node has an old release, but the original's server. */
	if (table_engine_has(engine, ENGINE_SAME_ROWS) && !rules_saw_rollout(round->holding))
		err = cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"this node has restarted since the deploy; unless this is a drill, run: cell restart %s",
			request->program);
	else
		err = rules_plan_confirm(round, cell_within_ms(call, GLANCE_MS));
	if (!err)
		err = ops_table_rules_retire(cell_within_ms(to, MIGRATE_MS), request,
					     &(struct ops_rules_reply){ 0 });
	if (err && !round->trouble.code)
		trouble_set(&round->trouble, err, "the unused table %s keeps its rules: %s",
			    due.tables[0], cell_error(call)->text);
	return err;
}

void rules_unused_match(struct rules_round *round, struct cell_call *call,
			const struct facts *engine)
{
	struct ops_retire_request request = { .program = round->holding->cell };
	const struct ops_declarations *wanted = round->wanted;
	const struct plan *plan = round->plan;
	bool is_asked = false;
	int err = 0;

	if (plan->state != OPS_RELEASE_STATE_STABLE || plan->is_mixed || plan->may_go_back)
		return;
	for (size_t i = 0; !err && i < wanted->n_unused; i++)
		if (item_name(wanted->unused[i], "table"))
			err = cell_append(call, request.n_items, request.items,
					  wanted->unused[i]);
	if (!err && request.n_items)
		err = rules_engine_look(call, engine->name, false, &is_asked);
	if (is_asked)
		err = tables_retire(round, call, engine, &request);
	/* The engine is of an earlier release, or this node shares no tables. */
	if (err != CELL_UNIMPLEMENTED && err != CELL_PERMISSION_DENIED)
		round->is_unfinished |= err != 0;
}
