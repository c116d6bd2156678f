/* Agent.Erase of proto/deploy.proto: who may delete the data of which cells. */
#pragma once

#include "deploy.cell.h"

int agent_erase(struct cell_call *call, void *nucleus, const struct deploy_erase_request *in,
		struct ops_erased *out);
