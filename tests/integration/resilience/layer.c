/* With no argument, a cell that passes calls on. With some, cases of a client with attributes. */
#include "expect.h"

#include <cell/extend.h>
#include <cell/resilience.h>

[[cell::remote(flaky = "flaky"), resilience::retry(3, pause = "1ms"), resilience::hedge("1h"),
  resilience::breaker(failures = 100000), resilience::fallback(instead)]];
[[cell::service("layer")]];

struct [[cell::message]] way { uint32_t hops; };

static bool has_fallback;

static int instead(struct cell_call *call, const struct cell_method *method, const void *, void *out)
{
	if (!has_fallback)
		return cell_error(call)->code;
	((struct flaky_tally *)out)->text = method->name;
	return 0;
}

static int hop(struct cell_call *call, uint32_t hops)
{
	static struct cell_ref refs[] = { CELL_REF("lower"), CELL_REF("upper") };
	const uint8_t way[] = { 1 << 3, (uint8_t)(hops - 1) }, *reply;
	struct cell_call *keyed = cell_with_key(call, "k", 1);
	size_t len;

	return cell_invoke_bytes(keyed, &refs[hops - 1], 0, "cell.layer.v1.Layer/Pass", way, 2, &reply, &len);
}

[[cell::handler, resilience::retry(3, pause = "1ms")]]
static int pass(struct cell_call *call, const struct way *in)
{
	struct flaky_tally tally;

	return in->hops ? hop(call, in->hops) : flaky_get(call, &(struct flaky_wish){ .fails = ~0u }, &tally);
}

[[cell::handler, resilience::breaker(2, open = "1h")]]
static int trip(struct cell_call *call)
{
	return cell_refuse(call, CELL_UNAVAILABLE, "down");
}

[[resilience::retry(3, pause = "1ms")]]
static int top(struct cell_call *call)
{
	return hop(call, 2);
}

static unsigned calls(struct cell_call *call)
{
	struct flaky_tally tally;

	EXPECT(flaky_reset(call, &tally) == 0);
	return tally.calls;
}

static void load(struct cell_call *call)
{
	(void)calls(call);
	for (int i = 0; i < 300; i++)
		EXPECT(top(call) == CELL_UNAVAILABLE);
	printf("%u\n", calls(call));
}

static void clients(struct cell_call *call)
{
	const struct flaky_wish twice = { .fails = 2, .hint = "0" };
	struct flaky_get_future future, dropped;
	struct cell_metadata metadata;
	struct cell_arena_mark mark;
	struct flaky_tally out;

	(void)calls(call);
	EXPECT(flaky_get(cell_with_metadata(call, &metadata), &twice, &out) == 0 && calls(call) == 3);
	EXPECT(strcmp(out.text, "call 3") == 0 && cell_entries_find(metadata.headers, "retry-after"));
	EXPECT(flaky_put(call, &twice, &out) == CELL_UNAVAILABLE && calls(call) == 1);
	EXPECT(flaky_put(cell_with_key(call, "k", 1), &twice, &out) == 0 && calls(call) == 3);

	future = flaky_get_start(cell_with_metadata(call, &metadata), &twice);
	EXPECT(flaky_get_wait(&future, &out) == 0 && strcmp(out.text, "call 3") == 0 && calls(call) == 3);
	EXPECT(cell_entries_find(metadata.headers, "retry-after"));
	future = flaky_get_start(call, &(struct flaky_wish){ .fails = 1, .status = CELL_NOT_FOUND });
	EXPECT(flaky_get_wait(&future, &out) == CELL_NOT_FOUND && SAYS("call 1 fails") && calls(call) == 1);

	/* A future that nobody waits for is cancelled. */
	mark = cell_mark(call);
	dropped = flaky_get_start(cell_with_key(call, "k", 1), &(struct flaky_wish){ .hangs = 9 });
	while (calls(call) == 0)
		EXPECT(!cell_future_is_ready(&dropped.future));
	cell_rewind(call, mark);
	do
		EXPECT(flaky_reset(call, &out) == 0);
	while (!out.cancelled);

	has_fallback = true;
	EXPECT(flaky_put(call, &twice, &out) == 0 && strcmp(out.text, "Put") == 0);
}

int main(int argc, char **argv)
{
	static const struct named_case cases[] = { CASE(load), CASE(clients), { 0 } };
	struct cell_call *call;

	if (argc > 1)
		return cases_run(cases, argv + 1);
	call = cell_open("layer");
	return cell_exit(call, cell_serve_linked(call) ?: cell_loop_run(call));
}
