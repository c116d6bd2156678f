/* Card payments. See payment-macros(7). proto/payment.proto describes the structs. */
#pragma once

#include <cell/call.h>
#include <cell/linked.h>

/* It is installed beside this header, so that it hides no payment.cell.h of a user. */
#include "payment.cell.h"

#ifdef __cplusplus
extern "C" {
#endif

/* --- what generated code calls; each function with a call waits --- */

int cell_payment_charge(struct cell_call *call, const char *account,
			const struct payment_request *request,
			struct payment_receipt *receipt);
int cell_payment_find(struct cell_call *call, const char *account, const char *reference,
		      struct payment_receipt *receipt);
int cell_payment_wait(struct cell_call *call, const char *account, const char *reference,
		      struct payment_receipt *receipt);
int cell_payment_capture(struct cell_call *call, const char *account, const char *reference,
			 int64_t amount);
int cell_payment_refund(struct cell_call *call, const char *account, const char *reference,
			int64_t amount, const char *key);

/* For the program's start; it does not wait. ACCOUNT must be static. */
int cell_payment_announce(struct cell_call *call, const char *account);

typedef int cell_payment_event_fn(struct cell_call *call, const struct payment_event *event);

/* A function with payment::on. */
struct cell_payment_listener {
	struct cell_payment_listener *next;
	const char *type, *job;
	const char *service;
	const char *webhook; /* the full name of the service's method for webhooks */
	const char *route;   /* the encoded option of that method, which has no NUL */
};

/* For a constructor. LISTENER must be static. */
void cell_payment_listen(struct cell_payment_listener *listener);
/* Run FN in a transaction that commits once for the call's idempotency key. */
int cell_payment_run_once(struct cell_call *call, cell_payment_event_fn *fn,
			  const struct payment_event *event);

#ifdef __cplusplus
}
#endif
