#include "purchase.h"

#include "account.h"
#include "budget.h"
#include "receipts.h"

#include <cell/extend.h>
#include <cell/internal/clock.h>
#include <sodium.h>

/* The caller waits so long for the seller to take a receipt. Then sweep.c takes over. */
#define SEND_WAIT_MS 1000

static int outcome_take(struct cell_call *call, struct purchase *purchase,
			const struct market_order *order,
			const struct market_outcome *outcome)
{
	const struct market_quote *quote = purchase->candidate->quote;
	const struct market_terms signer = { .seller = quote->seller,
					     .time_ms = order->time_ms };
	struct cell_bytes terms;
	int err;

	if (outcome->status) {
		purchase->failure = PURCHASE_REFUSED;
		return cell_refuse(call, cell_status_from_wire(outcome->status), "%s",
				   outcome->error);
	}
	purchase->output =
		(struct cell_bytes){ .at = outcome->output, .len = outcome->n_output };
	if (purchase->fields.reply && !shape_fits(purchase->fields.reply, purchase->output)) {
		purchase->failure = PURCHASE_SELLER_FAILED;
		return cell_refuse(call, CELL_DATA_LOSS,
				   "the reply of mesh %s is not a valid message",
				   purchase->candidate->mesh);
	}
	if (!order->units)
		return 0;
	err = terms_write(order, quote, purchase->output, cell_arena(call), &terms,
			  cell_error_slot(call));
	if (err)
		return err;
	purchase->receipt =
		(struct market_receipt){ .n_terms = terms.len,
					 .terms = terms.at,
					 .n_seller_signature = outcome->n_signature,
					 .seller_signature = outcome->signature };
	err = receipt_verify_seller(call, &purchase->receipt, &signer);
	if (err == CELL_UNAUTHENTICATED)
		purchase->failure = PURCHASE_SELLER_FAILED;
	return err;
}

int purchase_run(struct cell_call *call, struct purchase *purchase)
{
	const struct market_candidate *seller = purchase->candidate;
	const struct market_order order = {
		.quote = seller->proof,
		.id = purchase->id,
		.units = purchase->units,
		.time_ms = clock_ms(CLOCK_REALTIME),
		.n_input = purchase->input.len,
		.input = purchase->input.at,
		.n_fields = purchase->fields.n,
		.fields = purchase->fields.lines,
	};
	struct market_outcome outcome;
	struct cell_call *timed = cell_within_ms(call, purchase->timeout_ms);
	const int err = market_peer_execute(to_node(timed, seller->node), &order, &outcome);

	if (err) {
		purchase->failure = PURCHASE_SELLER_FAILED;
		return cell_wrap(cell_error_slot(call), err, "mesh %s", seller->mesh);
	}
	return outcome_take(call, purchase, &order, &outcome);
}

int purchase_prepare(struct market *market, struct cell_call *call, struct purchase *purchase)
{
	const struct market_quote *quote = purchase->candidate->quote;
	uint8_t id[RECEIPT_ID_LEN / 2];

	randombytes_buf(id, sizeof id);
	sodium_bin2hex(purchase->id, sizeof purchase->id, id, sizeof id);
	purchase->failure = PURCHASE_OWN_FAULT;
	return cost_of(quote->price, purchase->units, &purchase->cost, cell_error_slot(call))
		       ?: account_create(market, call, quote->seller);
}

struct ending {
	struct market *market;
	const struct purchase *purchase;
};

static int commit(struct cell_call *call, void *userdata)
{
	const struct ending *it = userdata;

	return budget_spend(it->market, call, it->purchase)
		       ?: receipt_add_purchase(it->market, call, &it->purchase->receipt);
}

int purchase_sign(struct market *market, struct cell_call *call, struct purchase *purchase)
{
	struct market_receipt *receipt = &purchase->receipt;
	const struct cell_bytes terms = { .at = receipt->terms, .len = receipt->n_terms };
	struct ending ending = { .market = market, .purchase = purchase };
	int err;

	if (!purchase->units)
		return 0;
	err = signature_make(call, SIGNED_PURCHASE, terms, &receipt->buyer_signature,
			     &receipt->n_buyer_signature)
		      ?: cell_atomically(call, commit, &ending);
	if (err) {
		purchase_drop(market, call, purchase);
		return err;
	}
	call = cell_within_ms(call, SEND_WAIT_MS);
	(void)receipt_send(market, call, to_node(call, purchase->candidate->node), receipt);
	return 0;
}

/* After a failure the hold expires. */
static int release(struct cell_call *call, void *userdata)
{
	const struct ending *it = userdata;

	(void)budget_release(it->market, cell_within_ms(call, PEER_WAIT_MS), it->purchase);
	return 0;
}

void purchase_drop(struct market *market, struct cell_call *call,
		   const struct purchase *purchase)
{
	(void)cell_call_apart(call, release,
			      &(struct ending){ .market = market, .purchase = purchase });
}
