/*
 * The stored receipts. The buyer's commit decides a sale. That commit also notes the receipt
 * as unsent, and the buyer repeats it until the seller has it. KEY is the other mesh's.
 */
#pragma once

#include "meshes.h"

int receipts_open(struct market *market, struct cell_call *call);

/* In a transaction: store a RECEIPT that this mesh has just signed as the buyer. */
int receipt_add_purchase(struct market *market, struct cell_call *call,
			 const struct market_receipt *receipt);
/* Check and store a RECEIPT that PEER has sent. Errors as for Peer.Submit. */
int receipt_accept(struct market *market, struct cell_call *call, const struct peer *peer,
		   const struct market_receipt *receipt);

/* The newest first. Limit CALL with cell_page(). */
int receipts_list(struct market *market, struct cell_call *call, const char *key,
		  struct market_receipt_list *ret_list);

/* This mesh's key in LINE. The check fails with advice unless that is its present one. */
const char *receipt_own_key(const struct market_receipt_line *line);
int receipt_check_own_key(struct cell_call *call, const struct peer *peer,
			  const struct market_receipt_line *line);
/* Remove the stored LINE, also from the account. Not in a transaction. */
int receipt_remove(struct market *market, struct cell_call *call, const char *key,
		   const struct market_receipt_line *line);

/* Give the seller one unsent RECEIPT, through the call TO. */
int receipt_send(struct market *market, struct cell_call *call, struct cell_call *to,
		 const struct market_receipt *receipt);
/* Give it all of them. One that it refuses stays, and stops no other. */
int unsent_flush(struct market *market, struct cell_call *call, const struct peer *peer);
int unsent_count(struct market *market, struct cell_call *call, const char *key,
		 uint64_t *ret_n);

/*
 * Note an order before the work. It counts for an hour, or until the buyer signs.
 * CELL_ALREADY_EXISTS; CELL_RESOURCE_EXHAUSTED for too many, or above the limit of the debt.
 */
int unsigned_add(struct market *market, struct cell_call *call, const char *key,
		 const char *id, uint64_t cost);
/* The work has failed. */
int unsigned_remove(struct market *market, struct cell_call *call, const char *key,
		    const char *id);
/* Shorten the hours that a clock has set while it was ahead. */
int unsigned_mend(struct market *market, struct cell_call *call);
/* CELL_RESOURCE_EXHAUSTED if the buyer has left too many. */
int unsigned_check(struct market *market, struct cell_call *call, const char *key);
