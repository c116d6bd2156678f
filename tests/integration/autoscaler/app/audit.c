/* A cell of nobody's application, which reads the orders of store.c. */
#include <cell/cell.h>

[[cell::service("audit")]];

struct [[cell::message]] order {
	uint64_t id;
};

[[stream::subscribe("orders", group = "audit")]] static int note(struct cell_call *,
								 const struct order *)
{
	return 0;
}
