#include "test_node.h"

#include "../wire/ahead.h"
#include "server.h"

#include <cell/test_node.h>

void cell_on_advance(struct cell_call *call, settle_fn *settle, void *userdata)
{
	if (call->root->rt)
		call->root->rt->on_advance =
			(struct runtime_hook){ (void (*)(void))settle, userdata };
}

static int on_settle(const void *, struct cell_call *call, void *, const void *in, void *out)
{
	const struct runtime_hook hook = call->root->rt->on_advance;
	const struct test_node_clock *clock = in;
	struct test_node_settled *settled = out;

	if (!cell_call_peer(call)->is_owner)
		return call_refuse(call, CELL_PERMISSION_DENIED,
				   "only the node's owner moves the clock");
	time_set_ahead(clock->ahead_us);
	settled->next_us = CELL_TIME_MAX;
	if (!hook.fn || clock->leaves_work)
		return 0;
	return ((settle_fn *)hook.fn)(call, hook.userdata, &settled->next_us);
}

struct cell_method test_node_settle_method(void)
{
	struct cell_method method = test_node_methods[TEST_NODE_SETTLE];

	method.channel = CELL_CHANNEL_OPS;
	return method;
}

/* As a method of the control connection it stays out of the schema, which locks depend on. */
static int serve_settle(struct runtime *rt, struct cell_error *err)
{
	static cell_invoke_fn *const invoke[] = { on_settle };
	int r;

	rt->settle_method = test_node_settle_method();
	rt->settle_service =
		(struct cell_service){ test_node_service.name, &rt->settle_method, invoke,
				       .n_methods = 1 };
	r = server_register(rt, &rt->settle_service, NULL, NULL, true, err);
	if (r == 0)
		server_find(rt, CELL_CHANNEL_OPS, rt->settle_method.hash)->is_control = false;
	return r;
}

int test_node_join(struct runtime *rt, struct cell_call *call, struct connection *conn,
		   uint64_t deadline_ns)
{
	const struct cell_error before = *cell_error(call);
	struct test_node_clock clock = { 0 };
	int r = connection_invoke(conn, call, &test_node_methods[TEST_NODE_MOVE_CLOCK],
				  &clock, &clock, deadline_ns, NULL, NULL);

	rt->is_test = r == 0;
	if (r == CELL_FAILED_PRECONDITION || r == CELL_UNIMPLEMENTED) {
		*cell_error_slot(call) = before;
		return 0;
	}
	if (r < 0)
		return r;
	time_set_ahead(clock.ahead_us);
	return rt->settle_method.name ? 0 : serve_settle(rt, cell_error_slot(call));
}
