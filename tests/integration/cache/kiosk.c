/* Routes with cache::cdn, for cdn.bats and for the story with Varnish. */
#include <cell/cell.h>
#include <string.h>

[[cell::service("kiosk")]];

struct [[cell::message, db::table]] product {
	[[db::key]] const char *code;
	int32_t cents;
};

struct [[db::table, cache::table]] motto {
	[[db::key]] int32_t id;
	const char *text;
};

struct [[cell::message, db::table]] offer {
	[[db::key]] const char *code;
	[[db::expires]] cell_time ends;
};

struct [[cell::message]] choice {
	const char *code;
	const char *trick;
};

struct [[cell::message]] greeting {
	[[http::header("accept-language")]] const char *language;
};

struct [[cell::message]] text {
	const char *text;
};

/* Wait until another has changed the product SEEN. */
static int change_await(struct cell_call *call, const struct product *seen)
{
	struct product now = *seen;
	int err = 0;

	cell_log(CELL_LOG_INFO, "kiosk", "has_read", "cents=%d", seen->cents);
	while (!err && now.cents == seen->cents)
		err = cell_sleep_ms(call, 10) ?: product_get(call, seen->code, &now);
	return err ?: cell_sleep_ms(call, 100);
}

[[cell::handler, http::get("/products/{code}", public = true),
  http::get("/product", public = true), cache::cdn(ttl = "1h", until = "product:{code}")]]
static int show(struct cell_call *call, const struct choice *in, struct product *out)
{
	const int err = product_get(call, in->code, out);

	if (err)
		return err;
	if (strcmp(in->trick, "cookie") == 0)
		return cell_set_header(call, "set-cookie", "seen=1")
			       ?: cell_set_header(call, "cache-control", "s-maxage=9");
	if (strcmp(in->trick, "slow") == 0)
		return change_await(call, out);
	return 0;
}

[[cell::handler, http::get("/offers/{code}", public = true),
  cache::cdn(ttl = "1h", until = "offer:{code}")]]
static int show_offer(struct cell_call *call, const struct choice *in, struct offer *out)
{
	return offer_get(call, in->code, out);
}

[[cell::handler, http::get("/motto", public = true), http::cache(max_age = "5s"),
  cache::cdn(ttl = "1m", until = "news")]]
static int show_motto(struct cell_call *call, const struct greeting *, struct text *out)
{
	struct motto motto;
	const int err = motto_get(call, 1, &motto);

	if (!err)
		out->text = motto.text;
	return err;
}

[[cell::handler, cache::invalidate("news")]]
static int announce(struct cell_call *)
{
	return 0;
}

[[cell::handler]]
static int put(struct cell_call *call, const struct product *in)
{
	return product_put(call, in);
}

[[cell::handler, db::atomic]]
static int put_many(struct cell_call *call, const struct product *in)
{
	int err = 0;

	for (int i = 0; !err && i < in->cents; i++)
		err = product_put(call, &(struct product){
						.code = cell_arena_printf(cell_arena(call),
									  "%d", i) });
	return err;
}
