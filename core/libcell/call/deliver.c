/* The channel deliver: what the deliverers need to know of their calls. */
#include "client.h"
#include "server.h"

#include <cell/cell.h>
#include <cell/internal/deliver.h>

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
