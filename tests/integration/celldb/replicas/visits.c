/* A job, a step, a subscriber and a projection that write gossip tables. */
#include <cell/events.h>
#include <cell/jobs.h>

[[cell::service("visits")]];

struct [[db::table(replicate = "gossip")]] page
{
	[[db::key]] uint64_t id;
};

struct [[db::table(replicate = "gossip")]] latest
{
	[[db::key]] const char *id;
};

struct [[cell::message, stream::topic("visits")]] visit
{
	uint64_t id;
};

struct [[events::aggregate]] site {
	uint64_t last;
};

[[events::apply]] static void on_visit(struct site *site, const struct visit *visit)
{
	site->last = visit->id;
}

[[cell::handler, db::atomic]] static int emit(struct cell_call *call, const struct visit *in)
{
	return site_emit_visit(call, 1, in);
}

[[events::projection("site", table = latest)]] static int project(
	struct cell_call *call, const struct events_event *in)
{
	return latest_put(call, &(struct latest){ in->id });
}

static int note(struct cell_call *call, const struct visit *in)
{
	return page_put(call, &(struct page){ in->id });
}

[[jobs::task, db::atomic]] static int job(struct cell_call *call, const struct visit *in)
{
	return page_insert(call, &(struct page){ in->id });
}

[[jobs::step, db::atomic]] static int step(struct cell_call *call, const struct visit *in)
{
	return note(call, in);
}

[[jobs::workflow]] static int flow(struct cell_call *call, const struct visit *in)
{
	return step(call, in);
}

[[stream::subscribe("visits", group = "pages"), db::atomic]] static int hear(
	struct cell_call *call, const struct visit *in)
{
	return note(call, in);
}

[[db::atomic, jobs::task]] static int reader(struct cell_call *call, const struct visit *in)
{
#if 0
	note(call, in);
#endif
	return page_get(call, in->id, &(struct page){ 0 });
}

/* The build does not see these writes. */
static int (*const pointer)(struct cell_call *call, const struct visit *in) = note;

[[db::atomic, jobs::task(retries = 0)]] static int hidden(struct cell_call *call,
							  const struct visit *in)
{
	return pointer(call, in);
}

[[db::atomic, stream::subscribe("visits", group = "unseen", retries = 0)]] static int unseen(
	struct cell_call *call, const struct visit *in)
{
	return pointer(call, in);
}
