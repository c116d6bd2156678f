/* Takes the receipts of a lost key out of the books, so that the mesh can settle again. */
#pragma once

#include "meshes.h"

/* Admin.Prune, for PEER. */
int prune_receipts(struct market *market, struct cell_call *call, const struct peer *peer,
		   struct market_pruned *ret_pruned);
