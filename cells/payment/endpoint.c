/*
 * The webhooks of each account, and their health. Anybody can send a bad one. So a refusal
 * counts only if it names a payment of the account. If a good one has come of late, Stripe
 * is also asked whether it is trying to deliver that event.
 */
#include "state.h"
#include "stripe.h"
#include "webhook.h"

#include <cell/extend.h>
#include <cell/internal/memory.h>
#include <stdio.h>
#include <stdlib.h>

/* A stranger causes at most one request to Stripe in this time. */
#define QUESTION_PAUSE_NS UINT64_C(1000000000)
#define QUESTION_MS       3000

struct endpoint {
	struct list node;
	char account[CELL_NAME_MAX + 1];
	uint64_t good_until_ns, refused_until_ns, next_question_ns;
	char cell[CELL_NAME_MAX + 1], secret_hash[HASH_LEN + 1]; /* of the refusal */
};

/* It stays until the cell ends. NULL without memory. */
static struct endpoint *endpoint_of(struct payments *all, const char *account)
{
	struct endpoint *endpoint;

	list_walk(endpoint, &all->endpoints, struct endpoint, node)
		if (strcmp(endpoint->account, account) == 0)
			return endpoint;
	endpoint = calloc(1, sizeof *endpoint);
	if (!endpoint)
		return NULL;
	(void)snprintf(endpoint->account, sizeof endpoint->account, "%s", account);
	list_append(&all->endpoints, &endpoint->node);
	return endpoint;
}

static int secret_find(struct cell_call *call, const struct payment_account *account,
		       const char **ret_secret)
{
	if (*account->webhook_secret)
		return stripe_secret(call, account->webhook_secret, ret_secret);
	return cell_refuse(call, CELL_PERMISSION_DENIED,
			   "the account %s has no --webhook-secret; see cell-payment(1)",
			   account->name);
}

static int signature_check(struct payments *all, struct cell_call *call,
			   const struct payment_webhook *in, const char **ret_secret)
{
	const struct cell_bytes body = { .at = in->body, .len = in->n_body };
	struct payment_account account;
	int err = account_of_caller(all, call, in->account, &account);

	/* Anybody can send any name, so that is no fault of this server. */
	if (err == CELL_PERMISSION_DENIED || (!err && !*account.url))
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "this cell has no account of that name at Stripe");
	if (!err)
		err = secret_find(call, &account, ret_secret);
	if (err)
		return err;
	return webhook_verify(in->signature, body, *ret_secret, cell_time_now(),
			      cell_error_slot(call));
}

/* It keeps the call's error. */
static bool names_payment(struct payments *all, struct cell_call *call,
			  const struct payment_webhook *in)
{
	const struct cell_bytes body = { .at = in->body, .len = in->n_body };
	const struct cell_error kept = *cell_error(call);
	struct payment_event event;
	int err;

	if (!all->store.payments || webhook_read(body, cell_arena(call), &event, NULL) < 0 ||
	    !cell_payment_is_id(event.provider_id, "pi_"))
		return false;
	err = store_get_by_intent(&all->store, call, in->account, event.provider_id,
				  &(struct payment_record){ 0 });
	*cell_error_slot(call) = kept;
	return !err;
}

/* True also if Stripe does not tell. It keeps the call's error. */
static bool may_be_from_stripe(struct payments *all, struct cell_call *call,
			       struct endpoint *endpoint, const struct payment_webhook *in)
{
	json_auto_t *event =
		protocol_parse((struct cell_bytes){ .at = in->body, .len = in->n_body });
	const struct cell_error kept = *cell_error(call);
	const char *id = protocol_text(event, "id");
	struct payment_account account;
	struct stripe stripe = { .call = cell_within_ms(call, QUESTION_MS),
				 .account = &account };
	bool is_pending = true;

	if (!cell_payment_is_id(id, "evt_") || cell_now_ns() < endpoint->next_question_ns)
		return false;
	endpoint->next_question_ns = cell_now_ns() + QUESTION_PAUSE_NS;
	if (account_find(all, call, in->account, "", &account) == 0 && *account.url)
		(void)stripe_event_is_pending(&stripe, id, &is_pending);
	*cell_error_slot(call) = kept;
	return is_pending;
}

int endpoint_verify(struct payments *all, struct cell_call *call,
		    const struct payment_webhook *in)
{
	const struct cell_peer *peer = cell_call_peer(call);
	const char *secret = "";
	const int err = signature_check(all, call, in, &secret);
	struct endpoint *endpoint;

	if (err && (peer->is_outside || !names_payment(all, call, in)))
		return err;
	endpoint = endpoint_of(all, in->account);
	if (!endpoint)
		return no_memory(cell_error_slot(call), "a webhook");
	if (!err) {
		endpoint->good_until_ns = cell_now_ns() + REFUSAL_NS;
		endpoint->refused_until_ns = 0;
	} else if (cell_now_ns() >= endpoint->good_until_ns ||
		   may_be_from_stripe(all, call, endpoint, in)) {
		endpoint->refused_until_ns = cell_now_ns() + REFUSAL_NS;
		(void)snprintf(endpoint->cell, sizeof endpoint->cell, "%s", peer->cell);
		(void)texts_hash(endpoint->secret_hash,
				 (const char *const[]){ secret, NULL });
		cell_event_set(&all->wake);
	}
	return err;
}

/* 0 if the cause of the refusal has ended. */
static int refusal_check(struct payments *all, struct cell_call *call,
			 const struct endpoint *endpoint)
{
	struct payment_account account;
	char hash[HASH_LEN + 1];
	const char *secret = "";
	int err = account_find(all, call, endpoint->account, endpoint->cell, &account);

	if (err || !*account.url)
		return err;
	err = secret_find(call, &account, &secret);
	if (err)
		return err;
	if (strcmp(texts_hash(hash, (const char *const[]){ secret, NULL }),
		   endpoint->secret_hash) != 0)
		return 0;
	return cell_refuse(
		call, CELL_INVALID_ARGUMENT,
		"the signature is wrong or old; check the clock, or run: cell secret set %s",
		account.webhook_secret);
}

int endpoints_check(struct payments *all, struct cell_call *call)
{
	struct endpoint *endpoint;

	list_walk(endpoint, &all->endpoints, struct endpoint, node)
		if (cell_now_ns() < endpoint->refused_until_ns &&
		    refusal_check(all, call, endpoint) < 0)
			return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE,
					 "webhooks are refused");
	return 0;
}
