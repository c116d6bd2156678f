/* The buyer's search for offers. */
#pragma once

#include "state.h"

/*
 * Ask the accepted meshes for quotes. The cheapest comes first, and then the nearest. A mesh
 * may have several, one for each node and offer. The list may be empty, and lives in CALL.
 */
int quotes_find(struct cell_call *call, const struct market_want *want,
		struct market_candidate_list *ret_list);

/* The same, but callers share one search, and reuse one that is at most MAX_AGE_MS old. */
int quotes_get(struct market *market, struct cell_call *call, const struct market_want *want,
	       uint64_t max_age_ms, struct market_candidate_list *ret_list);

/* Free the searches, once all tasks have ended. */
void quotes_deinit(struct market *market);
