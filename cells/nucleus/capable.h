/* Chooses the instances for a call that names a capability. */
#pragma once

#include "nucleus.h"

#include "nucleus.cell.h"

/*
 * Send one instance of each cell that matches QUERY, the nearest cell first. QUERY has one
 * capability. The caller tries them in turn, since only cellcore knows its rights.
 */
int capable_send(struct cell_call *call, struct nucleus *nucleus,
		 const struct nucleus_query *query, struct nucleus_entry_sink *out);
