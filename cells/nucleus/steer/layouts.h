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
 * The last known layout of METHOD, or NULL. It is good until CALL waits again. This waits
 * only for a method's first layout.
 */
const struct steering_layout *layouts_get(struct nucleus *nucleus, struct cell_call *call,
					  const struct steering_method *method);

/* Log why METHOD is not steered, at most once a minute. */
void layouts_warn(struct nucleus *nucleus, struct cell_call *call,
		  const struct steering_method *method, const char *reason);
