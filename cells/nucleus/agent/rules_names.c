/* Tables get the names of a release, before its version starts. */
#include "rules_inside.h"

#include "holding.h"

#include "ops_rules.cell.h"

#include <cell/internal/inventory.h>
#include <cell/internal/table/engine.h>

static int names_add(struct cell_call *call, const struct ops_renamed *renamed,
		     struct ops_rename_request *request)
{
	struct ops_table_names names = { .item = renamed->item };
	int err = 0;

	for (size_t i = 0; !err && i < renamed->n_names; i++)
		if (strcmp(renamed->names[i], renamed->item) != 0)
			err = cell_append(call, names.n_others, names.others,
					  renamed->names[i]);
	if (err || !names.n_others)
		return err;
	return cell_append(call, request->n_renamed, request->renamed, names);
}

static int request_make(const struct rules_round *round, struct cell_call *call,
			const struct facts *engine, struct ops_rename_request *request)
{
	const struct ops_declarations *wanted = round->wanted;
	int err = 0;

	for (size_t i = 0; !err && i < wanted->n_renamed; i++)
		if (item_name(wanted->renamed[i].item, "table"))
			err = names_add(call, &wanted->renamed[i], request);
	if (err || !request->n_renamed)
		return err;
	return rules_tables_collect(call, wanted, engine->name, &request->tables,
				    &request->n_tables);
}

static void hold_back(struct rules_round *round, struct cell_call *call,
		      const struct facts *engine, int err)
{
	trouble_set(&round->trouble, err, "%s cannot look for its renamed tables: %s",
		    engine->name, cell_error(call)->text);
	round->is_unfinished = true;
	round->holds_back = true;
}

static void tables_rename(struct rules_round *round, struct cell_call *call,
			  const struct facts *engine, struct ops_rename_request request)
{
	/* Without a majority, a stable version must start. It cannot create a table then. */
	const bool must_know =
		!request.of_all_nodes || round->plan->state == OPS_RELEASE_STATE_ROLLING_OUT;
	const uint64_t ask_ms = must_know ? ASK_MS : GLANCE_MS;
	struct cell_call *to = cell_to(call, engine->name, 0);
	struct ops_rename_reply due;
	int err;

	request.only_compare = true;
	err = ops_table_rules_rename(cell_within_ms(to, ask_ms), &request, &due);
	/* This node shares no tables. */
	if (err == CELL_PERMISSION_DENIED && request.of_all_nodes)
		return;
	round->is_unfinished |= err != 0;
	if (err && must_know)
		hold_back(round, call, engine, err);
	if (err || !due.n_tables)
		return;
	/* A restored node has an old release, but the original's server. */
	if (table_engine_has(engine, ENGINE_SAME_ROWS) && !due.would_start_empty &&
	    !rules_saw_deploy(round->holding))
		return;
	request.only_compare = false;
	if (request.of_all_nodes)
		err = rules_plan_confirm(round, cell_within_ms(call, ask_ms));
	if (!err)
		err = ops_table_rules_rename(cell_within_ms(to, MIGRATE_MS), &request,
					     &(struct ops_rename_reply){ 0 });
	if (!err)
		return;
	trouble_set(&round->trouble, err, "table %s%s cannot get the name of its release: %s",
		    due.tables[0], due.n_tables > 1 ? " or another" : "",
		    cell_error(call)->text);
	round->is_unfinished = true;
	round->holds_back = due.would_start_empty ||
			    (round->plan->is_new && err == CELL_FAILED_PRECONDITION);
}

void rules_names_match(struct rules_round *round, struct cell_call *call,
		       const struct facts *engine)
{
	struct ops_rename_request request = { .program = round->holding->cell };
	bool is_asked = false;
	int err = request_make(round, call, engine, &request);

	if (!err && request.n_tables)
		err = rules_engine_look(call, engine->name, round->plan->runs_here,
					&is_asked);
	if (err)
		hold_back(round, call, engine, err);
	if (!is_asked)
		return;
	tables_rename(round, call, engine, request);
	request.of_all_nodes = true;
	if (!round->holds_back)
		tables_rename(round, call, engine, request);
}
