/* Jobs with a unique key, with and without same_request. */
#include <cell/cell.h>
#include <cell/jobs.h>

[[cell::service("desk")]];

struct [[db::table, security::subject(id)]] customer {
	[[db::key]] const char *id;
};

struct [[cell::message, security::subject(customer, of = "customer")]] order {
	const char *customer, *id;
	int32_t pieces;
	[[security::pii]] const char *address;
};

[[jobs::workflow(unique = "{id}")]]
static int lenient(struct cell_call *, const struct order *)
{
	return 0;
}

[[jobs::workflow(unique = "{id}", same_request = true)]]
static int strict(struct cell_call *, const struct order *)
{
	return 0;
}

[[jobs::task(unique = "{id}", same_request = true)]]
static int remind(struct cell_call *, const struct order *)
{
	return 0;
}

[[cell::handler, http::post("/lenient", public = true)]]
static int order_leniently(struct cell_call *call, const struct order *in)
{
	return lenient_start(call, in, NULL);
}

[[cell::handler, http::post("/strict", public = true)]]
static int order_strictly(struct cell_call *call, const struct order *in)
{
	const char *run;

	return strict_start(call, in, &run) ?: strict_wait(call, run);
}

[[cell::handler, http::post("/remind", public = true), db::atomic]]
static int order_reminder(struct cell_call *call, const struct order *in)
{
	return remind_later(call, in, "1h");
}
