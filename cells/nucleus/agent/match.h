/* Makes this node's instances match its shares: fetches, starts and retires. */
#pragma once

#include "../nucleus.h"

/* Look at HOLDING again soon. */
void match_wake(struct holding *holding);

/* An instance of this node has changed. INFO is NULL if such news were lost. */
void match_instance(struct nucleus *nucleus, const struct core_instance_info *info);
