/*
 * The layouts that callers have asked for. A node with an instance of the cell asks that for
 * its schema, and celldb for the leaders. Any other node asks the nearest such node.
 *
 * Only a question starts a refresh, so an idle node does nothing.
 */
#pragma once

#include "../nucleus.h"
#include "steering.cell.h"

/*
 * Get the last known layout of METHOD, or the reason why there is none. It is good until CALL
 * waits again. This waits only for a method's first layout.
 */
int layouts_get(struct nucleus *nucleus, struct cell_call *call,
		const struct steering_method *method,
		const struct steering_layout **ret_layout);

/* Ask again for the layouts in trouble, so that it ends without a caller. May wait. */
void layouts_recheck(struct cell_call *call);
/* Why a method of CELL has no layout, in CALL's arena; or NULL. */
const char *layouts_trouble(struct cell_call *call, const char *cell);

/* Log why METHOD is not steered, at most once a minute. */
void layouts_warn(struct nucleus *nucleus, struct cell_call *call,
		  const struct steering_method *method, const char *reason);
