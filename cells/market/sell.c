#include "sell.h"

#include "account.h"
#include "catalog.h"
#include "fields.h"
#include "offer.h"
#include "receipts.h"
#include "storage/rentals.h"
#include "terms.h"

#include <cell/internal/clock.h>
#include <cell/internal/encode.h>
#include <cell/personal_message.h>

static struct parties selling_to(const struct peer *buyer)
{
	return (struct parties){ .seller = buyer->own_key, .buyer = buyer->key };
}

static int quote_add(struct cell_call *call, const struct market_quote *quote,
		     struct market_signed_quotes *out)
{
	const struct cell_bytes bytes =
		message_encode(cell_arena(call), &market_quote_type, quote);
	struct market_signed_quote proof = { .n_quote = bytes.len, .quote = bytes.at };

	if (!bytes.at)
		return no_memory(cell_error_slot(call), "a quote");
	return signature_make(call, SIGNED_QUOTE, bytes, &proof.signature, &proof.n_signature)
		       ?: cell_append(call, out->n_quotes, out->quotes, proof);
}

int sell_quote(struct cell_call *call, void *self, const struct market_want *in,
	       struct market_signed_quotes *out)
{
	struct market *market = self;
	struct market_offer_list offers;
	struct market_quote *quotes;
	struct peer buyer;
	size_t n;
	int err = peer_of_caller(call, &buyer)
			  ?: capability_check(in->capability, cell_error_slot(call));

	if (err)
		return err;
	err = catalog_list(market, call, "", &offers);
	if (err)
		return err;
	err = quotes_make(&offers, in, selling_to(&buyer), clock_ms(CLOCK_REALTIME),
			  cell_arena(call), &quotes, &n, cell_error_slot(call));
	for (size_t i = 0; !err && i < n; i++)
		err = quote_add(call, &quotes[i], out);
	market->n_quotes += out->n_quotes;
	return err;
}

/* ---- an order ---- */

/* A call to an instance by its id never starts a retired program. */
static int instance_pick(struct market *market, struct cell_call *call,
			 const struct market_quote *quote, const struct market_order *order,
			 uint64_t *ret_instance)
{
	const struct fields wanted = { .lines = order->fields, .n = order->n_fields };
	const char *missing = NULL;
	struct market_offer_list list;
	const uint64_t *instances = NULL;
	size_t n = 0;
	int err = catalog_list(market, call, quote->program, &list);

	for (size_t i = 0; !err && i < list.n_offers; i++) {
		const struct market_offer *offer = &list.offers[i];
		const struct fields offered = { .lines = offer->fields,
						.n = offer->n_fields };

		if (!offer->open || strcmp(offer->method, quote->method) != 0)
			continue;
		missing = fields_find_missing(offered, wanted);
		if (!missing)
			err = cell_append(call, n, instances, offer->instance);
	}
	if (err)
		return err;
	if (!n && missing)
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "the offer has no %.100s",
				   missing);
	if (!n)
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "%s is not on offer now",
				   quote->method);
	return catalog_choose(market, call, quote->program, instances, n, ret_instance);
}

/* The call of an instance that has just ended also fails with CELL_NOT_FOUND. */
static int instance_check(struct market *market, struct cell_call *call, const char *program,
			  uint64_t instance)
{
	struct market_offer_list list;
	const int err = catalog_list(market, call, program, &list);

	for (size_t i = 0; !err && i < list.n_offers; i++)
		if (list.offers[i].instance == instance)
			return 0;
	return err ?: cell_refuse(call, CELL_UNAVAILABLE, "%s has ended", program);
}

/* Whether a handler says with ERR that the request is at fault. */
static bool is_refusal(int err)
{
	return err == CELL_INVALID_ARGUMENT || err == CELL_NOT_FOUND ||
	       err == CELL_ALREADY_EXISTS || err == CELL_FAILED_PRECONDITION ||
	       err == CELL_OUT_OF_RANGE;
}

/* Sets the output of OUT, or its status. */
static int work_do(struct market *market, struct cell_call *call,
		   const struct market_quote *quote, const struct market_order *order,
		   struct market_outcome *out)
{
	static struct cell_ref none = { .cell = "" };
	uint64_t instance = 0;
	int err;

	if (strcmp(quote->program, MARKET_CELL) == 0)
		return rentals_serve(market, call, quote, order, out);
	err = instance_pick(market, call, quote, order, &instance);
	if (err)
		return err;
	if (order->units != 1)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "a call is one unit");
	/* The program would open it with this mesh's keys. */
	if (cell_personal_message_is_sealed(
		    (struct cell_bytes){ .at = order->input, .len = order->n_input }))
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "the input has sealed personal data");
	err = cell_invoke_bytes(cell_to(call, quote->program, instance), &none,
				CELL_CHANNEL_DELIVER, quote->method, order->input,
				order->n_input, &out->output, &out->n_output);
	if (!is_refusal(err))
		return err;
	out->status = cell_status_to_wire(err);
	out->error = cell_arena_strdup(cell_arena(call), cell_error(call)->text);
	return instance_check(market, call, quote->program, instance);
}

static int order_admit(struct market *market, struct cell_call *call,
		       const struct market_order *order, struct market_quote *quote)
{
	struct cell_error *why = cell_error_slot(call);
	struct peer buyer;
	int err = peer_of_caller(call, &buyer)
			  ?: quote_read(order->quote, selling_to(&buyer), cell_arena(call),
					quote, why);

	if (err)
		return err;
	err = order_check(order, quote, clock_ms(CLOCK_REALTIME), why)
		      ?: quote_verify(call, order->quote, buyer.own_key);
	if (err)
		return err;
	err = market_open(market, call);
	if (err || !order->units)
		return err;
	err = account_create(market, call, buyer.key)
		      ?: unsigned_add(market, call, buyer.key, order->id,
				      quote->price * order->units);
	if (err)
		cell_event_set(&market->wake); /* for the health */
	return err;
}

int sell_execute(struct cell_call *call, void *market, const struct market_order *order,
		 struct market_outcome *out)
{
	struct market_quote quote;
	struct cell_bytes output, terms;
	int err = order_admit(market, call, order, &quote);

	if (err)
		return err;
	err = work_do(market, call, &quote, order, out);
	/* An order that its buyer has given up still counts as unsigned. */
	if (!order->units || (err && cell_call_is_cancelled(call)))
		return err;
	if (err || out->status)
		return unsigned_remove(market, call, quote.buyer, order->id) ?: err;
	output = (struct cell_bytes){ .at = out->output, .len = out->n_output };
	err = terms_write(order, &quote, output, cell_arena(call), &terms,
			  cell_error_slot(call));
	if (err)
		return err;
	return signature_make(call, SIGNED_SALE, terms, &out->signature, &out->n_signature)
		       ?: account_add(market, call, quote.buyer, ACCOUNT_SERVED,
				      quote.price * order->units);
}
