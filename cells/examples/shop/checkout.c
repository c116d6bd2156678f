/*
 * The checkout is a workflow: reserve, charge, confirm. After a crash it goes on, on any node.
 * If it fails, the steps that it has passed are undone. Begin with fulfil(), near the end.
 */
#include "shop.h"

#include <cell/jobs.h>
#include <cell/payment.h>

/* A test ledger takes the payments, until you set up Stripe; see cell-payment(1). */
[[payment::stripe(key = "stripe-key")]];

struct [[cell::message]] item {
	const char *product;
	int64_t cents; /* the price that the customer saw */
	[[validate::range(1, 99)]] int32_t pieces;
};

struct [[cell::message, security::subject(customer, of = "customer")]] cart {
	const char *customer;
	[[validate::length(1, 40)]] const char *id; /* the page chooses it */
	[[validate::characters(1, 300), security::pii]] const char *address;
	[[cell::secret]] const char *method; /* a token for a card, never its number */
	size_t n_items;
	[[validate::length(1, 50)]] const struct item *items;
};

struct [[cell::message]] bill {
	const char *reference; /* each is charged once */
	[[cell::secret]] const char *method;
	int64_t cents;
};

/* Move an item from the stock into the purchase. */
static int item_take(struct cell_call *call, const struct item *item, struct purchase *purchase)
{
	struct product product;
	struct line line;
	int err = product_get(call, item->product, &product);

	if (err)
		return err;
	if (product.stock < item->pieces)
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "%s: we have %d left",
				   product.name, product.stock);
	if (product.cents != item->cents)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "%s has a new price; reload, and add it again", product.name);

	product.stock -= item->pieces;
	purchase->cents += item->pieces * product.cents;
	line = (struct line){ .name = product.name, .pieces = item->pieces };
	return product_put(call, &product)
		       ?: cell_append(call, purchase->n_lines, purchase->lines, line);
}

static int purchase_close(struct cell_call *call, const struct cart *cart, enum state state,
			  struct purchase *purchase)
{
	int err = purchase_get(call, cart->customer, cart->id, purchase);

	if (err)
		return err;
	purchase->state = state;
	return purchase_put(call, purchase);
}

static int release(struct cell_call *call, const struct cart *in, const struct bill *)
{
	struct purchase purchase;

	for (size_t i = 0; i < in->n_items; i++) {
		int err = product_increment_stock(call, in->items[i].product, in->items[i].pieces);

		if (err)
			return err;
	}
	return purchase_close(call, in, CANCELLED, &purchase);
}

[[jobs::step(undo = release), db::atomic]]
static int reserve(struct cell_call *call, const struct cart *in, struct bill *out)
{
	struct purchase purchase = { .customer = in->customer, .id = in->id, .address = in->address };

	for (size_t i = 0; i < in->n_items; i++) {
		int err = item_take(call, &in->items[i], &purchase);

		if (err)
			return err;
	}
	out->reference = jobs_id(call);
	out->method = in->method;
	out->cents = purchase.cents;
	return purchase_insert(call, &purchase);
}

static int refund(struct cell_call *call, const struct bill *in)
{
	return payment_refund(call, in->reference, 0, NULL);
}

[[jobs::step(undo = refund)]]
static int charge(struct cell_call *call, const struct bill *in)
{
	const struct payment_request request = {
		.reference = in->reference,
		.amount = in->cents,
		.currency = "eur",
		.method = in->method,
		.wait = "15m", /* for a bank that asks the customer */
	};

	return payment_charge(call, &request, NULL);
}

/* The row, the message, the audit entry and the event commit together. */
[[jobs::step, audit::log("sold", retention = "3650d"), analytics::track("sold"), db::atomic]]
static int confirm(struct cell_call *call, const struct cart *in)
{
	struct sale sale = { .customer = in->customer };

	if (!*in->address)
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "the customer was forgotten");
	return purchase_close(call, in, PAID, &sale.purchase) ?: sale_publish(call, &sale);
}

[[jobs::workflow(unique = "{customer}-{id}", same_request = true)]]
static int fulfil(struct cell_call *call, const struct cart *in)
{
	struct bill bill;
	int err = reserve(call, in, &bill);

	if (err)
		return err;
	err = charge(call, &bill);
	if (err)
		return err;
	err = payment_wait(call, bill.reference, NULL);
	if (err)
		return err;
	return confirm(call, in);
}

/* Buy a cart. A cart that is sent twice is bought once. Another cart with its id is refused. */
[[cell::handler(idempotent = true), http::post("/checkout"), auth::owner(customer),
  validate::checked]]
static int checkout(struct cell_call *call, const struct cart *in)
{
	const char *run;

	return customer_save(call) ?: fulfil_start(call, in, &run) ?: fulfil_wait(call, run);
}
