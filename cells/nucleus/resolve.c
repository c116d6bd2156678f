#include "resolve.h"

#include "agent/holding.h"
#include "agent/route.h"
#include "foreign.h"

#include <stdio.h>
#include <string.h>

int resolve_cell(struct cell_call *call, void *userdata, const char *cell,
		 struct cell_place *ret_place)
{
	struct nucleus *nucleus = userdata;
	struct cell_call *within = cell_within_ms(call, NUCLEUS_HEAR_MS);
	struct holding *holding = holding_find(&nucleus->agent, cell);
	const char *node;
	bool is_late = false;
	int err;

	if (strchr(cell, '@'))
		return foreign_resolve(call, cell, ret_place);
	if (holding && holding->is_told)
		return route_deployed(call, holding, ret_place);
	for (;;) {
		err = directory_resolve(nucleus->directory, cell, &node,
					cell_error_slot(call));
		if (err != CELL_UNAVAILABLE || is_late ||
		    !directory_unheard(nucleus->directory, false))
			break;
		is_late = !nucleus_wait(nucleus, within);
	}
	if (err && is_late && directory_unheard(nucleus->directory, true))
		err = cell_error_slot(call)->code = CELL_DEADLINE_EXCEEDED;
	if (!err)
		(void)snprintf(ret_place->node, sizeof ret_place->node, "%s", node);
	return err;
}
