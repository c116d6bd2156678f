/* Gets errors from run-time libraries, and passes them on to the web. */
#include <cell/cell.h>
#include <cell/coord.h>
#include <cell/jobs.h>
#include <string.h>

[[cell::service("origins")]];

struct [[cell::message, db::table]] note
{
	[[db::key]] int32_t id;
};

struct [[cell::message]] way {
	const char *name;
	bool in_step;
};

static int fail(struct cell_call *call, const struct way *in)
{
	struct cell_lock *lock;
	struct note note;

	if (strcmp(in->name, "refuse") == 0)
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "out of stock");
	if (strcmp(in->name, "lock") == 0)
		return cell_lock_take(call, "door", &(struct cell_lock_options){ 0 }, &lock);
	return note_get(call, 4711, &note);
}

[[jobs::step]] static int step(struct cell_call *call, const struct way *in)
{
	return fail(call, in);
}

/* The sleep makes it replay the step. */
[[jobs::workflow]] static int flow(struct cell_call *call, const struct way *in)
{
	int err;

	if (!in->in_step)
		return fail(call, in);
	err = step(call, in);
	return jobs_sleep(call, "pause", "1ms") ?: err;
}

[[cell::handler, http::get("/wait/{name}", public = true)]] static int start_and_wait(
	struct cell_call *call, const struct way *in)
{
	const char *id;

	return flow_start(call, in, &id) ?: flow_wait(call, id);
}

[[cell::handler, db::atomic, http::get("/misuse", public = true)]] static int misuse(
	struct cell_call *call)
{
	return flow_wait(call, "any");
}

[[cell::handler, http::get("/hoard", public = true)]] static int hoard(struct cell_call *call)
{
	struct cell_lock *lock;
	int err = 0;

	for (unsigned i = 0; !err; i++)
		err = cell_lock_take(call, cell_arena_printf(cell_arena(call), "%u", i),
				     &(struct cell_lock_options){ 0 }, &lock);
	return err;
}

[[cell::handler, coord::rate_limit(1, per = "1h"),
  http::get("/limited", public = true)]] static int
limited(struct cell_call *)
{
	return 0;
}
