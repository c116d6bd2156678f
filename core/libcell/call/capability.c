#include "capability.h"

#include "runtime.h"

#include <cell/cell.h>
#include <core.cell.h>
#include <nucleus.cell.h>

/* The resolver may name an instance that has just ended. It hears of that in this time. */
#define PAUSE_MAX_MS 256

/* Ask the resolver once. *RET_IS_STALE: it has named an instance that is gone. */
static int try_each(struct cell_call *call, const struct core_connect_request *request,
		    capability_connect_fn *connect, struct connection **ret_conn,
		    bool *ret_is_stale)
{
	const struct nucleus_query query = { .cell = request->cell, .node = request->node };
	struct nucleus_discover_cursor cursor = nucleus_discover(call, &query);
	const struct nucleus_entry *entry;
	struct cell_error why = { 0 };
	int r;

	*ret_is_stale = false;
	while ((entry = nucleus_discover_next(&cursor))) {
		struct core_connect_request real = *request;

		real.cell = entry->cell;
		real.node = entry->node;
		real.instance = entry->instance;
		r = connect(call, &real, call->deadline_ns, ret_conn);
		if (r == 0) {
			(void)nucleus_discover_end(&cursor);
			return 0;
		}
		*ret_is_stale |= r == CELL_UNAVAILABLE || r == CELL_NOT_FOUND;
		if (!why.code || r != CELL_PERMISSION_DENIED)
			(void)cell_fail(&why, r, "%s", cell_error(call)->text);
	}
	r = nucleus_discover_end(&cursor);
	if (r < 0)
		return r;
	if (why.code)
		return call_refuse(call, why.code, "%s: %s", request->cell, why.text);
	return call_refuse(
		call, CELL_NOT_FOUND,
		"no healthy instance has the capability '%s'; `cell discover` lists what runs",
		request->cell);
}

int capability_connect(struct cell_call *call, const struct core_connect_request *request,
		       capability_connect_fn *connect, uint64_t deadline_ns,
		       struct connection **ret_conn)
{
	/* The resolver gets none of the call's key, values and ticket. */
	struct cell_call bare = { .root = call->root,
				  .deadline_ns = deadline_ns,
				  .to_cell = call->root->rt->resolver };

	if (request->instance)
		return call_refuse(call, CELL_INVALID_ARGUMENT,
				   "an instance needs the name of its cell, not '%s'",
				   request->cell);
	if (!bare.to_cell[0])
		return call_refuse(
			call, CELL_FAILED_PRECONDITION,
			"the capability '%s' needs a resolver: `resolver = nucleus` in node.conf",
			request->cell);
	for (uint64_t pause_ms = 8;; pause_ms *= 2) {
		bool is_stale;
		int r = try_each(&bare, request, connect, ret_conn, &is_stale);

		if (r == 0 || !is_stale || pause_ms > PAUSE_MAX_MS)
			return r;
		r = cell_sleep_ms(&bare, pause_ms);
		if (r < 0)
			return r;
	}
}
