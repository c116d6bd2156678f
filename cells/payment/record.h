/*
 * The states of one payment. Pure.
 *
 * A record says what the program wants, and an intent what the provider has. Each request
 * follows from those two. So nobody needs to know which earlier requests have arrived.
 */
#pragma once

#include "client/check.h"

#include <cell/internal/due.h>
#include <cell/time.h>
#include <payment_admin.cell.h>

#define PAYMENT_CELL "payment"
#define NEVER        INT64_MAX
#define HASH_LEN     32

enum intent_status {
	INTENT_UNCONFIRMED,
	INTENT_NEEDS_ACTION,
	INTENT_PROCESSING,
	INTENT_HELD,
	INTENT_SUCCEEDED,
	INTENT_FAILED,
	INTENT_CANCELLED
};

/* Stripe's PaymentIntent. It is paid at most once, and only after it was confirmed. */
struct intent {
	const char *id, *client_secret;
	enum intent_status status;
	const char *code, *message; /* of a failure */
	int64_t received;           /* 0 if the provider does not say */
	bool is_live;
};

/* The sums of a payment's refunds at the provider. `made` includes `pending`. */
struct refund_sums {
	int64_t made, pending, failed;
};

/* The same for its disputes. */
struct dispute_sums {
	enum payment_dispute outcome;
	int64_t lost;
	const struct payment_open_dispute *open;
	size_t n_open;
};

enum verb { VERB_NONE, VERB_CONFIRM, VERB_CAPTURE, VERB_CANCEL };

/* "needs_action" */
static inline const char *state_name(enum payment_state state)
{
	static const char *const names[] = { "none",       "unknown",   "needs_action",
					     "authorized", "succeeded", "refunded",
					     "declined",   "cancelled" };

	return (size_t)state < sizeof names / sizeof *names ? names[state] : "other";
}

/* HASH_LEN hexadecimal digits for a list that ends with NULL. They are stored and sent. */
const char *texts_hash(char hash[static HASH_LEN + 1], const char *const *texts);
/* The ledger has other ids than Stripe, so a test payment never counts as a real one. */
const char *record_id(char id[static HASH_LEN + 1], bool in_ledger, const char *account,
		      const char *reference);

/* The id of a payment from Stripe, if another one has its reference. */
const char *record_spare_id(char id[static HASH_LEN + 1],
			    const struct payment_record *record);
/* The idempotency key of the refund that the program calls NAME. */
const char *record_refund_key(char key[static HASH_LEN + 1],
			      const struct payment_record *record, const char *name);

/* Functions with an error return 0 or its status. Their results live in ARENA. */

int record_make(const struct payment_account *account, const struct payment_request *request,
		cell_time now, struct cell_arena *arena, struct payment_record *ret_record,
		struct cell_error *err);
struct payment_receipt record_receipt(const struct payment_record *record);

/* These note what the program wants. A repeat changes nothing, unless it is a refund without
 * a key: once that has ended, a repeat asks again for all that is left. */
int record_order_capture(struct payment_record *record, int64_t amount,
			 struct cell_error *err);
int record_order_refund(struct payment_record *record, int64_t amount, const char *key,
			struct cell_arena *arena, struct cell_error *err);

/* STEP repeats the charge; "" is a caller outside of a run. */
void record_repeat(struct payment_record *record, const char *step);
/* FRESH repeats the charge of RECORD, which has no order. */
void record_adopt(struct payment_record *record, const struct payment_record *fresh);
/* STEP asks for the capture. Call it before record_order_capture(). */
void record_claim_capture(struct payment_record *record, const char *step);
/* Whether a capture is ordered, and not known to be made. */
bool record_is_capturing(const struct payment_record *record);
/* Whether the charge must be cancelled or refunded, now that its run has given STEP up. */
bool record_may_withdraw(const struct payment_record *record, const char *step,
			 bool is_in_doubt);
/* Drop a pending capture, and order that the payment is cancelled or refunded. */
int record_withdraw(struct payment_record *record, struct cell_arena *arena,
		    struct cell_error *err);

/* The refund with KEY, or NULL. */
struct payment_refund_order *record_refund(struct payment_record *record, const char *key);
/* The latest refund without a key, or NULL. */
struct payment_refund_order *record_rest_refund(struct payment_record *record);
/* The first refund that waits, or NULL. */
struct payment_refund_order *record_next_refund(struct payment_record *record);
/* REFUND has given AMOUNT back. */
void record_refunded(struct payment_record *record, struct payment_refund_order *refund,
		     int64_t amount);
/* What the merchant still has. */
int64_t record_kept(const struct payment_record *record);
/* Take the provider's sums. A new failure, or a new dispute, is an alert. */
void record_observe_refunds(struct payment_record *record, struct refund_sums sums);
void record_observe_disputes(struct payment_record *record, struct dispute_sums sums);

bool record_has_same_outcome(const struct payment_record *a, const struct payment_record *b);
/* Whether RECORD has the state of INTENT, apart from refunds and disputes. */
bool record_agrees(const struct payment_record *record, const struct intent *intent);
/* The next request. If that cancels a payment which has failed, RECORD gets the reason. */
enum verb record_decide(struct payment_record *record, const struct intent *intent,
			cell_time now);
/* Note why it was declined, unless it has a reason. Both texts may be empty. */
void record_decline(struct payment_record *record, const char *code, const char *message);
/* Take the state of INTENT, once record_decide() has no further request. */
void record_observe(struct payment_record *record, const struct intent *intent);

/* Give up what Stripe has not answered. CELL_FAILED_PRECONDITION if there is nothing. */
int record_abandon(struct payment_record *record, struct cell_error *err);

/* Whether the provider must be asked for something. */
bool record_has_work(const struct payment_record *record);
bool record_is_in_trouble(const struct payment_record *record);
/* When to look at it again, or NEVER. */
cell_time record_due(const struct payment_record *record, cell_time now);

extern const struct due_rules payment_rules;
/* DUE_CLAIM if no node has a lease on it. */
enum due_step record_lease_step(const struct payment_record *record, cell_time now);
/*
 * Mend the times that a clock has set while it was ahead. The true age of the payment is not
 * known, so its deadlines begin NOW, until the clock reaches their first start. Returns
 * whether RECORD has changed.
 */
bool record_mend_times(struct payment_record *record, cell_time now);
