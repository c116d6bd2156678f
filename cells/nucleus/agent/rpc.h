/* The service Agent of proto/deploy.proto. */
#pragma once

#include "../nucleus.h"

/* Read this node's deployments, tell cellcore of them, and serve. Waits. */
int agent_start(struct nucleus *nucleus, struct cell_call *call);
void agent_deinit(struct agent *agent);

/* Agent.List; SELF is the nucleus. Never waits. */
int agent_list(struct cell_call *call, void *self, struct deploy_copies *out);
