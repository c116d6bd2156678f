/* Compares the receipts of two meshes, and brings back those that a restore has lost. */
#pragma once

#include "meshes.h"

/* This mesh's answers to Peer.GetTotals and Peer.GetReceipts of the mesh KEY. */
int sync_totals(struct market *market, struct cell_call *call, const char *key,
		struct market_totals *ret_totals);
int sync_page(struct market *market, struct cell_call *call, const char *key,
	      const char *token, struct market_receipt_page *ret_page);

/*
 * Send the unsent receipts. Then read PEER's totals, and after them our own. It also sets
 * `differs` of the account, for the health.
 */
int sync_compare(struct market *market, struct cell_call *call, const struct peer *peer,
		 struct market_totals *ret_ours, struct market_totals *ret_theirs);

/* Store all of PEER's receipts, or send it all of ours. *N grows by those that were new. */
int sync_fetch(struct market *market, struct cell_call *call, const struct peer *peer,
	       uint64_t *n);
int sync_send(struct market *market, struct cell_call *call, const struct peer *peer,
	      uint64_t *n);

typedef int receipt_fn(struct market *market, struct cell_call *call, const struct peer *peer,
		       const struct market_receipt_line *line, void *userdata);

/* Call VISIT for each of our receipts with PEER. It may remove LINE, but must not keep it. */
int sync_visit(struct market *market, struct cell_call *call, const struct peer *peer,
	       receipt_fn *visit, void *userdata);
