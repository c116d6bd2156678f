/* A cell with all three attributes. */
#include <cell/cell.h>

[[cell::service("till")]];

struct [[cell::message]] sale { uint32_t items; };
struct [[cell::message]] receipt { uint32_t items; };

[[telemetry::counter("items_total", labels = ["kind:tea"])]]
static int scan(struct cell_call *, struct receipt *receipt)
{
	receipt->items++;
	return 0;
}

[[cell::handler, telemetry::span, telemetry::counter("sales_total"), telemetry::histogram("sale_seconds")]]
static int sell(struct cell_call *call, const struct sale *in, struct receipt *out)
{
	int err = 0;

	while (!err && out->items < in->items)
		err = scan(call, out);
	return err;
}
