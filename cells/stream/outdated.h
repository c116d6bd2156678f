/*
 * After `cell restore --to`, the positions in local topics are as old as the full backup. A
 * group may have handled its next messages since. So it is held until the owner seeks.
 */
#pragma once

#include "stream.h"

/* If a restore has left its note, hold the groups of local topics. Before any group starts.
 */
int outdated_load(struct stream *self, struct cell_call *call);

/* Whether GROUP waits before such a message. Never waits. */
bool outdated_holds(const struct group *group);
/* Say so in OUT, with the next steps. Returns OUT->code. */
int outdated_explain(const struct group *group, struct cell_error *out);
