/* Calls to CometBFT's JSON-RPC. Both wait, and return 0 or an error without a text. */
#pragma once

#include "../store.h"

/* Offer TRANSACTION to the mempool. Only a block tells whether it counts. */
int comet_broadcast(struct cell_call *call, struct cell_bytes transaction);

/* Connect to the members that are not connected. */
int comet_dial(struct cell_call *call, const struct ledger *ledger);
