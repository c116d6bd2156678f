/* Audited handlers of each kind. */
#include <cell/cell.h>
#include <unistd.h>

[[cell::service("vault"), auth::role("admin")]];

struct [[cell::message, db::table]] box {
	[[db::key]] uint64_t id;
};

struct [[cell::message]] item { const char *sku; };

struct [[cell::message]] order {
	uint64_t id;
	const char *note;
	[[cell::secret]] const char *pin;
	size_t n_items;
	const struct item *items;
	bool fails;
};

static int box_add(struct cell_call *call, const struct order *in)
{
	const int err = box_insert(call, &(struct box){ in->id });

	if (!err && in->fails)
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "not today");
	return err;
}

[[cell::handler, audit::log("rented", subject = "box:{id}"), db::atomic]]
static int rent(struct cell_call *call, const struct order *in) { return box_add(call, in); }

[[cell::handler, db::atomic]]
static int rent_quietly(struct cell_call *call, const struct order *in) { return box_add(call, in); }

/* Its first two attempts lose a race. */
[[db::atomic, audit::log("raced"), cell::handler]]
static int race(struct cell_call *call, const struct order *in)
{
	static int attempts;

	return ++attempts % 3 ? CELL_ABORTED : box_add(call, in);
}

[[audit::log("inner"), db::atomic]]
static int inner(struct cell_call *call, uint64_t id, bool fails)
{
	return box_add(call, &(struct order){ .id = id, .fails = fails });
}

/* One inner change succeeds, and one fails. */
[[cell::handler, db::idempotent]]
static int nest(struct cell_call *call, const struct order *in)
{
	(void)inner(call, in->id, false);
	(void)inner(call, in->id + 1, true);
	return in->fails ? CELL_OUT_OF_RANGE : 0;
}

[[cell::handler, audit::log("visited")]]
static int visit(struct cell_call *call, const struct order *in)
{
	if (!in->id)
		_exit(1);
	return box_add(call, in);
}

[[cell::handler, audit::log("glanced", retention = "1s"), db::atomic]]
static int glance(struct cell_call *call, const struct order *in) { return box_add(call, in); }

[[cell::handler(name = "force"), http::get("/force"), auth::require("admin"),
  audit::log("forced"), db::atomic]]
static int force_open(struct cell_call *call, const struct order *in) { return box_add(call, in); }

[[cell::handler]]
static int total(struct cell_call *call, struct box *out) { return box_count(call, &out->id); }
