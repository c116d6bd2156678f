/* The channel deliver: tells the deliverers of the methods that they are to call. */
#include "client.h"
#include "server.h"

#include <cell/cell.h>
#include <cell/facts.h>
#include <cell/internal/deliver.h>
#include <ops.cell.h>

bool cell_caller_has_channel(const struct cell_call *call, uint8_t channel)
{
	return call->root->is_served &&
	       connection_allows(cell_container_of(call->root, struct served, root)->conn,
				 channel);
}

bool cell_future_was_lost(const struct cell_future *future)
{
	const struct pending *pending = future->pending;

	return pending && pending->done && pending->was_lost;
}

bool cell_future_was_cut(const struct cell_future *future)
{
	const struct pending *pending = future->pending;

	return cell_future_was_lost(future) && pending->was_cut;
}

uint64_t cell_future_instance(const struct cell_future *future)
{
	const struct pending *pending = future->pending;
	const struct connection *conn = pending ? pending->conn : NULL;

	if (!conn || strcmp(conn->peer.node, conn->rt->self.node) != 0)
		return 0;
	return conn->peer.instance;
}

static bool is_called_by(const struct runtime *rt, const char *cell)
{
	for (unsigned i = 0; i < rt->methods_size; i++)
		if (rt->methods[i] && rt->methods[i]->deliverer &&
		    strcmp(rt->methods[i]->deliverer, cell) == 0)
			return true;
	return false;
}

static int register_at(struct runtime *rt, struct cell_call *call, const char *cell)
{
	static struct cell_ref none = { .cell = "" };
	static const char name[] = "cell.deliver.v1.Deliverer/Register";
	const struct cell_arena_mark mark = cell_mark(call);
	const struct cell_method method = { .name = "Register",
					    .full_name = name,
					    .hash = cell_method_hash(name),
					    .flags = CELL_METHOD_IDEMPOTENT |
						     CELL_METHOD_SHIPPED,
					    .channel = CELL_CHANNEL_DELIVER,
					    .in = &ops_schema_report_type,
					    .out = &common_empty_type };
	struct ops_schema_report report;
	int r;

	if (!is_called_by(rt, cell))
		return 0;
	r = ops_handlers.schema(call, rt, &report);
	if (r == 0)
		r = cell_invoke(cell_to(call, cell, 0), &none, &method, &report,
				&(struct common_empty){ 0 });
	if (r < 0)
		return cell_wrap(cell_error_slot(call), r, "registering at cell '%s'", cell);
	cell_rewind(call, mark);
	return 0;
}

int server_register_deliveries(struct runtime *rt, struct cell_call *call)
{
	for (const struct facts *it = facts_next(NULL); it; it = facts_next(it)) {
		int r;

		if (!facts_have_role(it, ROLE_DELIVERER))
			continue;
		r = register_at(rt, call, it->name);
		if (r < 0)
			return r;
	}
	return 0;
}
