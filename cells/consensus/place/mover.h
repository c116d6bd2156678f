/* Brings the placed logs that this member leads to the members that the catalog wants. */
#pragma once

#include <cell/cell.h>

struct consensus;

/* Its task also calls placer_look(). Returns what cell_spawn_task() does. */
int mover_start(struct consensus *consensus);

/*
 * On the store's leader, before the member on NODE is removed or replaced. A member that
 * answers and is not replaced first gives up its copies; that takes until shortly before
 * CALL's deadline at most. CELL_FAILED_PRECONDITION: a placed log still needs it.
 */
int mover_free_member(struct consensus *consensus, struct cell_call *call, const char *node,
		      bool is_replaced);
