/* Tables get the names of a release, before its version starts. */
#include "rules_inside.h"

#include "holding.h"

#include "ops_rules.cell.h"
#include "record.cell.h"

#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/inventory.h>
#include <cell/internal/table/buckets.h>
#include <cell/internal/table/engine.h>

#define RENAME_TRIES    10
#define RENAME_PAUSE_MS 200

static int names_add(const struct rules_round *round, struct cell_call *call,
		     const struct ops_renamed *renamed, struct ops_rename_request *request)
{
	struct ops_table_names names = { .item = renamed->item };
	int err = 0;

	for (size_t i = 0; !err && i < renamed->n_names; i++) {
		const char *name = renamed->names[i];

		if (strcmp(name, renamed->item) == 0 || rules_name_is_taken(round, name))
			continue;
		if (item_name(name, "table"))
			err = cell_append(call, names.n_others, names.others, name);
		else if (item_name(name, "cell"))
			err = cell_append(call, request->n_former_cells,
					  request->former_cells, item_name(name, "cell"));
	}
	if (err || !names.n_others)
		return err;
	return cell_append(call, request->n_renamed, request->renamed, names);
}

/* Only the record has the former names that other tables have taken. */
static int reused_add(const struct holding *holding, struct cell_call *call,
		      const struct facts *engine, struct ops_rename_request *request)
{
	/* The holding may change during a wait. */
	const struct cell_bytes bytes = { .at = arena_copy(cell_arena(call),
							   holding->grant.record,
							   holding->grant.n_record),
					  .len = holding->grant.n_record };
	struct record_record record;
	int err;

	if (!bytes.at)
		return no_memory(cell_error_slot(call), "a record");
	err = message_decode(cell_arena(call), &record_record_type, bytes, &record,
			     cell_error_slot(call));
	for (size_t i = 0; !err && i < record.n_entries; i++) {
		const struct record_entry *entry = &record.entries[i];

		if (strcmp(entry->keeper, engine->name) != 0 ||
		    strcmp(entry->cell, holding->cell) != 0)
			continue;
		for (size_t k = 0; !err && k < entry->n_freed; k++)
			err = cell_append(call, request->n_reused, request->reused,
					  ((struct ops_table_move){ .from = entry->freed[k],
								    .to = entry->item }));
	}
	return err;
}

static int request_make(const struct rules_round *round, struct cell_call *call,
			const struct facts *engine, struct ops_rename_request *request)
{
	const struct ops_declarations *wanted = round->wanted;
	int err = 0;

	for (size_t i = 0; !err && i < wanted->n_renamed; i++)
		err = names_add(round, call, &wanted->renamed[i], request);
	if (!err && round->holding->grant.n_record &&
	    !table_engine_has(engine, ENGINE_SAME_ROWS))
		err = reused_add(round->holding, call, engine, request);
	if (err || (!request->n_renamed && !request->n_former_cells && !request->n_reused))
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

/* Each node renames the tables that they share, so another one may be a step ahead. */
static int rename_ask(struct cell_call *to, uint64_t within_ms,
		      const struct ops_rename_request *request, struct ops_rename_reply *ret)
{
	for (unsigned tries = 1;; tries++) {
		const int err =
			ops_table_rules_rename(cell_within_ms(to, within_ms), request, ret);

		if ((err != CELL_NOT_FOUND && err != CELL_ABORTED) || tries == RENAME_TRIES)
			return err;
		(void)cell_sleep_ms(to, RENAME_PAUSE_MS);
	}
}

static void tables_rename(struct rules_round *round, struct cell_call *call,
			  const struct facts *engine, struct ops_rename_request request)
{
	/* Without a majority, a stable version must start. It cannot create a table then. */
	const bool is_rolling_out = round->plan->state == OPS_RELEASE_STATE_ROLLING_OUT;
	const bool must_know = is_rolling_out || (!request.of_all_nodes && request.n_tables);
	const uint64_t ask_ms = must_know ? ASK_MS : GLANCE_MS;
	struct cell_call *to = cell_to(call, engine->name, 0);
	struct ops_rename_reply due;
	bool is_urgent;
	int err;

	request.only_compare = true;
	err = rename_ask(to, ask_ms, &request, &due);
	/* This node shares no tables. */
	if (err == CELL_PERMISSION_DENIED && request.of_all_nodes)
		return;
	round->is_unfinished |= err != 0;
	/* An engine that the version does not use may be unable to reach its server. */
	if (err && must_know && (request.n_tables || engine == table_engine_default()))
		hold_back(round, call, engine, err);
	if (err || !due.n_tables)
		return;
	is_urgent = due.would_start_empty || (due.has_moves && is_rolling_out);
	/* A restored node has an old release, but the original's server. */
	if (table_engine_has(engine, ENGINE_SAME_ROWS) && !is_urgent &&
	    !rules_saw_deploy(round->holding))
		return;
	request.only_compare = false;
	if (request.of_all_nodes)
		err = rules_plan_confirm(round, cell_within_ms(call, ask_ms));
	if (!err)
		err = rename_ask(to, MIGRATE_MS, &request, &(struct ops_rename_reply){ 0 });
	if (!err)
		return;
	trouble_set(&round->trouble, err, "table %s%s cannot get the name of its release: %s",
		    due.tables[0], due.n_tables > 1 ? " or another" : "",
		    cell_error(call)->text);
	round->is_unfinished = true;
	round->holds_back =
		is_urgent || (round->plan->is_new && err == CELL_FAILED_PRECONDITION);
}

/* Any engine may have a table that no version declares. */
static bool moves_unlisted(const struct ops_rename_request *request)
{
	for (size_t i = 0; i < request->n_renamed; i++)
		if (is_buckets_table(request->renamed[i].item))
			return true;
	return request->n_former_cells > 0;
}

void rules_names_match(struct rules_round *round, struct cell_call *call,
		       const struct facts *engine)
{
	struct ops_rename_request request = { .program = round->holding->cell };
	bool is_asked = false;
	int err = request_make(round, call, engine, &request);
	/* Without tables of its own, a program keeps its jobs in the default engine. */
	const bool is_needed = round->plan->runs_here &&
			       (request.n_tables || engine == table_engine_default());

	if (!err && (request.n_tables || moves_unlisted(&request)))
		err = rules_engine_look(call, engine->name, is_needed, &is_asked);
	if (err)
		hold_back(round, call, engine, err);
	if (!is_asked)
		return;
	tables_rename(round, call, engine, request);
	request.of_all_nodes = true;
	if (!round->holds_back && (request.n_renamed || request.n_former_cells))
		tables_rename(round, call, engine, request);
}
