/* Both cells of attributes.sh. */
#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/resilience.h>
#include <common.cell.h>

/* A function alone is called in bursts, so that no recorder's buffer runs over. */
#define BURST    2000
#define PAUSE_MS 2
#define WINDOW   8

[[cell::service("cost")]];
[[auth::role("editor")]];

struct [[cell::message]] order { uint32_t row, calls; };
struct [[cell::message]] note { const char *text; };
struct [[cell::message]] timing { double ns; };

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

[[cell::handler, telemetry::span(sample = 0)]]
static int unsampled(struct cell_call *, const struct order *, struct note *out) { return work(out); }

[[cell::handler, telemetry::counter("cost_total")]]
static int counted(struct cell_call *, const struct order *, struct note *out) { return work(out); }

[[cell::handler, telemetry::histogram("cost_seconds")]]
static int observed(struct cell_call *, const struct order *, struct note *out) { return work(out); }

[[cell::handler, coord::rate_limit(1000000000)]]
static int limited(struct cell_call *, const struct order *, struct note *out) { return work(out); }

[[cell::handler, coord::rate_limit(1, per = "24h")]]
static int refused(struct cell_call *, const struct order *, struct note *out) { return work(out); }

[[cell::handler, cache::memoize(ttl = "1h")]]
static int cached(struct cell_call *, const struct order *, struct note *out) { return work(out); }

[[cell::handler, resilience::timeout("2s")]]
static int timed(struct cell_call *, const struct order *, struct note *out) { return work(out); }

[[cell::handler, auth::require("editor"), telemetry::span, coord::rate_limit(1000000000),
  cache::memoize(ttl = "1h"), resilience::timeout("2s")]]
static int all(struct cell_call *, const struct order *, struct note *out) { return work(out); }

/* A handler has its attributes only for other cells. These have them for a direct call. */
static int plain_alone(struct cell_call *, struct note *out) { return work(out); }

[[telemetry::span]]
static int traced_alone(struct cell_call *, struct note *out) { return work(out); }

[[telemetry::span(sample = 0)]]
static int unsampled_alone(struct cell_call *, struct note *out) { return work(out); }

[[telemetry::counter("cost_total")]]
static int counted_alone(struct cell_call *, struct note *out) { return work(out); }

[[telemetry::histogram("cost_seconds")]]
static int observed_alone(struct cell_call *, struct note *out) { return work(out); }

[[coord::rate_limit(1000000000)]]
static int limited_alone(struct cell_call *, struct note *out) { return work(out); }

[[coord::rate_limit(1, per = "24h")]]
static int refused_alone(struct cell_call *, struct note *out) { return work(out); }

[[resilience::timeout("2s")]]
static int timed_alone(struct cell_call *, struct note *out) { return work(out); }

static const struct row {
	const char *name, *method;
	int (*alone)(struct cell_call *, struct note *); /* or NULL */
	const char *peer; /* as attributes_go or attributes_rust prints it; or NULL */
	int refusal;      /* a status that is no failure here */
} rows[] = {
	{ "no attribute", "Plain", plain_alone },
	{ "auth::require", "Guarded" },
	{ "telemetry::span", "Traced", traced_alone, "fastrace" },
	{ "the same, not sampled", "Unsampled", unsampled_alone, "fastrace, not sampled" },
	{ "telemetry::counter", "Counted", counted_alone, "Prometheus' counter" },
	{ "telemetry::histogram", "Observed", observed_alone, "Prometheus' histogram" },
	{ "coord::rate_limit", "Limited", limited_alone, "x/time/rate" },
	{ "the same, refused", "Refused", refused_alone, "x/time/rate, refused", CELL_RESOURCE_EXHAUSTED },
	{ "cache::memoize, a hit", "Cached" },
	{ "resilience::timeout", "Timed", timed_alone },
	{ "all five, a hit", "All" },
};
#define ROWS (sizeof rows / sizeof *rows)

/* A line for each row: its name, a tab, and its peer. */
[[cell::handler]]
static int list(struct cell_call *call, const struct order *, struct note *out)
{
	out->text = "";
	for (size_t i = 0; out->text && i < ROWS; i++)
		out->text = cell_arena_printf(cell_arena(call), "%s%s\t%s\n", out->text,
					      rows[i].name, rows[i].peer ?: "");
	return out->text ? 0 : -ENOMEM;
}

static const char *method_of(struct cell_call *call, const struct row *row)
{
	return cell_arena_printf(cell_arena(call), "cell.cost.v1.Cost/%s", row->method) ?: "";
}

static int time_calls(struct cell_call *call, const struct row *row, uint32_t n, double *ret_ns)
{
	static struct cell_ref ref = CELL_REF("cost");
	const char *method = method_of(call, row);
	const struct cell_arena_mark mark = cell_mark(call);
	const uint64_t start_ns = cell_now_ns();
	const uint8_t *reply;
	size_t len;
	int err = 0;

	for (uint32_t i = 0; !err && i < n; i++) {
		err = cell_invoke_bytes(call, &ref, CELL_CHANNEL_APP, method, NULL, 0, &reply, &len);
		if (err == row->refusal)
			err = 0;
		cell_rewind(call, mark);
	}
	*ret_ns = (double)(cell_now_ns() - start_ns) / n;
	return err;
}

/* In the cell caller: a call of the row's handler in the cell cost. */
[[cell::handler]]
static int measure(struct cell_call *call, const struct order *in, struct timing *out)
{
	/* After a pause, both sides need some thousand calls until they poll again. */
	return time_calls(call, &rows[0], in->calls, &out->ns)
		       ?: time_calls(call, &rows[in->row % ROWS], in->calls, &out->ns);
}

/* The same calls, WINDOW at a time: a caller that is busy even on a crowded machine. */
[[cell::handler]]
static int flood(struct cell_call *call, const struct order *in, struct timing *)
{
	static struct cell_ref ref = CELL_REF("cost");
	const char *name = method_of(call, &rows[in->row % ROWS]);
	const struct cell_method method = { .name = name, .full_name = name, .hash = cell_method_hash(name),
					    .in = &common_empty_type, .out = &common_empty_type };
	const struct cell_arena_mark mark = cell_mark(call);
	struct cell_future futures[WINDOW];
	struct common_empty nothing = { 0 };
	int err = 0;

	for (uint32_t done = 0; !err && done < in->calls; done += WINDOW) {
		cell_rewind(call, mark);
		for (size_t i = 0; i < WINDOW; i++)
			futures[i] = cell_invoke_start(call, &ref, &method, &nothing);
		for (size_t i = 0; !err && i < WINDOW; i++)
			err = cell_invoke_wait(&futures[i], &nothing);
	}
	return err;
}

/* In the cell cost: a call of the row's function. 0 ns if it has none. */
[[cell::handler]]
static int measure_alone(struct cell_call *call, const struct order *in, struct timing *out)
{
	const struct row *row = &rows[in->row % ROWS];
	const struct cell_arena_mark mark = cell_mark(call);
	struct note note;
	int err = 0;

	for (uint32_t done = 0; row->alone && !err && done < in->calls;) {
		const uint32_t end = in->calls - done < BURST ? in->calls : done + BURST;
		const uint64_t start_ns = cell_now_ns();

		for (; !err && done < end; done++) {
			err = row->alone(call, &note);
			if (err == row->refusal)
				err = 0;
		}
		out->ns += (double)(cell_now_ns() - start_ns) / in->calls;
		cell_rewind(call, mark);
		if (!err)
			err = cell_sleep_ms(call, PAUSE_MS);
	}
	return err;
}
