/* A deploy cannot see the service Extra: it runs no start function. */
#include "late.cell.h"

#include <cell/cell.h>

[[cell::service("late")]];

static int get(struct cell_call *, void *, const struct extra_nothing *, struct extra_nothing *)
{
	return 0;
}

[[cell::start]] static int start(struct cell_call *call)
{
	static const struct extra_handlers handlers = { .get = get };

	return cell_serve(call, &extra_service, &handlers, NULL);
}

[[cell::handler, http::get("/early", public = true)]] static int early(struct cell_call *)
{
	return 0;
}
