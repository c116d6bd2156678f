/* Both cells of attributes.sh. */
#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/resilience.h>
#include <stdlib.h>

#define ROUNDS 9

[[cell::service("cost")]];
[[auth::role("editor")]];

struct [[cell::message]] order { uint32_t calls; };
struct [[cell::message]] note { const char *text; };

static int work(struct note *out)
{
	out->text = "green tea";
	return 0;
}

[[cell::handler]]
static int plain(struct cell_call *, const struct order *, struct note *out) { return work(out); }

[[cell::handler, auth::require("editor")]]
static int guarded(struct cell_call *, const struct order *, struct note *out) { return work(out); }

[[cell::handler, telemetry::span]]
static int traced(struct cell_call *, const struct order *, struct note *out) { return work(out); }

[[cell::handler, coord::rate_limit(1000000000)]]
static int limited(struct cell_call *, const struct order *, struct note *out) { return work(out); }

[[cell::handler, cache::memoize(ttl = "1h")]]
static int cached(struct cell_call *, const struct order *, struct note *out) { return work(out); }

[[cell::handler, resilience::timeout("2s")]]
static int timed(struct cell_call *, const struct order *, struct note *out) { return work(out); }

[[cell::handler, auth::require("editor"), telemetry::span, coord::rate_limit(1000000000),
  cache::memoize(ttl = "1h"), resilience::timeout("2s")]]
static int all(struct cell_call *, const struct order *, struct note *out) { return work(out); }

static const char *const cases[][2] = {
	{ "cell.cost.v1.Cost/Plain", "no attribute" },
	{ "cell.cost.v1.Cost/Guarded", "auth::require" },
	{ "cell.cost.v1.Cost/Traced", "telemetry::span" },
	{ "cell.cost.v1.Cost/Limited", "coord::rate_limit" },
	{ "cell.cost.v1.Cost/Cached", "cache::memoize, a hit" },
	{ "cell.cost.v1.Cost/Timed", "resilience::timeout" },
	{ "cell.cost.v1.Cost/All", "all five, a hit" },
};
#define CASES (sizeof cases / sizeof *cases)

static int time_calls(struct cell_call *call, const char *method, uint32_t n, int64_t *ret_ns)
{
	static struct cell_ref ref = CELL_REF("cost");
	const struct cell_arena_mark mark = cell_mark(call);
	const uint64_t start_ns = cell_now_ns();
	const uint8_t *reply;
	size_t len;
	int err = 0;

	for (uint32_t i = 0; !err && i < n; i++) {
		err = cell_invoke_bytes(call, &ref, CELL_CHANNEL_APP, method, NULL, 0, &reply, &len);
		cell_rewind(call, mark);
	}
	*ret_ns = (int64_t)((cell_now_ns() - start_ns) / n);
	return err;
}

static int compare(const void *a, const void *b)
{
	return (*(const int64_t *)a > *(const int64_t *)b) - (*(const int64_t *)a < *(const int64_t *)b);
}

[[cell::handler]]
static int measure(struct cell_call *call, const struct order *in, struct note *out)
{
	int64_t ns[CASES][ROUNDS];
	int err = 0;

	/* After a slow case, both sides need some thousand calls until they poll again. */
	for (size_t i = 0; !err && i < ROUNDS * CASES; i++)
		err = time_calls(call, cases[0][0], in->calls, &(int64_t){ 0 })
			      ?: time_calls(call, cases[i % CASES][0], in->calls, &ns[i % CASES][i / CASES]);
	out->text = "";
	for (size_t i = 0; !err && i < CASES; i++) {
		qsort(ns[i], ROUNDS, sizeof **ns, compare);
		out->text = cell_arena_printf(cell_arena(call), "%s%-24s %7" PRId64 " ns %+7" PRId64 "\n",
					      out->text, cases[i][1], ns[i][ROUNDS / 2],
					      ns[i][ROUNDS / 2] - ns[0][ROUNDS / 2]);
	}
	return err;
}
