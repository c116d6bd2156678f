/* The offers of this node. An offer stands while the instance that registered it is ready. */
#pragma once

#include "state.h"

/* One offer for each method of each instance, in CALL. PROGRAM "" takes all. */
int catalog_list(struct market *market, struct cell_call *call, const char *program,
		 struct market_offer_list *ret_list);
