/* The orders of the control protocol that need manifests, files or the program itself. */
#pragma once

#include "../cellcore/rpc.h"

extern const struct order launch_orders[];

/* Answer the Upgrade order that started this program. */
void rpc_upgraded(struct process *process, uint64_t call_id);
