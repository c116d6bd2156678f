/* Erase, Count and Delete of proto/deploy.proto: who may delete the data of which cells. */
#pragma once

#include "deploy.cell.h"
#include "deploy_check.cell.h"

int agent_erase(struct cell_call *call, void *nucleus, const struct deploy_erase_request *in,
		struct ops_erased *out);
int agent_count(struct cell_call *call, void *nucleus,
		const struct deploy_inventory_request *in, struct ops_amounts *out);
int agent_delete(struct cell_call *call, void *nucleus,
		 const struct deploy_inventory_request *in);

/* ReadManifest of proto/deploy_check.proto, which reaches a node in the same way. */
int agent_read_manifest(struct cell_call *call, void *nucleus,
			const struct deploy_manifest_question *in);
