/*
 * Named sums that the whole mesh may spend. A purchase holds its cost before the seller
 * works. The hold of a buyer that has died expires.
 */
#pragma once

#include "purchase.h"

int budgets_open(struct market *market, struct cell_call *call);
int budgets_list(struct market *market, struct cell_call *call,
		 struct market_budget_list *ret_list);
int budget_refill(struct market *market, struct cell_call *call, const char *name);
/* For the health: an error while a spent budget refuses purchases. */
int budgets_check(struct market *market, struct cell_call *call);

/* Purchases that are of use only together. */
struct claim {
	const char *budget;
	uint64_t limit; /* of the budget, in credits */
	const struct purchase *const *purchases;
	size_t n_purchases;
};

/* Hold each cost, or return CELL_RESOURCE_EXHAUSTED and hold none. */
int budget_hold(struct market *market, struct cell_call *call, const struct claim *claim);
/* Shorten the holds that a clock has stored while it was ahead. */
int budget_holds_mend(struct market *market, struct cell_call *call);

/* These do nothing for a PURCHASE without a budget. */

/* In the transaction that stores the receipt. It fails if the hold has expired. */
int budget_spend(struct market *market, struct cell_call *call,
		 const struct purchase *purchase);
int budget_release(struct market *market, struct cell_call *call,
		   const struct purchase *purchase);
