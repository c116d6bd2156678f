/* Takes the receipts of a lost key out of the books, so that the mesh can settle again. */
#pragma once

#include "meshes.h"

/* Admin.Prune, for PEER. */
int prune_receipts(struct market *market, struct cell_call *call, const struct peer *peer,
		   struct market_pruned *ret_pruned);

/* An error with the next step, if an earlier key of this mesh owes PEER something. */
int prune_check_debts(struct market *market, struct cell_call *call, const struct peer *peer);
