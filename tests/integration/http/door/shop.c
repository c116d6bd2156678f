/* A cell with routes. With -DSECOND it has /new in place of /old, and with -DBARE no route.
 */
#include <cell/cell.h>
#include <stdlib.h>

[[cell::service("shop")]];

struct [[cell::message]] order_id {
	uint32_t id;
};
struct [[cell::message]] note {
	const char *text;
};

#ifndef BARE
[[cell::handler, http::get("/orders/{id}", public = true),
  http::delete ("/orders/{id}", public = true)]] static int
order(struct cell_call *call, const struct order_id *in, struct note *out)
{
	out->text = cell_arena_printf(cell_arena(call), "order %u", in->id);
	return 0;
}

#ifdef SECOND
[[cell::handler, http::get("/new", public = true)]]
#else
[[cell::handler, http::get("/old", public = true)]]
#endif
static int
version(struct cell_call *call, struct note *out)
{
	out->text = cell_call_peer(call)->cell;
	return 0;
}

/* The first and last byte of the trace, and the key. */
[[cell::handler, http::post("/context", public = true)]] static int context(
	struct cell_call *call, struct note *out)
{
	const uint8_t *trace = cell_call_trace(call) ?: (const uint8_t[25]){ 0 };
	size_t len = 0;
	const char *key = (const char *)cell_call_idempotency_key(call, &len);

	out->text = cell_arena_printf(cell_arena(call), "%02x %02x %.*s", trace[0], trace[24],
				      (int)len, key ?: "");
	return 0;
}

[[cell::handler, http::get("/instance", public = true)]] static int instance(
	struct cell_call *call, struct note *out)
{
	out->text = getenv("CELL_INSTANCE");
	return cell_call_is_cancelled(call) ? CELL_CANCELLED : 0;
}

static unsigned n_waiting;

[[cell::handler, http::post("/wait", public = true)]] static int linger(
	struct cell_call *call)
{
	int err;

	n_waiting++;
	err = cell_sleep_ms(call, 100000);
	n_waiting--;
	return err;
}

[[cell::handler]] static int waiting(struct cell_call *call, struct note *out)
{
	out->text = cell_arena_printf(cell_arena(call), "%u", n_waiting);
	return 0;
}
#endif

/* Calls the method `text` of this cell on the channel http. */
[[cell::handler]] static int knock(struct cell_call *call, const struct note *in)
{
	static struct cell_ref self = { .cell = "shop" };
	const uint8_t *reply;
	size_t len;

	return cell_invoke_bytes(call, &self, CELL_CHANNEL_HTTP, in->text, NULL, 0, &reply,
				 &len);
}
