/* The mark of a copy, and the cells that wait because of it. See <cell/internal/held.h>. */
#pragma once

#include "launch.h"

#include "../cellcore/rpc.h"

/* Set `is_disabled` of CELL and its reasons, after its manifest or marks have changed. */
void held_review(struct launch *launch, struct kernel_cell *cell);

int order_get_held(struct order_call *call);
int order_set_held(struct order_call *call);
