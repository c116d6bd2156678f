/* A site with each kind of state and of key, for a recovery and for the rotation of keys. */
#include <cell/blob.h>
#include <cell/cell.h>
#include <cell/issue.h>
#include <cell/jobs.h>

[[cell::service("store")]];
[[secret::value(motto = "motto")]];
[[blob::bucket("notes", max = "1K")]];

struct [[cell::message]] number { int64_t id; };
struct [[cell::message]] text { const char *text; };

struct [[cell::message, stream::topic("orders", replicate = "raft")]] placed { int64_t id; };

struct [[db::table(replicate = "raft")]] purchase {
	[[db::key]] int64_t id;
	[[db::encrypted]] const char *card;
};
struct [[db::table(replicate = "sharded", key = id)]] parcel {
	[[db::key]] int64_t id;
	[[db::encrypted]] const char *street;
};
struct [[db::table(replicate = "raft")]] bill { [[db::key]] int64_t id; };
struct [[db::table(replicate = "raft")]] receipt { [[db::key]] int64_t id; };

[[jobs::task, db::atomic]]
static int confirm(struct cell_call *call, const struct number *in)
{
	return receipt_put(call, &(struct receipt){ in->id });
}

[[cell::handler, db::atomic, http::post("/orders", public = true)]]
static int order(struct cell_call *call, const struct number *in)
{
	int err = purchase_put(call, &(struct purchase){ .id = in->id, .card = "4242" });

	err = err ?: parcel_put(call, &(struct parcel){ .id = in->id, .street = "Main" });
	err = err ?: confirm_later(call, in, NULL);
	return err ?: placed_publish(call, &(struct placed){ in->id });
}

[[stream::subscribe("orders", group = "billing"), db::atomic]]
static int charge(struct cell_call *call, const struct placed *in)
{
	return bill_put(call, &(struct bill){ in->id });
}

[[cell::handler, http::get("/motto", public = true)]]
static int say(struct cell_call *call, struct text *out)
{
	return motto(call, &out->text);
}

[[cell::handler, http::post("/addresses", public = true)]]
static int address(struct cell_call *call, const struct text *in, struct text *out)
{
	return notes_url(call, in->text, NULL, &out->text);
}

[[cell::handler, http::post("/tokens", public = true)]]
static int token(struct cell_call *call, const struct text *in, struct text *out)
{
	return cell_issue_token(call, in->text, NULL, 3600, &out->text);
}

[[cell::handler, auth::protected, http::get("/me")]]
static int me(struct cell_call *, struct text *out)
{
	out->text = "known";
	return 0;
}
