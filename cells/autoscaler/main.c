/* autoscaler: keeps deployed cells at their version and count. See cell-autoscaler(8). */
#include "store.h"
#include "turn.h"

#include "core.cell.h"

#include <stdio.h>

static int start(struct autoscaler *autoscaler, struct cell_call *call)
{
	struct core_node_status status;
	int err = core_status(call, &status);

	if (err)
		return err;
	(void)snprintf(autoscaler->node, sizeof autoscaler->node, "%s", status.node);
	err = cell_serve(call, &autoscaler_service, &autoscaler_handlers, autoscaler);
	return err ? err : turn_start(autoscaler);
}

int main(void)
{
	struct autoscaler autoscaler = { .call = cell_open("autoscaler") };
	int err = start(&autoscaler, autoscaler.call);

	err = cell_exit(autoscaler.call, err ? err : cell_loop_run(autoscaler.call));
	store_deinit(&autoscaler.store);
	cell_arena_deinit(&autoscaler.survey.arena);
	return err;
}
