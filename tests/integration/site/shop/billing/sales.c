/* Every tenth order is a sale: stock, a payment, personal data, an audit entry and an event. */
#include <cell/cell.h>
#include <cell/jobs.h>
#include <cell/payment.h>
#include <cell/personal.h>
#include <stdio.h>

[[cell::service("billing")]];
[[payment::stripe(key = "stripe-key")]];

/* One row. Its pieces count down from 0. */
struct [[db::table(replicate = "raft"), telemetry::mutations]] stock {
	[[db::key]] uint64_t id;
	int64_t pieces;
};

struct [[cell::message, db::table(replicate = "raft"), security::subject(id)]] buyer {
	[[db::key]] uint64_t id;
	[[security::pii, db::unique]] const char *address;
};

static int stock_add(struct cell_call *call, int64_t pieces)
{
	struct stock stock = { .id = 1 };
	int err = stock_get(call, stock.id, &stock);

	if (err && err != CELL_NOT_FOUND)
		return err;
	stock.pieces += pieces;
	return stock_put(call, &stock);
}

static int release(struct cell_call *call, const struct buyer *)
{
	return stock_add(call, 1);
}

[[jobs::step(undo = release), db::atomic]]
static int reserve(struct cell_call *call, const struct buyer *)
{
	return stock_add(call, -1);
}

/* The amount is the order's id. Every third card is declined. */
[[jobs::step]]
static int pay(struct cell_call *call, const struct buyer *in)
{
	const struct payment_request request = {
		.reference = jobs_id(call),
		.amount = (int64_t)in->id,
		.currency = "eur",
		.method = in->id % 3 ? "pm_card_visa" : "pm_card_visa_chargeDeclined",
	};

	return payment_charge(call, &request, NULL);
}

[[jobs::step, audit::log("sold"), analytics::track("sold"), db::atomic]]
static int ship(struct cell_call *call, const struct buyer *in)
{
	return buyer_put(call, in);
}

[[jobs::workflow(unique = "sale-{id}")]]
static int sell(struct cell_call *call, const struct buyer *in)
{
	return reserve(call, in) ?: pay(call, in) ?: ship(call, in);
}

int sale_begin(struct cell_call *call, uint64_t id)
{
	char address[40];
	const char *run;

	snprintf(address, sizeof address, "%" PRIu64 " Quince Lane", id);
	return sell_start(call, &(struct buyer){ .id = id, .address = address }, &run);
}

struct [[cell::message]] after { uint64_t id; };

[[cell::handler]]
static int buyers(struct cell_call *call, const struct after *in, struct buyer_sink *out)
{
	struct buyer_cursor all = buyer_each_from(call, in->id + 1);
	const struct buyer *buyer;
	int err = 0;

	while (!err && (buyer = buyer_next(&all)))
		err = buyer_send(out, buyer);
	return buyer_end(&all) ?: err;
}

/* A sealed value outside the tables, where a forget cannot delete it. */
struct [[cell::message]] letter {
	const char *subject;
	size_t n_bytes;
	const uint8_t *bytes;
};

[[cell::handler]]
static int seal(struct cell_call *call, const struct letter *in, struct letter *out)
{
	struct cell_bytes text = { .at = in->bytes, .len = in->n_bytes }, sealed = { 0 };
	int err = cell_personal_seal(call, in->subject, 0, text, &sealed);

	out->bytes = sealed.at;
	out->n_bytes = sealed.len;
	return err;
}

[[cell::handler]]
static int unseal(struct cell_call *call, const struct letter *in, struct letter *out)
{
	struct cell_bytes sealed = { .at = in->bytes, .len = in->n_bytes }, text = { 0 };
	int err = cell_personal_open(call, sealed, &text);

	out->bytes = text.at;
	out->n_bytes = text.len;
	return err;
}
