/* Has this node's providers, such as jobs, match a release: proto/ops_release.proto. */
#pragma once

#include "../nucleus.h"

/* Tell them of HOLDING's plan as it is now, and note the result in `declaring`. Waits. */
void declare_run(struct holding *holding, struct cell_call *call);

/* Whether they must hear of HOLDING again, after the event INFO. NULL: events were lost. */
bool declare_depends_on(const struct holding *holding, const struct core_instance_info *info);
