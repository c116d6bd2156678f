#include "route.h"

#include "spill.h"
#include "summon.h"

#include "autoscaler.cell.h"

#include <cell/internal/memory.h>
#include <stdio.h>

/* Returns 0, or CELL_NOT_FOUND if no instance is ready. */
static int choose(struct cell_call *call, struct holding *holding, const char *caller,
		  struct cell_place *ret_place)
{
	const struct nucleus_query query = { .cell = holding->cell, .node = "" };
	struct cell_arena_mark mark = cell_mark(call);
	const struct nucleus_entry *entry = NULL;
	struct nucleus_entry *entries;
	size_t n;

	if (directory_find(holding->nucleus->directory, &query, cell_arena(call), &entries,
			   &n))
		return no_memory(cell_error_slot(call), "the instances of %s", holding->cell);
	entry = pick(&holding->picker, &holding->wanted, entries, n, holding->nucleus->node,
		     spill_reach_us(holding, caller));
	/* Until the first rollout is done, an instance that `cell run` started may serve. */
	if (!entry && !holding->wanted.stable && n &&
	    entries[0].health == NUCLEUS_HEALTH_PASSING)
		entry = &entries[0];
	if (entry) {
		(void)snprintf(ret_place->node, sizeof ret_place->node, "%s", entry->node);
		ret_place->instance = entry->instance | CELL_PLACE_PREFERRED;
	}
	cell_rewind(call, mark);
	return entry ? 0 : CELL_NOT_FOUND;
}

static int wake(struct cell_call *call, struct holding *holding)
{
	struct cell_call *there;
	int err = summon(holding->nucleus, call, &there);

	return err ? err
		   : autoscaler_wake(there, &(struct autoscaler_cell_name){ holding->cell });
}

int route_deployed(struct cell_call *call, struct holding *holding, const char *caller,
		   struct cell_place *ret_place)
{
	struct cell_call *within = cell_within_ms(call, NUCLEUS_HEAR_MS);
	const struct deploy_deployment *wanted = &holding->wanted;
	int err = choose(call, holding, caller, ret_place);

	if (err != CELL_NOT_FOUND)
		return err;
	if (wanted->count == 0 && !wanted->scaling)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "it is scaled to 0; `cell scale %s 1` starts it",
				   holding->cell);
	if (wanted->count == 0 && (err = wake(within, holding)))
		return err;
	while ((err = choose(call, holding, caller, ret_place)) == CELL_NOT_FOUND)
		if (!nucleus_wait(holding->nucleus, within))
			break;
	if (err != CELL_NOT_FOUND)
		return err;
	if (wanted->trouble[0])
		return cell_refuse(call, CELL_UNAVAILABLE, "%s", wanted->trouble);
	return cell_refuse(call, CELL_DEADLINE_EXCEEDED,
			   "no instance is ready; `cell rollout status %s` says why",
			   holding->cell);
}
