/* A destination for due.bash. Its items come from its own task, or from its own outbox. */
#include <cell/cell.h>
#include <cell/jobs.h>
#include <cell/outbox.h>
#include <cell/permanent.h>
#include <string.h>

[[cell::service("worker")]];

#define IDS_MAX 100

struct [[cell::message]] item {
	uint64_t id;
	bool is_bad;
};

struct [[cell::message]] mode {
	const char *name;
};

/* Of one item in this process. */
struct [[cell::message]] sighting {
	uint32_t attempts;
	bool is_stalled;
};

struct [[db::table(replicate = "raft")]] effect {
	[[db::key]] uint64_t id;
	uint64_t n;
};

static struct sighting sightings[IDS_MAX];
static bool stalls, fails;

static int attempt(struct cell_call *call, const struct item *in)
{
	struct sighting *sighting = &sightings[in->id % IDS_MAX];
	struct effect effect = { .id = in->id };
	int err = 0;

	sighting->attempts++;
	if (in->is_bad)
		return cell_permanent(call, cell_refuse(call, CELL_INVALID_ARGUMENT, "it is bad"));
	if (fails)
		return cell_refuse(call, CELL_UNAVAILABLE, "not now");
	sighting->is_stalled = true;
	while (!err && stalls)
		err = cell_sleep_ms(call, 100);
	sighting->is_stalled = false;
	if (err)
		return err;
	err = effect_get(call, in->id, &effect);
	if (err && err != CELL_NOT_FOUND)
		return err;
	effect.n++;
	return effect_put(call, &effect);
}

#ifdef BY_TASK
[[jobs::task, db::atomic]] static int work(struct cell_call *call, const struct item *in)
{
	return attempt(call, in);
}
#else
[[cell::handler, db::idempotent]] static int work(struct cell_call *call, const struct item *in)
{
	return attempt(call, in);
}

[[cell::handler]] static int add(struct cell_call *call, const struct item *in)
{
	static struct cell_ref self = CELL_REF("worker");
	static const struct cell_method method = { .full_name = "cell.worker.v1.Worker/Work",
						   .in = &cell_item_type };

	return cell_invoke(cell_after_commit(call), &self, &method, in, NULL);
}
#endif

[[cell::handler]] static int set_mode(struct cell_call *, const struct mode *in)
{
	stalls = strcmp(in->name, "stalls") == 0;
	fails = strcmp(in->name, "fails") == 0 || strcmp(in->name, "down") == 0;
	return 0;
}

[[cell::handler]] static int look(struct cell_call *, const struct item *in, struct sighting *out)
{
	*out = sightings[in->id % IDS_MAX];
	return 0;
}
