#include "rules_running.h"

#include "holding.h"
#include "instances.h"

#include <cell/internal/checks.h>
#include <cell/internal/clock.h>
#include <cell/internal/table/engine.h>

/* For all engines, and then for all other nodes, which wait for their own engines. */
#define ENGINES_MS 1500
#define NODES_MS   2000

static const struct ops_compare_request here = { .only_here = true };

struct question {
	const char *engine;
	struct ops_running_rules_compare_future future;
};

static bool engine_runs(struct cell_call *call, const char *engine)
{
	struct core_cell_info info;

	return cell_look_up(call, engine, &info) == 0 && info.name && !info.of_user &&
	       info.state == CORE_INSTANCE_STATE_READY;
}

/* Whether the program's release is changing its tables, or reports why it cannot. */
static bool is_in_rollout(const struct nucleus *nucleus, const char *program)
{
	const struct holding *holding = holding_find(&nucleus->agent, program);

	return holding && holding_is_active(holding) &&
	       (holding->declaring.tried.is_mixed || holding->declaring.tried.may_go_back ||
		holding->declaring.is_replacing || holding->declaring.trouble.code);
}

static bool is_open(const struct ops_table_use *use)
{
	return *use->fault && !use->is_local;
}

/* Clear the faults of the tables whose rules some program of THEIRS has. */
static void faults_clear(struct ops_comparison *ours, const struct ops_comparison *theirs)
{
	for (size_t i = 0; i < ours->n_uses; i++) {
		struct ops_table_use *use = (struct ops_table_use *)&ours->uses[i];

		for (size_t k = 0; is_open(use) && k < theirs->n_uses; k++)
			if (!*theirs->uses[k].fault && !theirs->uses[k].is_local &&
			    strcmp(theirs->uses[k].table, use->table) == 0)
				use->fault = "";
	}
}

static bool some_are_open(const struct ops_comparison *all)
{
	for (size_t i = 0; i < all->n_uses; i++)
		if (is_open(&all->uses[i]))
			return true;
	return false;
}

static int nodes_ask(struct cell_call *call, const struct nucleus *nucleus,
		     struct ops_comparison *ours)
{
	struct nucleus_node *nodes;
	size_t n;

	if (directory_nodes(nucleus->directory, clock_ms(CLOCK_MONOTONIC), cell_arena(call),
			    &nodes, &n))
		return no_memory(cell_error_slot(call), "the nodes");
	for (size_t i = 1; i < n && some_are_open(ours); i++) {
		const char *name =
			cell_arena_printf(cell_arena(call), "nucleus@%s", nodes[i].name);
		struct ops_comparison theirs;

		if (name && nodes[i].state == NUCLEUS_NODE_STATE_ALIVE &&
		    ops_running_rules_compare(cell_to(call, name, 0), &here, &theirs) == 0)
			faults_clear(ours, &theirs);
	}
	return 0;
}

/* A use without a table names an engine that gave no answer. */
static int answer_add(struct cell_call *call, const struct nucleus *nucleus,
		      struct question *question, struct ops_comparison *out)
{
	const struct ops_table_use silent = { .program = question->engine,
					      .table = "",
					      .fault = "" };
	struct ops_comparison found;
	int err = ops_running_rules_compare_wait(&question->future, &found);

	/* The engine is of an earlier release. */
	if (err == CELL_UNIMPLEMENTED)
		return 0;
	if (err)
		return cell_append(call, out->n_uses, out->uses, silent);
	for (size_t i = 0; !err && i < found.n_uses; i++) {
		struct ops_table_use use = found.uses[i];

		if (is_in_rollout(nucleus, use.program))
			use.fault = "";
		err = cell_append(call, out->n_uses, out->uses, use);
	}
	for (size_t i = 0; !err && i < found.n_warnings; i++)
		err = cell_append(call, out->n_warnings, out->warnings, found.warnings[i]);
	return err;
}

/* All at once, so that a slow engine hides no other. */
static int engines_ask(struct cell_call *call, const struct nucleus *nucleus,
		       struct ops_comparison *out)
{
	const struct question *running = NULL;
	struct question *questions;
	size_t n = 0;
	int err = 0;

	table_engine_each(engine) {
		const struct question question = { .engine = engine->name };

		if (engine_runs(call, engine->name))
			err = cell_append(call, n, running, question);
		if (err)
			return err;
	}
	questions = (struct question *)running;
	for (size_t i = 0; i < n; i++)
		questions[i].future = ops_running_rules_compare_start(
			cell_within_ms(cell_to(call, questions[i].engine, 0), ENGINES_MS),
			&here);
	for (size_t i = 0; !err && i < n; i++)
		err = answer_add(call, nucleus, &questions[i], out);
	return err;
}

int rules_compare(struct cell_call *call, void *self, const struct ops_compare_request *in,
		  struct ops_comparison *out)
{
	int err = facts_caller_is(call, "nucleus") ? 0 : checks_permit(call);

	if (!err)
		err = engines_ask(call, self, out);
	if (err || in->only_here)
		return err;
	return nodes_ask(cell_within_ms(call, NODES_MS), self, out);
}
