/*
 * A program that declares one thing of each kind. SECOND is its next version. With STATELESS
 * it has no tables, so it runs on any node.
 */
#include <cell/cell.h>
#include <cell/jobs.h>
#include <cell/search.h>

[[cell::service("shop")]];

struct [[cell::message]] count {
	uint32_t ticks, billed;
};

static struct count count;

#ifndef SECOND
#define LANGUAGE "english"

struct [[cell::message, stream::topic("orders", retention = "7d", readers = ["shop", "audit"])]] order {
	uint64_t id;
};

[[jobs::cron("0 3 1 7 *")]] static int tick(struct cell_call *)
{
	count.ticks++;
	return 0;
}

[[cell::handler, http::get("/first", public = true)]] static int seen(struct cell_call *, struct count *out)
{
	*out = count;
	return 0;
}
#else
#define LANGUAGE "german"

struct [[cell::message, stream::topic("orders", retention = "1s", readers = ["shop"])]] order {
	uint64_t id;
};

[[jobs::every("1s")]] static int tick(struct cell_call *)
{
	count.ticks++;
	return 0;
}

[[cell::handler, http::get("/second", public = true)]] static int seen(struct cell_call *, struct count *out)
{
	*out = count;
	return 0;
}
#endif

#if defined(SECOND) && !defined(STATELESS)
[[jobs::step]] static int audit(struct cell_call *)
{
	return 0;
}
#endif

#ifndef STATELESS
struct [[db::table, search::index(language = LANGUAGE)]] product {
	[[db::key]] uint64_t id;
	[[search::text]] const char *name;
};
#endif

[[stream::subscribe("orders", group = "billing")]] static int bill(struct cell_call *, const struct order *)
{
	count.billed++;
	return 0;
}

[[cell::handler]] static int place(struct cell_call *call, const struct order *in)
{
	return order_publish(call, in);
}

#ifndef STATELESS
#ifndef REQUEST
#define REQUEST order
#endif

struct [[cell::message]] ticket {
	uint64_t id, seat;
};

[[jobs::workflow]] static int fulfil(struct cell_call *call, const struct REQUEST *)
{
#ifdef SECOND
	int err = audit(call);

	if (err)
		return err;
#endif
	return jobs_await(call, "paid", "3d", NULL);
}
#endif
