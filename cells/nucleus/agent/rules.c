#include "rules_inside.h"

#include "holding.h"
#include "instances.h"
#include "summon.h"

#include "autoscaler.cell.h"
#include "ops_rules.cell.h"

#include <cell/internal/table/engine.h>
#include <string.h>

int rules_tables_collect(struct cell_call *call, const struct ops_declarations *version,
			 const char *engine, const struct cell_bytes **tables, size_t *n)
{
	int err = 0;

	for (size_t i = 0; !err && version && i < version->n_items; i++) {
		const struct ops_declaration *item = &version->items[i];
		const struct cell_bytes table = { .at = item->body, .len = item->n_body };

		if (strcmp(item->cell, engine) == 0)
			err = cell_append(call, *n, *tables, table);
	}
	return err;
}

/* An engine that does not run hears of the release once it does. */
int rules_engine_look(struct cell_call *call, const char *engine, bool is_needed,
		      bool *ret_is_asked)
{
	struct core_cell_info info;
	int err = cell_look_up(call, engine, &info);

	if (err)
		return err;
	*ret_is_asked =
		info.name && !info.of_user &&
		(info.state == CORE_INSTANCE_STATE_READY || (is_needed && !info.disabled));
	return 0;
}

/* Other nodes use the same tables. A node that was away must not take their release back. */
int rules_revision_confirm(const struct holding *holding, uint64_t revision,
			   struct cell_call *call)
{
	const struct autoscaler_cell_name name = { .cell = holding->cell };
	const struct deploy_rollout *rollout;
	struct autoscaler_status status;
	struct cell_call *there;
	uint64_t wanted;
	int err = summon(holding->nucleus, call, &there);

	if (!err)
		err = autoscaler_get(there, &name, &status);
	if (err)
		return err;
	rollout = status.deployment->rollout;
	wanted = status.deployment->stable;
	if (rollout && rollout->phase <= DEPLOY_PHASE_WATCHING)
		wanted = rollout->to;
	if (status.deployment->ended || wanted != revision)
		return cell_refuse(call, CELL_ABORTED, "this node lacks the newest release");
	return 0;
}

int rules_plan_confirm(const struct rules_round *round, struct cell_call *call)
{
	return rules_revision_confirm(round->holding, round->plan->revisions[0], call);
}

/* Whether the version is new, and its start may migrate a table of REQUEST. */
static bool start_may_migrate(const struct rules_round *round,
			      const struct ops_rules_request *request)
{
	if (!round->plan->is_new || !round->replaced)
		return false;
	for (size_t i = 0; i < request->n_tables; i++) {
		const struct cell_bytes table = request->tables[i];
		bool is_same = false;

		for (size_t k = 0; k < request->n_replaced; k++)
			is_same |= request->replaced[k].len == table.len &&
				   memcmp(request->replaced[k].at, table.at, table.len) == 0;
		if (!is_same)
			return true;
	}
	return false;
}

/* A restored node has an old release, but the original's server. */
static int server_check_migrated(struct cell_call *call, const char *engine,
				 struct ops_rules_request *request)
{
	struct ops_rules_reply found;
	int err;

	request->only_compare = true;
	err = ops_table_rules_restore(cell_within_ms(cell_to(call, engine, 0), ASK_MS),
				      request, &found);
	if (err || !found.n_unmigrated)
		return err;
	return cell_refuse(
		call, CELL_ABORTED,
		"this node has not seen the deploy begin, so it leaves table %s as it "
		"is; deploy again",
		found.unmigrated[0]);
}

static int engine_restore(struct rules_round *round, struct cell_call *call,
			  const char *engine, struct ops_rules_request *request)
{
	const uint64_t ask_ms = round->replaced ? ASK_MS : GLANCE_MS;
	struct cell_call *to = cell_to(call, engine, 0);
	struct ops_rules_reply found, left;
	const char *remedy = "";
	struct cell_error why;
	bool is_confirmed;
	int err;

	request->only_compare = true;
	err = ops_table_rules_restore(cell_within_ms(to, ask_ms), request, &found);
	/* An engine that cannot read its tables says so in its own health. */
	if (err == CELL_INVALID_ARGUMENT)
		trouble_set(&round->trouble, err,
			    "a table cannot get the rules of its release: %s",
			    cell_error(call)->text);
	if (!err && !found.n_tables && found.n_unmigrated && round->plan->is_new)
		return rules_plan_confirm(round, cell_within_ms(call, ask_ms));
	if (err || !found.n_tables)
		return err;
	request->only_compare = false;
	err = rules_plan_confirm(round, cell_within_ms(call, ask_ms));
	is_confirmed = !err;
	if (is_confirmed)
		err = ops_table_rules_restore(cell_within_ms(to, MIGRATE_MS), request,
					      &(struct ops_rules_reply){ 0 });
	if (!err)
		return 0;
	why = *cell_error(call);
	if (is_confirmed && err == CELL_FAILED_PRECONDITION) {
		remedy = "; mend the rows, or deploy a version without that rule";
		/* The other tables may have their rules now. */
		request->only_compare = true;
		if (!ops_table_rules_restore(cell_within_ms(to, ask_ms), request, &left) &&
		    left.n_tables)
			found = left;
	}
	trouble_set(&round->trouble, err, "table %s%s the rules of its release: %s%s",
		    found.tables[0], found.n_tables > 1 ? " and others lack" : " lacks",
		    why.text, remedy);
	return err;
}

/* Without the announcement, the start would drop columns that a rollback needs. */
static void start_delay(struct rules_round *round, struct cell_call *call, int err)
{
	/* The engine is of an earlier release, or refuses the version for good. */
	if (err == CELL_UNIMPLEMENTED || err == CELL_PERMISSION_DENIED ||
	    round->trouble.code == CELL_FAILED_PRECONDITION)
		return;
	if (!round->trouble.code)
		trouble_set(&round->trouble, err, "the new version waits for its tables: %s",
			    cell_error(call)->text);
	round->must_wait = true;
}

/* Unless it MAY_CHANGE the tables, it only keeps a start from changing them. */
static int engine_match(struct rules_round *round, struct cell_call *call, const char *engine,
			bool may_change)
{
	const struct deploy_rollout *rollout = round->holding->wanted.rollout;
	struct ops_rules_request request = { .program = round->holding->cell,
					     .is_first = rollout && !rollout->from,
					     .is_mixed = round->plan->is_mixed,
					     .may_go_back = round->plan->may_go_back };
	const bool is_needed =
		(round->replaced || round->plan->may_go_back) && round->plan->runs_here;
	bool is_asked = false;
	int err = rules_tables_collect(call, round->wanted, engine, &request.tables,
				       &request.n_tables);

	if (err || !request.n_tables)
		return err;
	err = rules_tables_collect(call, round->replaced, engine, &request.replaced,
				   &request.n_replaced);
	if (err || (!may_change && !start_may_migrate(round, &request)))
		return err;
	err = rules_engine_look(call, engine, is_needed, &is_asked);
	if (is_asked && may_change)
		err = engine_restore(round, call, engine, &request);
	else if (is_asked && round->plan->runs_here)
		err = server_check_migrated(call, engine, &request);
	if (err && round->plan->runs_here && start_may_migrate(round, &request))
		start_delay(round, call, err);
	return err;
}

/* The deploy that brought the newest version. A restart only repeats it. */
static const struct deploy_past *last_change(const struct deploy_deployment *wanted)
{
	const struct deploy_past *it = wanted->history;

	while (it + 1 < wanted->history + wanted->n_history &&
	       it[1].outcome != DEPLOY_OUTCOME_ROLLED_BACK &&
	       strcmp(it[1].revision->bundle, it->revision->bundle) == 0)
		it++;
	return it;
}

/* The time counts too: a node's backup may have an older copy than its autoscaler's. */
bool rules_saw_deploy(const struct holding *holding)
{
	const struct deploy_deployment *wanted = &holding->wanted;
	const struct deploy_past *change;

	if (!wanted->n_history)
		return false;
	change = last_change(wanted);
	return change->revision->number > holding->first_seen &&
	       change->at_ms >= holding->nucleus->incarnation;
}

bool rules_saw_rollout(const struct holding *holding)
{
	return holding->wanted.n_history &&
	       holding->wanted.history->at_ms >= holding->nucleus->incarnation;
}

static bool has_new_rollout(const struct holding *holding)
{
	return (holding->wanted.rollout || holding->declaring.is_replacing) &&
	       rules_saw_deploy(holding);
}

static void restore_all(struct rules_round *round, struct cell_call *call)
{
	const bool is_ordered =
		has_new_rollout(round->holding) || round->holding->declaring.is_moving;

	table_engine_each(engine) {
		/* A restored node has an old release, but the original's server. */
		const bool may_change =
			is_ordered || !table_engine_has(engine, ENGINE_SAME_ROWS);
		const int err = engine_match(round, call, engine->name, may_change);

		/* The engine is of an earlier release, or this node shares no tables. */
		if (err == CELL_UNIMPLEMENTED || err == CELL_PERMISSION_DENIED)
			continue;
		round->is_unfinished |= err != 0;
	}
}

void rules_match(struct rules_round *round, struct cell_call *call)
{
	table_engine_each(engine)
		if (round->wanted && !round->holds_back)
			rules_names_match(round, call, engine);
	rules_moves_match(round, call);
	if (!round->wanted || round->only_names || round->holds_back)
		return;
	restore_all(round, call);
	/* Rows that break a rule stop only a new version. An undo must get through. */
	round->holds_back =
		round->plan->is_new && round->trouble.code == CELL_FAILED_PRECONDITION;
	round->holds_back |= round->must_wait;
	table_engine_each(engine)
		rules_unused_match(round, call, engine);
}
