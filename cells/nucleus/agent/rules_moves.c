/*
 * A table that has moved to another cell serves both cells. The move ends when the former
 * cell no longer needs the table. It is reversed if only the former cell declares the table.
 */
#include "rules_inside.h"

#include "holding.h"
#include "summon.h"

#include "autoscaler.cell.h"
#include "ops_rules.cell.h"

#include <cell/internal/app_release.h>
#include <cell/internal/inventory.h>
#include <cell/internal/release.h>
#include <cell/internal/table/buckets.h>
#include <cell/internal/table/engine.h>
#include <stdio.h>

/* ---- who has an item ---- */

/* The holding of the cell in ITEM, which is a table or a cell; or NULL. */
static const struct holding *holding_of(const struct rules_round *round, const char *item)
{
	const char *path = strchr(item, ' ');
	char cell[CELL_NAME_MAX + 1];

	if (!path)
		return NULL;
	(void)snprintf(cell, sizeof cell, "%.*s", (int)strcspn(path + 1, "/"), path + 1);
	return holding_find(&round->holding->nucleus->agent, cell);
}

/* The version that HOLDING runs, or is on its way to; or NULL. */
static const struct deploy_allowed *version_of(const struct holding *holding)
{
	const struct deploy_revision *revision = NULL;

	if (holding && !holding->wanted.ended)
		revision = revision_wanted(&holding->wanted);
	return revision ? holding_allowed(holding, revision->bundle) : NULL;
}

static bool is_declared(const struct rules_round *round, const char *item)
{
	const struct deploy_allowed *version = version_of(holding_of(round, item));
	const char *slash = strchr(item, '/');

	if (!version)
		return false;
	if (!slash || !version->declarations)
		return true;
	for (size_t i = 0; i < version->declarations->n_items; i++) {
		const struct ops_declaration *declared = &version->declarations->items[i];
		const char *name = item_name(declared->name, "table");

		if (name && strcmp(name, slash + 1) == 0)
			return true;
		if (is_buckets_table(item) && declares_bucket(declared))
			return true;
	}
	return false;
}

bool rules_name_is_taken(const struct rules_round *round, const char *item)
{
	const struct deploy_application *own = application_of(&round->holding->wanted);
	const struct holding *other = holding_of(round, item);
	const struct deploy_application *its;

	if (!other || other == round->holding || !other->wanted.n_history)
		return false;
	its = application_of(&other->wanted)
		      ?: application_in(other->wanted.history->revision);
	if (!its)
		return false;
	if (!own || strcmp(own->name, its->name) != 0)
		return true;
	return its->release > own->release && is_declared(round, item);
}

/* Fails unless this node has the newest state of the cell in ITEM. Waits. */
static int cell_confirm(const struct rules_round *round, struct cell_call *call,
			const char *item, bool *ret_is_settled)
{
	const struct holding *holding = holding_of(round, item);
	struct autoscaler_status status;
	struct cell_call *there;
	int err;

	*ret_is_settled = true;
	if (!holding)
		return 0;
	err = summon(holding->nucleus, cell_within_ms(call, GLANCE_MS), &there);
	if (!err)
		err = autoscaler_get(there,
				     &(struct autoscaler_cell_name){ .cell = holding->cell },
				     &status);
	if (err)
		return err;
	if (status.deployment->generation != holding->wanted.generation ||
	    !holding_is_accepted(holding))
		return cell_refuse(call, CELL_ABORTED, "this node lacks the newest release");
	*ret_is_settled = status.settled;
	return 0;
}

/* ---- the moves that a release can have begun ---- */

static int move_add(struct cell_call *call, struct ops_table_move move,
		    struct ops_moves_request *request)
{
	for (size_t i = 0; i < request->n_moves; i++)
		if (strcmp(request->moves[i].from, move.from) == 0 &&
		    strcmp(request->moves[i].to, move.to) == 0)
			return 0;
	/* The holding may change during a wait. */
	move.from = cell_arena_strdup(cell_arena(call), move.from);
	move.to = cell_arena_strdup(cell_arena(call), move.to);
	if (!move.from || !move.to)
		return no_memory(cell_error_slot(call), "a name");
	return cell_append(call, request->n_moves, request->moves, move);
}

static int names_add(const struct rules_round *round, struct cell_call *call,
		     const struct ops_renamed *renamed, struct ops_moves_request *request)
{
	int err = 0;

	if (!item_name(renamed->item, "table") && !item_name(renamed->item, "cell"))
		return 0;
	for (size_t i = 0; !err && i < renamed->n_names; i++) {
		const struct ops_table_move in = { .from = renamed->names[i],
						   .to = renamed->item };
		const struct ops_table_move out = { .from = in.to, .to = in.from };

		if (holding_of(round, in.from) != holding_of(round, in.to))
			err = move_add(call, in, request) ?: move_add(call, out, request);
	}
	return err;
}

/* A version that was rolled back, or has ended, counts too. */
static int moves_collect(const struct rules_round *round, struct cell_call *call,
			 struct ops_moves_request *request)
{
	const struct deploy_grant *grant = &round->holding->grant;
	int err = 0;

	for (size_t i = 0; i < grant->n_bundles; i++) {
		const struct ops_declarations *version = grant->bundles[i].declarations;

		for (size_t k = 0; !err && version && k < version->n_renamed; k++)
			err = names_add(round, call, &version->renamed[k], request);
	}
	return err;
}

/* ---- finishing them ---- */

/* Add MOVE to one of the two requests, unless it must go on. */
static int move_judge(const struct rules_round *round, struct cell_call *call,
		      struct ops_table_move move, struct ops_moves_request *reverse,
		      struct ops_moves_request *end)
{
	bool is_settled;
	int err;

	if (is_declared(round, move.from) && is_declared(round, move.to))
		return 0;
	err = cell_confirm(round, call, move.to, &is_settled);
	if (!err)
		err = cell_confirm(round, call, move.from, &is_settled);
	if (err)
		return err;
	if (!is_declared(round, move.from))
		return is_settled ? move_add(call, move, end) : 0;
	return is_declared(round, move.to) ? 0 : move_add(call, move, reverse);
}

static bool is_watched(const struct rules_round *round, const char *item)
{
	const struct holding *holding = holding_of(round, item);

	return holding && holding->declaring.is_moving;
}

/* Tell the owner of MOVE, which is due. KEPT is its side that is still declared. */
static void move_report(struct rules_round *round, struct ops_table_move move,
			const char *kept)
{
	const struct holding *holding = holding_of(round, kept);

	if (!holding || holding->wanted.ended || round->trouble.code ||
	    is_watched(round, move.from) || is_watched(round, move.to))
		return;
	trouble_set(
		&round->trouble, CELL_FAILED_PRECONDITION,
		"the move of %s to %s has not ended, as this node has restarted; unless this is a drill, run: cell restart %s",
		move.from, move.to, holding->cell);
}

/* A restored node has an old release, but the original's server. */
static bool may_finish(const struct rules_round *round, const struct facts *engine)
{
	return !table_engine_has(engine, ENGINE_SAME_ROWS) ||
	       rules_saw_deploy(round->holding) || round->holding->declaring.is_moving ||
	       round->plan->state == OPS_RELEASE_STATE_ROLLING_OUT;
}

/* With ONLY_REPORTS, it changes nothing. */
static int moves_finish(struct rules_round *round, struct cell_call *call, const char *engine,
			const struct ops_moves_request *request, bool only_reports)
{
	struct cell_call *to = cell_to(call, engine, 0);
	struct ops_moves_request reverse = { .program = request->program,
					     .of_all_nodes = request->of_all_nodes,
					     .action = OPS_MOVES_REQUEST_ACTION_REVERSE };
	struct ops_moves_request end = reverse;
	struct ops_moves_reply open;
	int err = ops_table_rules_finish_moves(cell_within_ms(to, GLANCE_MS), request, &open);

	/* The engine is of an earlier release, or this node shares no tables. */
	if (err == CELL_UNIMPLEMENTED || err == CELL_PERMISSION_DENIED)
		return 0;
	if (err || !open.n_moves)
		return err;
	round->is_unfinished = true;
	round->is_moving |= !only_reports;
	end.action = OPS_MOVES_REQUEST_ACTION_END;
	for (size_t i = 0; !err && i < open.n_moves; i++)
		err = move_judge(round, call, open.moves[i], &reverse, &end);
	if (err)
		return err;
	if (only_reports) {
		if (reverse.n_moves)
			move_report(round, reverse.moves[0], reverse.moves[0].from);
		if (end.n_moves)
			move_report(round, end.moves[0], end.moves[0].to);
		return 0;
	}
	if (reverse.n_moves)
		err = ops_table_rules_finish_moves(cell_within_ms(to, MIGRATE_MS), &reverse,
						   &open);
	if (!err && end.n_moves)
		err = ops_table_rules_finish_moves(cell_within_ms(to, MIGRATE_MS), &end,
						   &open);
	if (err && !round->trouble.code)
		trouble_set(&round->trouble, err, "%s cannot finish the move of a table: %s",
			    engine, cell_error(call)->text);
	return err;
}

static void engine_match(struct rules_round *round, struct cell_call *call,
			 const struct facts *engine, struct ops_moves_request request)
{
	const bool only_reports = !may_finish(round, engine);
	bool is_asked = false;
	int err = rules_engine_look(call, engine->name, false, &is_asked);

	if (is_asked)
		err = moves_finish(round, call, engine->name, &request, only_reports);
	request.of_all_nodes = true;
	if (is_asked && !err)
		err = moves_finish(round, call, engine->name, &request, only_reports);
	if (!err)
		return;
	round->is_unfinished = true;
	round->is_moving |= !only_reports;
}

void rules_moves_match(struct rules_round *round, struct cell_call *call)
{
	struct ops_moves_request request = { .program = round->holding->cell };

	round->is_moving = moves_collect(round, call, &request) != 0;
	table_engine_each(engine)
		if (request.n_moves)
			engine_match(round, call, engine, request);
	round->is_unfinished |= round->is_moving;
}
