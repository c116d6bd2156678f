/* Answers cellcore's question for a deployed cell: which instance takes this connection? */
#pragma once

#include "../nucleus.h"

#include <cell/internal/node.h>

/* As cell_resolve_fn. It waits while instances are on their way. */
int route_deployed(struct cell_call *call, struct holding *holding, const char *caller,
		   struct cell_place *ret_place);
