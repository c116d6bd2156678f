/* A stream of N events, 20 a second. */
#include <cell/cell.h>

[[cell::service("hello")]];

struct [[cell::message]] tick { uint32_t n; };

[[cell::handler, http::get("/ticks", public = true)]]
static int ticks(struct cell_call *call, const struct tick *in, struct tick_sink *out)
{
	int err = 0;

	for (uint32_t i = 1; !err && i <= in->n; i++)
		err = tick_send(out, &(struct tick){ i }) ?: cell_sleep_ms(call, 50);
	return err;
}
