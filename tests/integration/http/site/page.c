/* A cell whose one route says which cell has answered. */
#include <cell/cell.h>
#include <stdlib.h>

[[cell::service("page")]];

struct [[cell::message]] wait {
	uint32_t ms;
};

struct [[cell::message]] answer {
	const char *cell;
};

[[cell::handler, http::get("/page", public = true)]] static int page(struct cell_call *call,
								     const struct wait *in,
								     struct answer *out)
{
	out->cell = getenv("CELL_NAME");
	return cell_sleep_ms(call, in->ms);
}
