/*
 * Settlement on the ledger of the cell bft. A payment's reference has both meshes and the sum
 * of all earlier payments. The ledger takes a reference once, so no credit is paid twice.
 * Both meshes learn the sums from the ledger, by following the references.
 */
#pragma once

#include "meshes.h"

/* Peer.CountPayments, for the caller PEER. */
int settle_answer(struct market *market, struct cell_call *call, const struct peer *peer,
		  const struct market_member *theirs, struct market_member *ret_ours);

/* Have both meshes count the payments between them. */
int settle_count(struct market *market, struct cell_call *call, const struct peer *peer);

/* Pay for all purchases from PEER that are not paid yet. */
int settle_pay(struct market *market, struct cell_call *call, const struct peer *peer,
	       struct market_settlement *ret_settlement);

/* Fill in the transfer that pays the rest of what our OLD_KEY has BOUGHT. */
int settle_find_unpaid(struct market *market, struct cell_call *call, const struct peer *peer,
		       const char *old_key, uint64_t bought, struct market_pruned *pruned);

/*
 * Raise *RECEIVED by the later payments for the purchases of BUYER_KEY, whoever has made
 * them. A mesh that has lost that key cannot tell us who it is in the ledger.
 */
int settle_find_received(struct cell_call *call, const char *buyer_key, uint64_t *received);
