/* The rules for a request. The library and the cell share them. Pure. */
#pragma once

#include "payment.h"

/* These return 0 or CELL_INVALID_ARGUMENT. No error shows a text of the caller. */

/* TEXT is a reference or a key; WHAT names it. */
int cell_payment_check_name(const char *what, const char *text, struct cell_error *err);
/* *RET_WAIT_US is the request's `wait`, or 0. */
int cell_payment_check(const struct payment_request *request, int64_t *ret_wait_us,
		       struct cell_error *err);

/* Whether TEXT is an id of Stripe's with this PREFIX. It needs no escape in a URL. */
bool cell_payment_is_id(const char *text, const char *prefix);

/* Whether a payment in STATE may still be paid or declined. */
static inline bool state_is_open(enum payment_state state)
{
	return state == PAYMENT_STATE_UNKNOWN || state == PAYMENT_STATE_NEEDS_ACTION;
}

static inline bool state_is_paid(enum payment_state state)
{
	return state == PAYMENT_STATE_AUTHORIZED || state == PAYMENT_STATE_SUCCEEDED;
}
