/* A cell that takes payments, for the stories. */
#include <cell/cell.h>
#include <cell/jobs.h>
#include <cell/payment.h>

[[cell::service("till")]];
[[payment::stripe(key = "stripe-key")]];
[[payment::stripe(key = "other-key", prefix = "other")]];

struct [[cell::message]] sale {
	const char *reference, *method, *wait, *key;
	int64_t amount;
	bool hold, fails, off_session;
};

struct [[cell::message]] slip {
	const char *provider, *secret;
	bool is_test;
};

struct [[db::table]] heard {
	[[db::key, db::serial]] uint64_t id;
	const char *text;
};

static struct payment_request request_of(const struct sale *in)
{
	return (struct payment_request){
		.reference = in->reference,
		.amount = in->amount ? in->amount : 1000,
		.currency = "EUR",
		.method = *in->method ? in->method : "pm_card_visa",
		.wait = in->wait,
		.hold = in->hold,
		.customer = in->off_session ? "cus_a" : NULL,
		.off_session = in->off_session,
	};
}

[[cell::handler]]
static int charge(struct cell_call *call, const struct sale *in, struct slip *out)
{
	const struct payment_request request = request_of(in);
	struct payment_receipt receipt;
	const int err = payment_charge(call, &request, &receipt);

	out->provider = receipt.provider;
	out->secret = receipt.client_secret;
	out->is_test = receipt.is_test;
	return err;
}

[[cell::handler]]
static int charge_other(struct cell_call *call, const struct sale *in)
{
	const struct payment_request request = request_of(in);

	return other_charge(call, &request, NULL);
}

[[cell::handler, db::atomic]]
static int charge_atomic(struct cell_call *call, const struct sale *in, struct slip *out)
{
	return charge(call, in, out);
}

[[cell::handler]]
static int await(struct cell_call *call, const struct sale *in)
{
	return payment_wait(call, in->reference, NULL);
}

[[cell::handler]]
static int find(struct cell_call *call, const struct sale *in)
{
	return payment_find(call, in->reference, NULL);
}

[[cell::handler]]
static int capture(struct cell_call *call, const struct sale *in)
{
	return payment_capture(call, in->reference, in->amount);
}

[[cell::handler]]
static int refund(struct cell_call *call, const struct sale *in)
{
	return payment_refund(call, in->reference, in->amount, in->key);
}

[[cell::handler, db::atomic]]
static int refund_atomic(struct cell_call *call, const struct sale *in)
{
	const int err = refund(call, in);

	return in->fails ? CELL_NOT_FOUND : err;
}

static int pay_back(struct cell_call *call, const struct sale *in)
{
	return payment_refund(call, in->reference, 0, NULL);
}

[[jobs::step(undo = pay_back)]]
static int pay(struct cell_call *call, const struct sale *in)
{
	return charge(call, in, &(struct slip){ 0 });
}

[[jobs::workflow(unique = "{reference}", retries = 100, backoff = "50ms", parallel = 32)]]
static int checkout(struct cell_call *call, const struct sale *in)
{
	int err = pay(call, in);

	if (!err)
		err = payment_wait(call, in->reference, NULL);
	if (!err && in->fails)
		return cell_refuse(call, CELL_NOT_FOUND, "sold out");
	return err;
}

[[jobs::task(backoff = "1h")]]
static int bill(struct cell_call *call, const struct sale *in)
{
	const struct payment_request request = request_of(in);

	return payment_charge(call, &request, NULL);
}

[[jobs::workflow(unique = "{reference}", retries = 0)]]
static int hasty(struct cell_call *call, const struct sale *in)
{
	return pay(call, in);
}

[[jobs::step]]
static int take(struct cell_call *call, const struct sale *in)
{
	return capture(call, in);
}

[[jobs::workflow(backoff = "1h")]]
static int ship(struct cell_call *call, const struct sale *in)
{
	return take(call, in);
}

[[jobs::task(backoff = "1h")]]
static int collect(struct cell_call *call, const struct sale *in)
{
	return capture(call, in);
}

[[cell::handler]]
static int order(struct cell_call *call, const struct sale *in)
{
	return checkout_start(call, in, NULL);
}

struct [[cell::message]] range {
	uint32_t first, last;
};

/* Order N costs 1000 + N. Every tenth one is sold out after it was paid. */
[[cell::handler, db::atomic]]
static int order_many(struct cell_call *call, const struct range *in)
{
	int err = 0;

	for (uint32_t n = in->first; !err && n <= in->last; n++)
		err = order(call, &(struct sale){
			.reference = cell_arena_printf(cell_arena(call), "order-%u", n),
			.amount = 1000 + n,
			.wait = n % 2 ? "1h" : "",
			.fails = n % 10 == 0,
		});
	return err;
}

static int note(struct cell_call *call, const struct payment_event *event)
{
	struct heard row = { .text = cell_arena_printf(cell_arena(call), "%s:%s:%lld", event->type,
						       event->reference, (long long)event->amount) };

	return heard_insert(call, &row);
}

[[payment::on("succeeded"), db::atomic]]
static int paid(struct cell_call *call, const struct payment_event *event)
{
	return note(call, event);
}

[[payment::on("refunded")]]
static int paid_back(struct cell_call *call, const struct payment_event *event)
{
	return note(call, event);
}
