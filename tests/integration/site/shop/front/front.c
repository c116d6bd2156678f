/*
 * The front of a shop. With billing.c it has one of each kind of state, and leaves each on its
 * defaults. VERSION is 1 or 2.
 */
#include <cell/cell.h>
#include <cell/events.h>
#include <cell/issue.h>
#include <cell/jobs.h>
#include <cell/search.h>
#include <inttypes.h>
#include <stdio.h>

[[cell::service("front")]];
[[secret::value(motto = "motto")]];

#ifdef RELEASED /* by a release that has no settings */
#define page_size(call) (VERSION * 100)
#else
[[cell::config(page_size = 20)]];
#endif

/* ---- Receipts: a file and a mail, in the transaction of every tenth order ---- */

struct [[cell::message]] number { uint64_t id; };
struct [[cell::message]] words { const char *text; };

#ifdef RELEASED
#define receipt_make(call, id) 0
#else
[[blob::bucket("receipts", max = "1K")]];
struct [[cell::message, mail::template("thanks.txt")]] thanks { uint64_t id; };

static int receipt_make(struct cell_call *call, uint64_t id)
{
	char name[24], to[40];
	int len = snprintf(name, sizeof name, "%" PRIu64, id);
	int err;

	if (id % 10)
		return 0;
	err = receipts_put(call, name, name, (size_t)len, "text/plain");
	if (err)
		return err;
	snprintf(to, sizeof to, "%s@example.org", name);
	err = thanks_send(call, to, &(struct thanks){ .id = id });
	if (err)
		return err;
	if (id % 40 == 0)
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "this order is rolled back");
	return 0;
}

[[cell::handler, http::get("/receipts/{text}", public = true)]]
static int receipt_address(struct cell_call *call, const struct words *in, struct words *out)
{
	return receipts_url(call, in->text, NULL, &out->text);
}
#endif

/* ---- Orders: raft and sharded tables, a topic, events and a task in one transaction ---- */

#define CUSTOMERS 8

struct [[db::table(replicate = "raft")]] purchase {
	[[db::key]] uint64_t id;
	uint64_t customer;
	int64_t cents;
};

struct [[db::table(replicate = "sharded", key = id)]] customer {
	[[db::key]] uint64_t id;
	int64_t cents;
};

struct [[cell::message, stream::topic("orders", key = customer)]] placed { uint64_t id, customer; };

struct [[events::aggregate(snapshot = 20)]] account { int64_t cents; };
struct [[cell::message]] charged { int64_t cents; };

[[events::apply]]
static void on_charge(struct account *account, const struct charged *event)
{
	account->cents += event->cents;
}

struct [[db::table(replicate = "raft")]] balance {
	[[db::key]] const char *id;
	int64_t cents;
};

[[events::projection("account", table = balance)]]
static int keep_balance(struct cell_call *call, const struct events_event *in)
{
	struct balance balance = { .id = in->id };
	struct charged event;
	int err = account_decode_charged(call, in, &event);

	if (err)
		return err;
	err = balance_get(call, in->id, &balance);
	if (err && err != CELL_NOT_FOUND)
		return err;
	balance.cents += event.cents;
	return balance_put(call, &balance);
}

struct [[db::table(replicate = "raft")]] confirmation {
	[[db::key]] uint64_t id;
	int32_t times;
};

[[jobs::task, db::atomic]]
static int confirm(struct cell_call *call, const struct number *in)
{
	struct confirmation confirmation = { .id = in->id };
	int err = confirmation_get(call, in->id, &confirmation);

	if (err && err != CELL_NOT_FOUND)
		return err;
	confirmation.times++;
	return confirmation_put(call, &confirmation);
}

static int charge(struct cell_call *call, const struct purchase *purchase)
{
	struct customer customer = { .id = purchase->customer };
	int err = customer_get(call, customer.id, &customer);

	if (err && err != CELL_NOT_FOUND)
		return err;
	customer.cents += purchase->cents;
	err = customer_put(call, &customer);
	if (err)
		return err;
	return account_emit_charged(call, customer.id, &(struct charged){ .cents = purchase->cents });
}

[[cell::handler, http::post("/orders/{id}", public = true), db::atomic]]
static int order(struct cell_call *call, const struct number *in)
{
	struct purchase purchase = { .id = in->id,
					   .customer = in->id % CUSTOMERS + 1,
					   .cents = (int64_t)in->id };
	int err = purchase_insert(call, &purchase);

	if (err)
		return err;
	err = charge(call, &purchase);
	if (err)
		return err;
	err = confirm_later(call, in, NULL);
	if (err)
		return err;
	err = receipt_make(call, in->id);
	if (err)
		return err;
	return placed_publish(call, &(struct placed){ .id = in->id, .customer = purchase.customer });
}

/* What the events say, as against the projection. */
[[cell::handler, http::get("/accounts/{id}", public = true)]]
static int replay(struct cell_call *call, const struct number *in, struct charged *out)
{
	struct account account;
	int err = account_load(call, in->id, &account);

	if (err)
		return err;
	out->cents = account.cents;
	return 0;
}

/* ---- Products: a search index and a cache ---- */

struct [[cell::message, db::table(replicate = "raft"), search::index(language = "english")]] product {
	[[db::key]] uint64_t id;
	[[search::text]] const char *name;
};

[[cell::handler, http::put("/products/{id}", public = true)]]
static int stock(struct cell_call *call, const struct product *in)
{
	return product_put(call, in);
}

[[cell::handler, http::get("/products/{id}", public = true), cache::memoize(ttl = "1h", until = "product:{id}")]]
static int show(struct cell_call *call, const struct number *in, struct product *out)
{
	return product_get(call, in->id, out);
}

[[cell::handler, http::get("/search", public = true)]]
static int find(struct cell_call *call, const struct words *in, struct number *out)
{
	struct product_hit_cursor cursor = product_search(call, in->text, NULL);
	const struct product_hit *hit = product_hit_next(&cursor);

	if (hit)
		out->id = hit->row->id;
	return product_hit_end(&cursor);
}

/* ---- Pages: a gossip table ---- */

struct [[cell::message, db::table(replicate = "gossip")]] page {
	[[db::key]] uint64_t id;
	const char *title;
};

[[cell::handler, http::put("/pages/{id}", public = true)]]
static int write_page(struct cell_call *call, const struct page *in)
{
	return page_put(call, in);
}

[[cell::handler, http::get("/pages/{id}", public = true)]]
static int read_page(struct cell_call *call, const struct number *in, struct page *out)
{
	return page_get(call, in->id, out);
}

/* ---- Users, a secret, a setting and the version ---- */

[[cell::handler, http::post("/users", public = true)]]
static int sign_up(struct cell_call *call, const struct words *in, struct words *out)
{
	return cell_issue_token(call, in->text, NULL, 86400, &out->text);
}

struct [[cell::message]] facts {
	const char *user, *motto;
	int32_t version, page_size;
};

[[cell::handler, auth::protected, http::get("/about")]]
static int about(struct cell_call *call, struct facts *out)
{
	out->user = cell_issue_subject(call, "front");
	out->version = VERSION;
	out->page_size = (int32_t)page_size(call);
	return motto(call, &out->motto);
}

#ifdef PLACE
[[cell::handler, place::near(data = "customer:{id}"), place::budget("5s"),
  http::get("/customers/{id}", public = true)]]
static int customer_show(struct cell_call *call, const struct number *in, struct charged *out)
{
	struct customer customer;
	int err = customer_get(call, in->id, &customer);

	if (!err)
		out->cents = customer.cents;
	return err;
}
#endif
