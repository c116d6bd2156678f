#include "rules_running.h"

#include "holding.h"
#include "instances.h"

#include <cell/internal/checks.h>
#include <cell/internal/clock.h>
#include <cell/internal/table/engine.h>

/* For all questions together. `cell health` waits 2 s. */
#define ASK_MS 1500

static const struct ops_compare_request here = { .only_here = true };

/* An engine that cannot read its tables says so in its own health. */
static struct ops_comparison engine_ask(struct cell_call *call, const char *engine)
{
	struct core_cell_info info;
	struct ops_comparison found;

	if (cell_look_up(call, engine, &info) < 0 || !info.name || info.of_user ||
	    info.state != CORE_INSTANCE_STATE_READY ||
	    ops_running_rules_compare(cell_to(call, engine, 0), &here, &found) < 0)
		return (struct ops_comparison){ 0 };
	return found;
}

/* Whether the program's release is changing its tables, or reports why it cannot. */
static bool is_in_rollout(const struct nucleus *nucleus, const char *program)
{
	const struct holding *holding = holding_find(&nucleus->agent, program);

	return holding && holding_is_active(holding) &&
	       (holding->declaring.tried.is_mixed || holding->declaring.is_replacing ||
		holding->declaring.trouble.code);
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

int rules_compare(struct cell_call *call, void *self, const struct ops_compare_request *in,
		  struct ops_comparison *out)
{
	struct cell_call *bounded = cell_within_ms(call, ASK_MS);
	int err = facts_caller_is(call, "nucleus") ? 0 : checks_permit(call);

	if (err)
		return err;
	table_engine_each(engine) {
		const struct ops_comparison found = engine_ask(bounded, engine->name);

		for (size_t i = 0; i < found.n_uses; i++) {
			struct ops_table_use use = found.uses[i];

			if (is_in_rollout(self, use.program))
				use.fault = "";
			err = cell_append(call, out->n_uses, out->uses, use);
			if (err)
				return err;
		}
	}
	return in->only_here ? 0 : nodes_ask(bounded, self, out);
}
