/* Passes tagged unions through calls, checks, caches, topics, jobs and the audit. */
#include <cell/cell.h>
#include <cell/decimal.h>
#include <cell/jobs.h>
#include <cell/time.h>

[[cell::service("till")]];

struct [[db::table, security::subject(id)]] customer {
	[[db::key]] uint64_t id;
};

enum coin { COIN_PENNY, COIN_CROWN };

struct [[cell::message]] card {
	[[validate::length(1, 8)]] const char *bank;
	[[cell::secret]] const char *number;
};

/* How a customer pays. */
struct [[cell::message, cell::oneof]] pay {
	[[validate::one_of(PAY_CARD, PAY_IBAN, PAY_POINTS, PAY_PHONE, PAY_CODE, PAY_COIN,
			   PAY_DUE, PAY_SUM)]] enum {
		PAY_NONE,
		PAY_CARD,
		PAY_IBAN,
		PAY_POINTS,
		PAY_PHONE,
		PAY_CODE,
		PAY_COIN,
		PAY_DUE,
		PAY_SUM,
	} kind;
	union {
		struct card card;
		[[cell::secret]] const char *iban;
		[[validate::range(0, 100)]] int32_t points;
		[[security::pii]] const char *phone;
		char code[4];
		enum coin coin;
		cell_time due;
		cell_decimal sum;
	};
};

struct [[cell::message, stream::topic("orders"),
	 security::subject(id, of = "customer")]] order {
	uint64_t id;
	struct pay pay;
	size_t n_tips;
	const struct pay *tips;
};

struct [[cell::message, cell::oneof]] size {
	enum { SIZE_NONE, SIZE_GRAMS, SIZE_LITRES } kind;
	union {
		int32_t grams;
		int32_t litres;
	};
};

struct [[cell::message]] count {
	int32_t n;
};

[[cell::handler, http::post("/echo", public = true)]]
static int echo(struct cell_call *, const struct order *in, struct order *out)
{
	*out = *in;
	return 0;
}

[[cell::handler, validate::checked, audit::log("paid")]]
static int buy(struct cell_call *call, const struct order *in)
{
	return order_publish(call, in);
}

[[jobs::task]]
static int settle(struct cell_call *, const struct order *in, struct order *out)
{
	*out = *in;
	return 0;
}

[[cell::handler, cache::memoize(ttl = "1h")]]
static int number(struct cell_call *, const struct size *, struct count *out)
{
	static int32_t calls;

	out->n = ++calls;
	return 0;
}

[[cell::handler]]
static int tagged(struct cell_call *, const struct count *in, struct size *out)
{
	out->kind = in->n;
	return 0;
}
