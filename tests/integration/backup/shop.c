/* A shop with each kind of replicated state, for the backup of a mesh. */
#include <cell/cell.h>
#include <cell/events.h>
#include <cell/issue.h>

[[cell::service("shop")]];
[[secret::value(shop_key = "shop-key")]];

struct [[cell::message]] ordered { int64_t id; };
struct [[cell::message]] text { const char *text; };

struct [[cell::message, stream::topic("orders", replicate = "raft")]] placed { int64_t id; };

struct [[db::table(replicate = "raft")]] purchase { [[db::key]] int64_t id; };
struct [[db::table(replicate = "sharded", key = id)]] parcel { [[db::key]] int64_t id; };
/* A message that comes twice makes two rows in these. */
struct [[db::table(replicate = "raft")]] bill { [[db::key, db::serial]] int64_t id; int64_t purchase; };
struct [[db::table(replicate = "raft")]] mail { [[db::key, db::serial]] int64_t id; int64_t purchase; };
struct [[db::table(replicate = "raft")]] total { [[db::key]] const char *id; int64_t n; };

struct [[events::aggregate]] till { int64_t n; };
struct [[cell::message]] sold { int64_t id; };

[[events::apply]]
static void on_sold(struct till *till, const struct sold *)
{
	till->n++;
}

[[cell::handler, db::atomic, http::post("/orders", public = true)]]
static int order(struct cell_call *call, const struct ordered *in)
{
	struct till till;
	int err = purchase_insert(call, &(struct purchase){ in->id });

	err = err ?: parcel_insert(call, &(struct parcel){ in->id });
	err = err ?: till_load(call, (uint64_t)in->id, &till);
	err = err ?: till_emit_sold(call, (uint64_t)in->id, &(struct sold){ in->id });
	return err ?: placed_publish(call, &(struct placed){ in->id });
}

[[stream::subscribe("orders", group = "billing"), db::atomic]]
static int charge(struct cell_call *call, const struct placed *in)
{
	return bill_insert(call, &(struct bill){ .purchase = in->id });
}

/*
 * No inbox guards this one: only an exact position keeps a message from coming twice. It is slow
 * for the orders around the backup, so that one of them has its mail and is not done.
 */
[[stream::subscribe("orders", group = "mailing", parallel = 1)]]
static int greet(struct cell_call *call, const struct placed *in)
{
	const bool is_slow = in->id > 100000 && in->id % 100000 >= 8 && in->id % 100000 <= 20;
	int err = mail_insert(call, &(struct mail){ .purchase = in->id });

	return err || !is_slow ? err : cell_sleep_ms(call, 250);
}

[[events::projection("till", table = total)]]
static int add_up(struct cell_call *call, const struct events_event *in)
{
	struct total total = { .id = in->id };
	int err = total_get(call, in->id, &total);

	if (err && err != CELL_NOT_FOUND)
		return err;
	total.n++;
	return total_put(call, &total);
}

[[cell::handler, http::get("/key", public = true)]]
static int key(struct cell_call *call, struct text *out)
{
	return shop_key(call, &out->text);
}

[[cell::handler, http::post("/tokens", public = true)]]
static int token(struct cell_call *call, const struct text *in, struct text *out)
{
	return cell_issue_token(call, in->text, NULL, 3600, &out->text);
}

[[cell::handler, auth::protected, http::get("/me")]]
static int me(struct cell_call *call, struct text *out)
{
	out->text = cell_issue_subject(call, "shop");
	return 0;
}
