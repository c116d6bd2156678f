/* A cell with one handler for each promise of cache-macros(7). */
#include "stall.h"

#include <cell/auth.h>
#include <cell/extend.h>
#include <string.h>

[[cell::service("stall")]];

#ifndef WITHOUT_TABLES
struct [[cell::message, db::table]] item {
	[[db::key]] uint64_t id;
	int64_t cents;
};

struct [[cell::message, db::table]] label {
	[[db::key, db::ref("item", on_delete = cascade)]] uint64_t item;
	[[db::key]] const char *language;
};
#endif

static int compute(struct cell_call *call, const struct ask *in, struct told *out)
{
	out->run = cell_arena_printf(cell_arena(call), "%" PRIu64, cell_now_ns());
	out->user = auth_user(call);
	out->n_filler = in->bytes;
	out->filler = cell_arena_calloc(cell_arena(call), 1, in->bytes + 1);
	cell_log(CELL_LOG_INFO, "stall", "computes", "id=%" PRIu64, in->id);
	if (in->ms && cell_sleep_ms(call, in->ms) < 0)
		return cell_error(call)->code;
	return in->fails ? cell_refuse(call, CELL_NOT_FOUND, "run %s", out->run) : 0;
}

[[cell::handler, cache::memoize(ttl = "1h")]]
static int plain(struct cell_call *call, const struct ask *in, struct told *out)
{
	return compute(call, in, out);
}

[[cell::handler, cache::memoize(ttl = "20ms")]]
static int brief(struct cell_call *call, const struct ask *in, struct told *out)
{
	return compute(call, in, out);
}

[[cell::handler, auth::optional, cache::memoize(ttl = "1ms", stale = "1h")]]
static int aging(struct cell_call *call, const struct ask *in, struct told *out)
{
	return compute(call, in, out);
}

[[cell::handler]]
static int warm(struct cell_call *call, const struct ask *in)
{
	return plain_preload(call, in);
}

[[cell::handler, auth::optional, cache::memoize(ttl = "1h")]]
static int mine(struct cell_call *call, const struct ask *in, struct told *out)
{
	return compute(call, in, out);
}

[[cell::handler, auth::protected, cache::memoize(ttl = "1h", shared = true)]]
static int ours(struct cell_call *call, const struct ask *in, struct told *out)
{
	return compute(call, in, out);
}

[[cell::handler, cache::memoize(ttl = "1h", until = "#prices, basket/{name}")]]
static int tagged(struct cell_call *call, const struct ask *in, struct told *out)
{
	return compute(call, in, out);
}

[[cell::handler, cache::invalidate("basket/{name}")]]
static int touch(struct cell_call *, const struct ask *in)
{
	return in->fails ? CELL_ABORTED : 0;
}

[[cache::memoize(ttl = "1h")]]
static int fibonacci(struct cell_call *call, int n, int64_t *out)
{
	int64_t a = 0, b = 1;
	int err = n < 2 ? 0 : fibonacci(call, n - 1, &a) ?: fibonacci(call, n - 2, &b);

	*out = n ? a + b : 0;
	return err;
}

[[cell::handler]]
static int rabbits(struct cell_call *call, const struct ask *in, struct told *out)
{
	return fibonacci(call, (int)in->id, &out->cents);
}

static int64_t depth;

[[cache::memoize(ttl = "1h")]]
static int circle(struct cell_call *call, const char *name, int64_t *out)
{
	*out = ++depth;
	return depth < 100 ? circle(call, name, out) : 0;
}

[[cell::handler]]
static int itself(struct cell_call *call, const struct ask *in, struct told *out)
{
	return circle(call, in->name, &out->cents);
}

#ifndef WITHOUT_TABLES
[[cache::memoize(ttl = "1h", until = "item:{id}")]]
static int price(struct cell_call *call, const struct ask *in, struct told *out)
{
	struct item item;
	int err = item_get(call, in->id, &item);

	out->cents = err ? 0 : item.cents;
	return err ?: compute(call, in, out);
}

[[cell::handler]]
static int show(struct cell_call *call, const struct ask *in, struct told *out)
{
	return price(call, in, out);
}

[[cell::handler, cache::memoize(ttl = "1h", until = "item")]]
static int count(struct cell_call *call, const struct ask *in, struct told *out)
{
	uint64_t n = 0;
	int err = item_count(call, &n);

	out->cents = (int64_t)n;
	return err ?: compute(call, in, out);
}

[[cache::memoize(ttl = "1h", until = "label:{item}")]]
static int labels(struct cell_call *call, uint64_t item, uint64_t *out)
{
	struct label_cursor cursor = label_each_of_item(call, item);

	for (*out = 0; label_next(&cursor);)
		++*out;
	return label_end(&cursor);
}

/* The sum of `bytes` prices, from `id` on. */
[[cache::memoize(ttl = "1h", until = "#sale")]]
static int total(struct cell_call *call, const struct ask *in, struct told *out)
{
	for (uint64_t i = 0; i < in->bytes; i++) {
		struct told one = { 0 };
		int err = price(call, &(struct ask){ .id = in->id + i }, &one);

		if (err)
			return err;
		out->cents += one.cents;
	}
	/* The row changes after it was read. */
	if (in->fails)
		return item_put(call, &(struct item){ in->id, out->cents + 1 });
	return compute(call, in, out);
}

[[cell::handler, cache::memoize(ttl = "1h")]]
static int bill(struct cell_call *call, const struct ask *in, struct told *out)
{
	return total(call, in, out);
}

[[cell::handler, cache::memoize(ttl = "1h", until = "item:*")]]
static int any(struct cell_call *call, const struct ask *in, struct told *out)
{
	return compute(call, in, out);
}

[[cache::invalidate("prices")]]
static int reprice(struct cell_call *call, const struct item *item)
{
	return item_put(call, item);
}

[[cell::handler, db::atomic]]
static int set(struct cell_call *call, const struct item *in, struct told *out)
{
	return reprice(call, in) ?: price(call, &(struct ask){ .id = in->id }, out);
}

/* Each read must show the write before it. */
[[cell::handler]]
static int own(struct cell_call *call, const struct ask *in)
{
	for (int64_t cents = 1; cents <= 20; cents++) {
		const char language[] = { (char)('a' + cents), 0 };
		uint64_t before = 0, after = 1;
		struct told told = { 0 };
		int err = item_put(call, &(struct item){ in->id, cents })
				  ?: price(call, in, &told)
				  ?: label_put(call, &(struct label){ in->id, language })
				  ?: labels(call, in->id, &before)
				  ?: item_delete(call, in->id) ?: labels(call, in->id, &after);

		if (err || told.cents != cents || before != 1 || after != 0)
			return err ?: cell_refuse(call, CELL_DATA_LOSS, "round %" PRId64, cents);
	}
	return 0;
}
#endif
