/*
 * A group moves between the cells of an application. Those roll out in any order. So the
 * group stays with its cell while that cell's release declares it, and the other cell waits
 * as its successor. progress.h keeps the successor from getting finished messages.
 */
#pragma once

#include "stream.h"

/* Whether the cell of GROUP has or had the name CELL. Its inbox has followed it. */
bool is_own_cell(const struct topics_group *group, const char *cell);
/* Another cell that may have had GROUP, or NULL. */
const char *handover_former_cell(const struct group *group);

/* Whether the releases let GROUP move to the cell that declares NEXT. */
bool handover_is_allowed(const struct group *group, const struct topics_group *next);
/* Whether CELL is the successor of GROUP. */
bool handover_awaits(const struct group *group, const char *cell);

/* With the lock `catalog`: store NEXT as the successor of GROUP. */
int handover_prepare(struct stream *self, struct cell_call *call, const struct group *group,
		     const struct topics_group *next);
/* Forget the successor. */
int handover_cancel(struct group *group, struct cell_call *call);
/* Give GROUP to its successor, if it has one and is withdrawn. */
int handover_finish(struct group *group, struct cell_call *call);
