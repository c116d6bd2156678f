/* Many workflows: five steps that check themselves, five that do nothing, and sleepers. */
#include <cell/cell.h>
#include <cell/jobs.h>
#include <string.h>

#define BATCH   100 /* starts in one transaction */
#define STEP_MS 20

[[cell::service("load")]];

struct [[db::table]] progress {
	[[db::key]] uint64_t id;
	uint64_t begun;   /* the last step that has begun */
	uint64_t commits; /* the atomic steps, as digits */
	uint64_t entries; /* into the workflow */
	uint64_t repeats; /* of a step, after a later one had begun */
};

struct [[cell::message]] item { uint64_t id, step; };
struct [[cell::message]] batch { const char *kind; uint64_t from, n; const char *sleep; };
struct [[cell::message]] nap { const char *sleep; };
struct [[cell::message]] totals { uint64_t right, replays, repeats; };

static int progress_of(struct cell_call *call, uint64_t id, struct progress *row)
{
	int err = progress_get(call, id, row);

	if (err == CELL_NOT_FOUND)
		*row = (struct progress){ .id = id };
	return err == CELL_NOT_FOUND ? 0 : err;
}

/* Step 0 is the workflow itself. */
[[db::atomic]] static int begin(struct cell_call *call, uint64_t id, uint64_t step)
{
	struct progress row;
	int err = progress_of(call, id, &row);

	if (err)
		return err;
	row.entries += !step;
	row.repeats += step && step < row.begun;
	row.begun = step > row.begun ? step : row.begun;
	return progress_put(call, &row);
}

[[jobs::step]] static int plain(struct cell_call *call, const struct item *in, struct item *out)
{
	*out = (struct item){ in->id, in->step + 1 };
	return begin(call, in->id, in->step) ?: cell_sleep_ms(call, STEP_MS);
}

[[jobs::step, db::atomic]]
static int atomic(struct cell_call *call, const struct item *in, struct item *out)
{
	struct progress row;
	int err = begin(call, in->id, in->step) ?: progress_of(call, in->id, &row);

	if (err)
		return err;
	row.commits = 10 * row.commits + in->step;
	*out = (struct item){ in->id, in->step + 1 };
	return progress_put(call, &row) ?: cell_sleep_ms(call, STEP_MS);
}

[[jobs::workflow(unique = "{id}", retries = 1000, backoff = "2ms")]]
static int checked(struct cell_call *call, const struct item *in)
{
	struct item at = { in->id, 1 };
	int err = begin(call, in->id, 0);

	while (!err && at.step <= 5)
		err = (at.step % 2 ? atomic : plain)(call, &(struct item){ at.id, at.step }, &at);
	return err;
}

[[jobs::step]] static int nothing(struct cell_call *call, const struct item *in, struct item *out)
{
	(void)call;
	*out = *in;
	return 0;
}

[[jobs::workflow(unique = "{id}")]] static int idle(struct cell_call *call, const struct item *in)
{
	struct item out;
	int err = 0;

	for (int i = 0; !err && i < 5; i++)
		err = nothing(call, in, &out);
	return err;
}

[[jobs::workflow(parallel = 256)]] static int sleeper(struct cell_call *call, const struct nap *in)
{
	return jobs_sleep(call, "nap", in->sleep);
}

[[db::atomic]] static int start_some(struct cell_call *call, const struct batch *in, uint64_t from)
{
	int err = 0;

	for (struct item it = { from, 0 }; !err && it.id < in->from + in->n && it.id < from + BATCH; it.id++)
		err = strcmp(in->kind, "checked") == 0 ? checked_start(call, &it, NULL)
		      : strcmp(in->kind, "idle") == 0  ? idle_start(call, &it, NULL)
						       : sleeper_start(call, &(struct nap){ in->sleep }, NULL);
	return err;
}

[[cell::handler]] static int feed(struct cell_call *call, const struct batch *in)
{
	const struct cell_arena_mark mark = cell_mark(call);
	int err = 0;

	for (uint64_t from = in->from; !err && from < in->from + in->n; from += BATCH) {
		cell_rewind(call, mark);
		err = start_some(call, in, from);
	}
	return err;
}

/* Start workflows that do nothing, and wait for each. */
[[cell::handler]] static int race(struct cell_call *call, const struct batch *in)
{
	int err = feed(call, in);

	for (uint64_t id = in->from; !err && id < in->from + in->n; id++)
		err = idle_wait(call, cell_arena_printf(cell_arena(call), "%" PRIu64, id));
	return err;
}

[[cell::handler]] static int sum(struct cell_call *call, struct totals *out)
{
	struct progress_cursor all = progress_each(call);

	for (const struct progress *row; (row = progress_next(&all));) {
		out->right += row->begun == 5 && row->commits == 135;
		out->replays += row->entries - 1;
		out->repeats += row->repeats;
	}
	return progress_end(&all);
}
