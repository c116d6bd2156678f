/* The seller's side: Peer.GetQuotes and Peer.Execute. SELF is the struct market. */
#pragma once

#include "state.h"

int sell_quote(struct cell_call *call, void *self, const struct market_want *in,
	       struct market_signed_quotes *out);
int sell_execute(struct cell_call *call, void *self, const struct market_order *order,
		 struct market_outcome *out);
