/* A cell with settings, which calls billing.c. With `broken` it does not start. */
#include <cell/cell.h>
#include <stdlib.h>

[[cell::remote(billing = "billing")]];
[[cell::config(page_size = 20)]];

struct [[cell::service("front"), cell::config(broken = false, offset = -1)]] front
{
	int unused;
};

struct [[cell::message]] page {
	int32_t size, offset;
	const char *currency, *billed_on, *host;
};

[[cell::start]] static int start(struct cell_call *call, struct front *)
{
	return broken(call) ? cell_refuse(call, CELL_INTERNAL, "it is broken") : 0;
}

[[cell::handler, http::get("/page", public = true)]] static int show(struct cell_call *call,
								     struct front *,
								     struct page *out)
{
	struct billing_quote quote;
	int err = billing_ask(call, &quote);

	if (err)
		return err;
	*out = (struct page){ .size = (int32_t)page_size(call),
			      .offset = (int32_t)offset(call),
			      .currency = quote.currency,
			      .billed_on = quote.node,
			      .host = getenv("CELL_APP_HOST") };
	return 0;
}
