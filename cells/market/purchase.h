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
	uint64_t limit;      /* of that sum, in credits */
	uint64_t timeout_ms; /* for the seller; the wait for the budget does not count */

	/* purchase_run() sets these. They live in its call. */
	struct cell_bytes output;
	uint64_t cost;
	enum {
		PURCHASE_OWN_FAULT,
		PURCHASE_OVER_BUDGET,
		PURCHASE_SELLER_FAILED,
		PURCHASE_REFUSED /* the error is the answer of the seller's handler */
	} failure;
	char id[RECEIPT_ID_LEN + 1];
	struct market_receipt receipt;
};

/*
 * Hold the cost in the budget, call the seller, and check its signature. After an error
 * nothing is held. After success, one of the next two must follow within 10 minutes.
 */
int purchase_run(struct market *market, struct cell_call *call, struct purchase *purchase);

/* Sign and store the receipt. The seller gets it now, or when it can be reached again. */
int purchase_sign(struct market *market, struct cell_call *call, struct purchase *purchase);

/* Do not pay. This also works in a cancelled call, and keeps the call's error. */
void purchase_drop(struct market *market, struct cell_call *call,
		   const struct purchase *purchase);
