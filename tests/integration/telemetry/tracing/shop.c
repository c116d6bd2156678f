/* GET /hello/NAME logs a line, and asks the cell `relay` to greet NAME. */
#include <cell/cell.h>

[[cell::service("shop")]];
[[cell::remote(greeter = "greeter")]];

struct [[cell::message]] guest {
	const char *name;
};

[[cell::handler, http::get("/hello/{name}", public = true)]] static int hello(
	struct cell_call *call, const struct guest *in, struct guest *out)
{
	struct greeter_greeting greeting;
	int err = greeter_greet(cell_to(call, "relay", 0),
				&(struct greeter_hello){ .name = in->name }, &greeting);

	/* After the wait, in which other handlers may have run. */
	cell_log(CELL_LOG_INFO, "shop", "greeted", "name=%s", in->name);
	out->name = err ? "" : greeting.text;
	return err;
}

[[telemetry::span]] static int inner(struct cell_call *)
{
	return 0;
}

[[telemetry::counter("tries_total"), telemetry::span(sample = 0.25)]] static int sometimes(
	struct cell_call *call)
{
	return inner(call);
}

[[cell::handler]] static int repeat(struct cell_call *call)
{
	int err = 0;

	for (int i = 0; !err && i < 400; i++)
		err = sometimes(call) ?: cell_sleep_ms(call, i % 20 == 0);
	return err;
}
