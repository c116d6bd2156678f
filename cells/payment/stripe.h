/*
 * Requests to Stripe. All wait, and their results live in the call. They return 0, or
 * STRIPE_REFUSED if Stripe has said no to the request. After any other error it may have
 * acted.
 */
#pragma once

#include "protocol.h"

#include <errno.h>

#define STRIPE_REFUSED  CELL_FAILED_PRECONDITION
#define STRIPE_NOT_SENT (-EROFS)
/* The code of a refusal for an id that the account does not have. */
#define STRIPE_MISSING "resource_missing"

struct stripe {
	struct cell_call *call;
	const struct payment_account *account;
	const char *code, *message; /* of the last refusal */
	bool blames_charge;         /* it names the card, or another value of the program */
	bool lacks_card;            /* the account has no such card */
	bool only_reads;            /* other requests fail with STRIPE_NOT_SENT */
};

/* The value of the secret NAME, without white space around it. */
int stripe_secret(struct cell_call *call, const char *name, const char **ret_text);
/* *RET_IS_LIVE says that the key of ACCOUNT moves real money: "sk_live_" or "rk_live_". */
int stripe_key_is_live(struct cell_call *call, const char *account, bool *ret_is_live);
/* Try the key, and the search if the account uses it. */
int stripe_probe(struct stripe *stripe);

/* 0 if the last refusal has declined this one charge. It may be about the whole account. */
int stripe_check_decline(struct stripe *stripe);

/* *RET_ID is the intent that has the idempotency KEY, or "". */
int stripe_search(struct stripe *stripe, const char *key, const char **ret_id);
int stripe_create(struct stripe *stripe, const struct payment_record *record,
		  const char **ret_id);
int stripe_get(struct stripe *stripe, const struct payment_record *record,
	       struct intent *ret_intent);
int stripe_send(struct stripe *stripe, const struct payment_record *record, enum verb verb,
		struct intent *ret_intent);

/*
 * The page at POSITION. *RET_ITEMS is the caller's. *RET_NEXT is `after` for the next page,
 * or
 * "" if this is the last.
 */
int stripe_page_at(struct stripe *stripe, struct payment_position *position,
		   json_t **ret_items, const char **ret_next);

/* The account's last few intents, the newest first. *RET_ITEMS is the caller's. */
int stripe_list_newest(struct stripe *stripe, json_t **ret_items);

/* These update RECORD's disputes or refunds, and their sums. */
int stripe_list_disputes(struct stripe *stripe, struct payment_record *record);
int stripe_list_refunds(struct stripe *stripe, struct payment_record *record);
int stripe_refund(struct stripe *stripe, struct payment_record *record,
		  const struct payment_refund_order *refund, int64_t amount);

/* Whether Stripe has the event ID, and has yet to deliver it to some URL. */
int stripe_event_is_pending(struct stripe *stripe, const char *id, bool *ret_is_pending);
