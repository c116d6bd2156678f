#include "crashes.h"

#include "append.h"

static bool is_about(const struct alert_crashes *crashes, const struct restarts *restarts)
{
	return strcmp(crashes->cell, restarts->cell) == 0 &&
	       strcmp(crashes->node, restarts->node) == 0 &&
	       crashes->is_deployed == restarts->is_deployed;
}

/* The instances of two versions have a count each. */
static uint32_t count_find(const struct alert_crashes *crashes,
			   const struct restarts *restarts, size_t n)
{
	uint32_t most = 0;

	for (size_t i = 0; i < n; i++)
		if (is_about(crashes, &restarts[i]) && restarts[i].count > most)
			most = restarts[i].count;
	return most;
}

static bool is_known(const struct alert_ledger *ledger, const struct restarts *restarts)
{
	for (size_t i = 0; i < ledger->n_crashes; i++)
		if (is_about(&ledger->crashes[i], restarts))
			return true;
	return false;
}

/* A count begins anew with its node or version. So a lower one has new crashes, too. */
static void round_count(struct alert_crashes *crashes, uint32_t count)
{
	if (count && count != crashes->restarts) {
		if (crashes->rounds)
			crashes->span += crashes->calm + 1;
		crashes->restarts = count;
		crashes->rounds++;
		crashes->calm = 0;
	} else if (crashes->rounds && ++crashes->calm >= ROUNDS_TO_CALM) {
		crashes->rounds = crashes->span = 0;
	}
}

static bool is_loop(const struct alert_crashes *crashes)
{
	return crashes->rounds >= CRASHES_TO_LOOP && crashes->span >= ALERT_PAUSES;
}

/* An instance that waits for its restart is a part of the loop, unless it has its alert. */
static int node_fault_drop(const struct alert_ledger *ledger, const char *name,
			   struct observation *seen, struct cell_arena *arena)
{
	const struct alert_fault *known = faults_find(ledger->faults, ledger->n_faults, name);
	const struct observation old = *seen;

	if (known && known->is_firing)
		return 0;
	seen->faults = NULL;
	seen->n_faults = 0;
	for (size_t i = 0; i < old.n_faults; i++)
		if (strcmp(old.faults[i].name, name) != 0 &&
		    !APPEND(arena, seen->n_faults, seen->faults, old.faults[i]))
			return -ENOMEM;
	return 0;
}

static int loop_note(const struct alert_ledger *ledger, const struct alert_crashes *crashes,
		     struct observation *seen, struct cell_arena *arena)
{
	struct alert_fault fault = {
		.name = cell_arena_printf(arena, "cell/%s@%s", crashes->cell, crashes->node),
		.node = crashes->node,
		.reason = cell_arena_printf(arena, "it keeps crashing; restarts: %u",
					    crashes->restarts),
		.remedy = cell_arena_printf(arena, "look at: cell logs %s@%s", crashes->cell,
					    crashes->node),
	};

	/* Health has this name for a fast loop of a deployment. */
	if (crashes->is_deployed) {
		if (!fault.name || node_fault_drop(ledger, fault.name, seen, arena) < 0)
			return -ENOMEM;
		fault.name = cell_arena_printf(arena, "cell/%s", crashes->cell);
		fault.node = "";
	}
	return observation_add(seen, fault, arena);
}

int crashes_step(struct alert_ledger *ledger, const struct restarts *restarts, size_t n,
		 struct observation *seen, struct cell_arena *arena)
{
	const struct alert_ledger old = *ledger;

	ledger->crashes = NULL;
	ledger->n_crashes = 0;
	for (size_t i = 0; i < old.n_crashes; i++) {
		struct alert_crashes crashes = old.crashes[i];
		const uint32_t count = count_find(&crashes, restarts, n);

		round_count(&crashes, count);
		if (!count && !crashes.rounds)
			continue;
		if (!APPEND(arena, ledger->n_crashes, ledger->crashes, crashes))
			return -ENOMEM;
		if (is_loop(&crashes) && loop_note(ledger, &crashes, seen, arena) < 0)
			return -ENOMEM;
	}
	for (size_t i = 0; i < n; i++) {
		struct alert_crashes first = { .cell = restarts[i].cell,
					       .node = restarts[i].node,
					       .is_deployed = restarts[i].is_deployed };

		if (!restarts[i].count || is_known(ledger, &restarts[i]))
			continue;
		round_count(&first, count_find(&first, restarts, n));
		if (!APPEND(arena, ledger->n_crashes, ledger->crashes, first))
			return -ENOMEM;
	}
	return 0;
}
