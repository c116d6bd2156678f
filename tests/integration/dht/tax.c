/* A service that is announced, and is as healthy as it is told to be. */
#include <cell/cell.h>

struct [[cell::message]] mood {
	const char *trouble;
};

struct [[cell::service("tax"), dht::announce(ttl = "1h", data = "eu")]] tax {
	int unused;
};

[[cell::handler]]
static int feel(struct cell_call *call, const struct mood *in)
{
	cell_set_health(call, in->trouble);
	return 0;
}
