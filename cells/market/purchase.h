/* One paid call, on the buyer's side. The buyer owes nothing until it signs the receipt. */
#pragma once

#include "fields.h"
#include "state.h"
#include "terms.h"

struct purchase {
	/* The caller sets these. */
	const struct market_candidate *candidate;
	uint64_t units; /* a call is 1; with 0 there is no cost and no receipt */
	struct cell_bytes input;
	struct fields fields;
	const char *budget;  /* the name of a sum that the whole mesh shares; or NULL */
	uint64_t timeout_ms; /* for the seller; the wait for the budget does not count */

	/* The functions below set these. They live in the call. */
	struct cell_bytes output;
	uint64_t cost;
	enum {
		PURCHASE_OWN_FAULT,
		PURCHASE_SELLER_FAILED,
		PURCHASE_REFUSED /* the error is the answer of the seller's handler */
	} failure;
	char id[RECEIPT_ID_LEN + 1];
	struct market_receipt receipt;
};

/* Set the id and the cost. With a budget, budget_hold() comes next. */
int purchase_prepare(struct market *market, struct cell_call *call,
		     struct purchase *purchase);

/* Call the seller, and check its reply. One of the next two ends a hold, within 10 minutes.
 */
int purchase_run(struct cell_call *call, struct purchase *purchase);

/* Sign and store the receipt. The seller gets it now, or when it can be reached again. */
int purchase_sign(struct market *market, struct cell_call *call, struct purchase *purchase);

/* Do not pay. This also works in a cancelled call, and keeps the call's error. */
void purchase_drop(struct market *market, struct cell_call *call,
		   const struct purchase *purchase);
