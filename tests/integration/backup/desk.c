/* A program with local tables and a local topic. Each piece of work adds a row to `effect`. */
#include <cell/cell.h>
#include <cell/permanent.h>

[[cell::service("desk")]];

struct [[cell::message]] item { const char *name; };
struct [[cell::message, stream::topic("slips")]] slip { const char *name; };

struct [[db::table]] effect { [[db::key, db::serial]] int64_t id; const char *name; };
/* While it has the row 1, work waits. That with the name "bad" fails. */
struct [[db::table]] gate { [[db::key]] int64_t id; };

static int work(struct cell_call *call, const char *name)
{
	struct gate gate;
	int err = 0;

	while (!err && gate_get(call, 1, &gate) == 0) {
		if (*name == 'b')
			return cell_permanent(call, cell_refuse(call, CELL_FAILED_PRECONDITION, "the desk is shut"));
		err = cell_sleep_ms(call, 200);
	}
	return err ?: effect_insert(call, &(struct effect){ .name = name });
}

[[jobs::task(parallel = 1)]]
static int send(struct cell_call *call, const struct item *in)
{
	return work(call, in->name);
}

[[jobs::workflow]]
static int fulfil(struct cell_call *call, const struct item *)
{
	return jobs_await(call, "paid", "3d", NULL);
}

[[stream::subscribe("slips", group = "filing", parallel = 1)]]
static int file(struct cell_call *call, const struct slip *in)
{
	return work(call, in->name);
}

/* The message goes through the outbox. */
[[cell::handler, db::atomic]]
static int post(struct cell_call *call, const struct item *in)
{
	return gate_put(call, &(struct gate){ 2 }) ?: slip_publish(call, &(struct slip){ in->name });
}
