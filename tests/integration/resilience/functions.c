/* resilience:: on functions. The cell flaky is linked in. */
#include "expect.h"

#include <cell/extend.h>
#include <cell/resilience.h>

[[cell::remote(flaky = "flaky")]];

struct [[db::table]] note { [[db::key]] uint64_t id; };

#define WISH(...) (&(struct flaky_wish){ __VA_ARGS__ })

static struct flaky_tally got;

static unsigned calls(struct cell_call *call)
{
	struct flaky_tally tally;

	EXPECT(flaky_reset(call, &tally) == 0);
	return tally.calls;
}

/* --- retry --- */

[[resilience::retry(3, pause = "1ms")]]
static int get(struct cell_call *call, const struct flaky_wish *in, struct flaky_tally *out)
{
	return flaky_get(call, in, out);
}

[[resilience::retry(3, pause = "1ms")]]
static int put(struct cell_call *call, const struct flaky_wish *in, const char *key)
{
	return flaky_put(key ? cell_with_key(call, key, strlen(key)) : call, in, &got);
}

[[resilience::retry(3, pause = "1ms")]]
static int put_then_get(struct cell_call *call, bool is_future)
{
	struct flaky_put_future future;

	if (is_future)
		future = flaky_put_start(call, WISH());
	return (is_future ? flaky_put_wait(&future, &got) : flaky_put(call, WISH(), &got))
		       ?: flaky_get(call, WISH(.fails = 9), &got);
}

[[resilience::retry(2, pause = "1ms")]]
static int add(struct cell_call *call, int step, int *ret_sum)
{
	*ret_sum += step;
	return flaky_get(call, WISH(.fails = 2), &got);
}

[[resilience::retry(3, pause = "1ms")]]
static int above(struct cell_call *call)
{
	return get(call, WISH(.fails = 99), &got) ? cell_refuse(call, CELL_UNAVAILABLE, "my own words") : 0;
}

static void retries(struct cell_call *call)
{
	int sum = 100;

	EXPECT(get(call, WISH(.fails = 3), &got) == 0 && calls(call) == 4 && !cell_error(call)->code);
	EXPECT(get(call, WISH(.fails = 4), &got) == CELL_UNAVAILABLE && SAYS("call 4 fails"));
	EXPECT(calls(call) == 4);
	EXPECT(get(call, WISH(.fails = 1, .status = CELL_NOT_FOUND), &got) == CELL_NOT_FOUND && calls(call) == 1);
	EXPECT(add(call, 5, &sum) == 0 && calls(call) == 3 && sum == 105);
}

static void effects(struct cell_call *call)
{
	EXPECT(put(call, WISH(.fails = 1), NULL) == CELL_UNAVAILABLE && calls(call) == 1);
	EXPECT(put(call, WISH(.fails = 1), "k") == 0 && calls(call) == 2);
	EXPECT(put_then_get(call, false) == CELL_UNAVAILABLE && calls(call) == 2);
	EXPECT(put_then_get(call, true) == CELL_UNAVAILABLE && calls(call) == 2);
}

static void layers(struct cell_call *call)
{
	EXPECT(above(call) == CELL_UNAVAILABLE && SAYS("my own words") && calls(call) == 4);
}

static void hints(struct cell_call *call)
{
	uint64_t began_ns = cell_now_ns();

	EXPECT(get(call, WISH(.fails = 1, .hint = "1"), &got) == 0 && calls(call) == 2);
	EXPECT(cell_now_ns() - began_ns >= 1000000000);
	/* The deadline comes before the hint's end, so there is no sense in waiting. */
	EXPECT(get(cell_within_ms(call, 40000), WISH(.fails = 1, .hint = "50"), &got) == CELL_UNAVAILABLE);
	EXPECT(calls(call) == 1);
}

/* --- transactions --- */

static uint64_t next_id;

[[resilience::retry(3, pause = "1ms")]]
static int write_then_get(struct cell_call *call)
{
	return note_insert(call, &(struct note){ ++next_id }) ?: flaky_get(call, WISH(.fails = 2), &got);
}

[[db::atomic]]
static int in_one(struct cell_call *call)
{
	return note_insert(call, &(struct note){ 100 }) ?: write_then_get(call);
}

static void transactions(struct cell_call *call)
{
	struct note note;

	EXPECT(in_one(call) == 0 && calls(call) == 3);
	EXPECT(note_get(call, 100, &note) == 0 && note_get(call, 3, &note) == 0);
	EXPECT(note_get(call, 1, &note) == CELL_NOT_FOUND && note_get(call, 2, &note) == CELL_NOT_FOUND);
	/* Outside of one, the write is committed, and must not be made again. */
	EXPECT(write_then_get(call) == CELL_UNAVAILABLE && calls(call) == 1 && next_id == 4);
}

/* --- timeout, fallback and breaker --- */

static int stale(struct cell_call *call, const struct flaky_wish *in, struct flaky_tally *out)
{
	EXPECT(in && out->calls == 0);
	out->text = cell_arena_strdup(cell_arena(call), cell_error(call)->text);
	return 0;
}

[[resilience::timeout("20ms"), resilience::fallback(stale), resilience::retry(1, pause = "1ms")]]
static int patient(struct cell_call *call, const struct flaky_wish *in, struct flaky_tally *out)
{
	out->calls += 7;
	return in->status ?: cell_sleep_ms(call, 3600000);
}

static void timeouts(struct cell_call *call)
{
	struct flaky_tally out = { 0 };

	EXPECT(patient(call, WISH(), &out) == 0 && strstr(out.text, "patient timed out after 20 ms"));
	EXPECT(patient(call, WISH(.status = CELL_NOT_FOUND), &out) == CELL_NOT_FOUND);
}

static unsigned n_runs;

[[resilience::breaker(failures = 2, open = "1h")]]
static int strict(struct cell_call *call, int status)
{
	return n_runs++, call ? status : 0;
}

[[resilience::breaker(failures = 1, open = "10ms")]]
static int brief(struct cell_call *call, int status, uint64_t ms)
{
	n_runs++;
	return (ms ? cell_sleep_ms(call, ms) : 0) ?: status;
}

static int hang(struct cell_call *call, void *)
{
	return brief(call, 0, 3600000);
}

static void breakers(struct cell_call *call)
{
	struct cell_branch *probe;

	EXPECT(strict(call, CELL_UNAVAILABLE) && strict(call, CELL_NOT_FOUND) && strict(call, CELL_UNAVAILABLE));
	EXPECT(strict(call, CELL_DEADLINE_EXCEEDED) && n_runs == 4);
	EXPECT(strict(call, 0) == CELL_UNAVAILABLE && SAYS("the breaker of strict is open") && n_runs == 4);

	/* A probe that hangs does not keep the breaker half open. */
	EXPECT(brief(call, CELL_UNAVAILABLE, 0) && cell_sleep_ms(call, 11) == 0);
	probe = cell_branch_start(call, hang, NULL);
	while (n_runs < 6)
		EXPECT(cell_sleep_ms(call, 1) == 0);
	EXPECT(cell_sleep_ms(call, 11) == 0 && brief(call, 0, 0) == 0 && brief(call, 0, 0) == 0);
	cell_branch_drop(probe);
}

/* --- bulkhead --- */

static char order[8];

[[resilience::bulkhead(1, wait = "1h", queue = 2)]]
static int narrow(struct cell_call *call, const char *name, struct cell_event *go)
{
	strcat(order, name);
	return go ? cell_event_wait(call, go) : 0;
}

static struct cell_event go;

static int enter(struct cell_call *call, void *name)
{
	n_runs++;
	return narrow(call, name, *(char *)name == 'a' ? &go : NULL);
}

static struct cell_branch *entering(struct cell_call *call, const char *name)
{
	struct cell_branch *branch = cell_branch_start(call, enter, (char *)name);

	for (unsigned before = n_runs; n_runs == before;)
		EXPECT(cell_sleep_ms(call, 1) == 0);
	return branch;
}

static void bulkheads(struct cell_call *call)
{
	struct cell_branch *a = entering(call, "a"), *b = entering(call, "b"), *c = entering(call, "c"), *d;

	EXPECT(narrow(call, "x", NULL) == CELL_RESOURCE_EXHAUSTED && SAYS("bulkhead of narrow is full"));
	cell_branch_drop(b);
	d = entering(call, "d");
	cell_event_set(&go);
	EXPECT(!cell_branch_join(call, d) && !cell_branch_join(call, c) && !cell_branch_join(call, a));
	EXPECT(narrow(call, "e", NULL) == 0 && strcmp(order, "acde") == 0);
}

/* --- hedge --- */

[[resilience::hedge("5ms")]]
static int either(struct cell_call *call, const struct flaky_wish *in, bool writes, struct flaky_tally *out)
{
	int err = writes ? flaky_put(call, in, out) : flaky_get(call, in, out);

	if (err == CELL_CANCELLED)
		out->text = "the loser's";
	return err;
}

static void hedges(struct cell_call *call)
{
	struct flaky_tally out, tally;

	EXPECT(either(call, WISH(.hangs = 1), false, &out) == 0);
	EXPECT(flaky_get(call, WISH(), &got) == 0 && strcmp(out.text, "call 2") == 0);
	for (unsigned cancelled = 0; !cancelled; cancelled = tally.cancelled)
		EXPECT(flaky_reset(call, &tally) == 0);
	EXPECT(either(call, WISH(.fails = 9, .status = CELL_NOT_FOUND), false, &out) == CELL_NOT_FOUND && SAYS("fails"));
	(void)calls(call);
	EXPECT(either(cell_within_ms(call, 100), WISH(.hangs = 1), true, &out) == CELL_DEADLINE_EXCEEDED);
	EXPECT(calls(call) <= 1);
}

int main(int, char **argv)
{
	static const struct named_case cases[] = {
		CASE(retries),  CASE(effects),  CASE(layers),    CASE(hints),  CASE(transactions),
		CASE(timeouts), CASE(breakers), CASE(bulkheads), CASE(hedges), { 0 },
	};

	return cases_run(cases, argv + 1);
}
