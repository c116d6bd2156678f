/* The offers of this node. An offer stands while the instance that registered it is ready. */
#pragma once

#include "state.h"

/* One offer for each method of each instance, in CALL. PROGRAM "" takes all. */
int catalog_list(struct market *market, struct cell_call *call, const char *program,
		 struct market_offer_list *ret_list);

/*
 * Choose one of the N instances IDS of PROGRAM for a sale. During a rollout, the shares
 * choose the version. Its instances take turns. N is above 0.
 */
int catalog_choose(struct market *market, struct cell_call *call, const char *program,
		   const uint64_t *ids, size_t n, uint64_t *ret_id);
