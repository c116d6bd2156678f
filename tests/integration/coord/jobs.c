/* A cell with each coord:: attribute. Its state lasts, so handlers run in transactions. */
#include <cell/cell.h>

struct [[cell::message]] job { const char *id; bool fails; };
struct [[cell::message]] result { uint64_t runs; uint64_t token; };
struct [[cell::service("jobs"), db::persist]] jobs { uint64_t runs; };

struct [[db::table]] note {
	[[db::key, db::serial]] int64_t id;
	[[db::check(size > 0)]] int64_t size;
};

static int count(struct cell_call *call, struct jobs *jobs, struct result *out)
{
	*out = (struct result){ ++jobs->runs, cell_lock_fence(cell_call_lock(call))->token };
	return 0;
}

[[cell::handler, coord::mutex("job-{id}")]]
static int process(struct cell_call *call, struct jobs *jobs, const struct job *in, struct result *out)
{
	(void)in;
	return count(call, jobs, out);
}

[[cell::handler, coord::mutex("job-{id}", wait = false)]]
static int attempt(struct cell_call *call, struct jobs *jobs, const struct job *in, struct result *out)
{
	(void)in;
	return count(call, jobs, out);
}

[[cell::handler, coord::leader_only]]
static int lead(struct cell_call *call, struct jobs *jobs, struct result *out)
{
	return count(call, jobs, out);
}

/* With FAILS the function succeeds, and the commit after it does not. */
[[cell::handler, coord::once("welcome-{id}")]]
static int welcome(struct cell_call *call, struct jobs *jobs, const struct job *in, struct result *out)
{
	int err = note_insert(call, &(struct note){ .size = !in->fails });

	return err ? err : count(call, jobs, out);
}

[[cell::handler, coord::rate_limit(2, per = "1h", name = "user-{id}")]]
static int search(struct cell_call *call, const struct job *in)
{
	(void)call;
	(void)in;
	return 0;
}

[[cell::handler, coord::rate_limit(1, per = "300ms")]]
static int tick(struct cell_call *call)
{
	(void)call;
	return 0;
}

[[cell::start, coord::once]]
static int migrate(struct cell_call *call, struct jobs *jobs)
{
	(void)jobs;
	return note_insert(call, &(struct note){ .size = 1 });
}
