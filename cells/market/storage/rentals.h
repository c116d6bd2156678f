/* The seller's side of rented storage. */
#pragma once

#include "../state.h"

/* Add the offers to store and to read, while this mesh has space or objects. */
int rentals_offer(struct market *market, struct cell_call *call,
		  struct market_offer_list *list);

/* Carry out an admitted ORDER for one of those offers. */
int rentals_serve(struct market *market, struct cell_call *call,
		  const struct market_quote *quote, const struct market_order *order,
		  struct market_outcome *out);

/* Start the tasks that delete each object when its time has ended. Never waits. */
int rentals_start(struct market *market);
/* For the cell's health: the error of their last pass. */
int rentals_check(const struct market *market, struct cell_call *call);
