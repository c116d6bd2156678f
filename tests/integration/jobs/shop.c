/* Jobs for the stories. Each notes what it does, and fails as its request or a switch says. */
#include <cell/cell.h>
#include <cell/jobs.h>
#include <cell/offload.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

[[cell::service("shop")]];

/* How often something has happened. */
struct [[db::table]] tally {
	[[db::key]] const char *what;
	int64_t n;
};

/* The same in order, for one id. */
struct [[db::table]] diary {
	[[db::key]] uint64_t id;
	const char *text;
};

struct [[cell::message]] order {
	uint64_t id;
	const char *mode;
	const char *delay;
};
struct [[cell::message]] receipt { uint64_t number; };
struct [[cell::message]] ticket { const char *id; };

static bool is(const struct order *in, const char *mode)
{
	return strcmp(in->mode, mode) == 0;
}

static int64_t tally_of(struct cell_call *call, const char *what)
{
	struct tally tally = { 0 };

	(void)tally_get(call, what, &tally);
	return tally.n;
}

[[db::atomic]] static int count(struct cell_call *call, const char *what)
{
	return tally_put(call, &(struct tally){ what, tally_of(call, what) + 1 });
}

[[db::atomic]] static int note(struct cell_call *call, uint64_t id, const char *word)
{
	struct diary diary = { id, "" };

	(void)diary_get(call, id, &diary);
	diary.text = cell_arena_printf(cell_arena(call), "%s%s%s", diary.text,
				       *diary.text ? " " : "", word);
	return diary_put(call, &diary);
}

/* Until the story has put the row WHAT. */
static int gate(struct cell_call *call, const char *what)
{
	int err = 0;

	while (!err && !tally_of(call, what))
		err = cell_sleep_ms(call, 20);
	return err;
}

/* ---- tasks ---- */

[[jobs::task(retries = 2, backoff = "10ms", parallel = 2, unique = "mail-{id}")]]
static int mail(struct cell_call *call, const struct order *in)
{
	int err = note(call, in->id, "mail");

	if (is(in, "crash"))
		_exit(1);
	if (is(in, "hold"))
		err = gate(call, "open");
	if (is(in, "fail") && !tally_of(call, "mended"))
		return cell_refuse(call, CELL_NOT_FOUND, "no such \xff mailbox");
	return err;
}

[[jobs::task(keep = "1s", timeout = "300ms", retries = 0)]]
static int brief(struct cell_call *call, const struct order *in)
{
	return is(in, "hold") ? gate(call, "never") : 0;
}

[[cell::handler, db::atomic]]
static int post(struct cell_call *call, const struct order *in)
{
	int err = note(call, in->id, "post");

	if (!err)
		err = mail_later(call, in, *in->delay ? in->delay : NULL);
	return !err && is(in, "rollback") ? cell_refuse(call, CELL_OUT_OF_RANGE, "no") : err;
}

[[jobs::cron("0 3 * * 1", zone = "Europe/Oslo")]] static int report(struct cell_call *call)
{
	if (tally_of(call, "broken") && !tally_of(call, "mended"))
		return cell_refuse(call, CELL_INTERNAL, "no printer");
	return count(call, "report");
}

#ifdef LONG
static int block(void *ms)
{
	for (int i = 0; i < *(int *)ms / 10 && !cell_offload_is_cancelled(); i++)
		(void)usleep(10000);
	return 0;
}

/* Until the row "open" is there. In the mode "short" it ends by itself. */
[[jobs::step]] static int grind(struct cell_call *call, const struct order *in)
{
	const bool is_open = tally_of(call, "open");
	int ms = is(in, "short") ? 500 : 3600000;
	int err = note(call, in->id, "grind");

	if (err || is_open)
		return err;
	if (is(in, "crash") && gate(call, "crash") == 0)
		_exit(1);
	return is(in, "block") ? block(&ms) : cell_offload(call, block, &ms);
}

[[jobs::task(retries = 0)]] static int mill(struct cell_call *call, const struct order *in)
{
	return grind(call, in);
}

[[jobs::workflow(retries = 0)]]
static int bake(struct cell_call *call, const struct order *in)
{
	return grind(call, in);
}
#endif

#ifdef TICK
/* It notes its due time, and whether another run was under way. */
[[jobs::every("1s")]] static int tick(struct cell_call *call)
{
	int err = count(call, jobs_id(call));

	return err ?: tally_of(call, "hold") ? gate(call, "open") : 0;
}
#endif

#ifdef NIGHTLY
static int fail_until_mended(struct cell_call *call)
{
	if (!tally_of(call, "mended"))
		return cell_refuse(call, CELL_INTERNAL, "out of paper");
	return tally_of(call, "hold") ? gate(call, "open") : 0;
}

[[jobs::every("8760h")]] static int nightly(struct cell_call *call)
{
	return fail_until_mended(call);
}

[[jobs::every("8760h", missed = "all")]] static int tock(struct cell_call *call)
{
	return fail_until_mended(call);
}
#endif

/* ---- a workflow ---- */

static int refund(struct cell_call *call, const struct order *in, const struct receipt *receipt)
{
	if (is(in, "bad-undo") && !tally_of(call, "mended"))
		return cell_refuse(call, CELL_PERMISSION_DENIED, "the bank says no");
	return note(call, in->id, receipt->number == 100 + in->id ? "refund" : "wrong-refund");
}

static int release(struct cell_call *call, const struct order *in)
{
	return note(call, in->id, "release");
}

[[jobs::step(undo = refund), db::atomic]]
static int charge(struct cell_call *call, const struct order *in, struct receipt *out)
{
	out->number = 100 + in->id;
	return note(call, in->id, "charge");
}

#ifndef WITHOUT_RESERVE
[[jobs::step(undo = release)]]
#endif
static int reserve(struct cell_call *call, const struct order *in)
{
	(void)release;
	return note(call, in->id, "reserve");
}

#ifdef WITH_WRAP
[[jobs::step]] static int wrap(struct cell_call *call, const struct order *in)
{
	return note(call, in->id, "wrap");
}
#endif

[[jobs::step]] static int ship(struct cell_call *call, const struct order *in)
{
	int err = count(call, jobs_key(call)) ?: note(call, in->id, "ship");

	if (is(in, "crash") && tally_of(call, jobs_key(call)) == 1)
		_exit(1);
	if (is(in, "poison") && !tally_of(call, "mended"))
		_exit(1);
	if (is(in, "flaky") || is(in, "away"))
		if (is(in, "away") || tally_of(call, jobs_key(call)) < 3)
			return cell_refuse(call, CELL_UNAVAILABLE, "the carrier is away");
	if (is(in, "refused") || is(in, "bad-undo"))
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "no such street");
	return err;
}

[[jobs::workflow(retries = 2, backoff = "10ms", unique = "{id}")]]
static int fulfil(struct cell_call *call, const struct order *in, struct receipt *out)
{
	struct order now = *in;
	const char *text;
	int err;

	if (is(in, "drift") && tally_of(call, "drift") > tally_of(call, "mended"))
		now.delay = "another";
	err = charge(call, &now, out);
#ifdef WITH_WRAP
	err = err ?: wrap(call, in);
#endif
	err = err ?: reserve(call, in);
	if (!err && *in->delay && !is(in, "timeout"))
		err = jobs_sleep(call, "cool-off", in->delay);
	for (int i = 0; !err && i < is(in, "twice") + 1; i++)
		if (is(in, "await") || is(in, "twice") || is(in, "drift") || is(in, "timeout"))
			err = jobs_await(call, "approve", is(in, "timeout") ? in->delay : NULL, &text)
				      ?: count(call, *text ? text : "empty");
	return err ?: ship(call, in);
}

[[cell::handler]]
static int buy(struct cell_call *call, const struct order *in, struct receipt *out)
{
	const char *id;

	return fulfil_start(call, in, &id) ?: fulfil_wait(call, id, out);
}

[[cell::handler]] static int approve(struct cell_call *call, const struct ticket *in)
{
	return fulfil_signal(call, in->id, "approve", "by-program");
}

[[cell::handler]] static int drop(struct cell_call *call, const struct ticket *in)
{
	return fulfil_cancel(call, in->id);
}
