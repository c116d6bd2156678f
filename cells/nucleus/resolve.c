#include "resolve.h"

#include "agent/holding.h"
#include "agent/route.h"
#include "foreign.h"

#include <cell/internal/namesake.h>
#include <stdio.h>
#include <string.h>

/* QUESTION is a cell's name, with or without NAMESAKE_SUFFIX. */
static int look_up(const struct directory *directory, const char *question,
		   const char **ret_node, struct cell_error *err)
{
	const char *suffix = strstr(question, NAMESAKE_SUFFIX);
	char cell[DIRECTORY_NAME_MAX + 1];

	if (!suffix)
		return directory_resolve(directory, question, ret_node, err);
	(void)snprintf(cell, sizeof cell, "%.*s", (int)(suffix - question), question);
	return directory_resolve_namesake(directory, cell, ret_node, err);
}

int resolve_cell(struct cell_call *call, void *userdata, const char *cell,
		 const char *caller, struct cell_place *ret_place)
{
	struct nucleus *nucleus = userdata;
	struct cell_call *within = cell_within_ms(call, NUCLEUS_HEAR_MS);
	struct holding *holding = holding_find(&nucleus->agent, cell);
	const char *node;
	bool is_late = false;
	int err;

	if (strchr(cell, '@'))
		return foreign_resolve(call, cell, ret_place);
	if (holding && holding->is_registered)
		return route_deployed(call, holding, caller, ret_place);
	for (;;) {
		err = look_up(nucleus->directory, cell, &node, cell_error_slot(call));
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
