/* A linked service stands in for the cell of its name: calls to it stay in the process. */
#include "linked.h"

#include "../libcell/call/inherited.h"
#include "../libcell/transport/sock.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/stand_in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* How long the handlers of stand-ins may still run after cell_close(). */
#define CLOSE_WITHIN_NS 2000000000ull

/* Whether this process is an instance of CELL: only then calls to it leave the process. */
static int is_instance_of(struct runtime *rt, struct cell_call *call, const char *cell)
{
	struct connection *control;
	int r;

	if (!inherited_exists())
		return 0;
	r = runtime_control(rt, call, call->deadline_ns, &control);
	return r < 0 ? r : strcmp(rt->cell, cell) == 0;
}

static int join_ends(struct runtime *rt, const char *cell, struct connection **ret_conn,
		     struct cell_error *err)
{
	struct cell_peer server = { .cell = cell, .node = rt->node, .principal = "" };
	struct connection *ends[2] = { NULL, NULL };
	int fds[2], r;

	r = sock_pair(fds, SOCK_STREAM, err);
	if (r < 0)
		return r;
	for (int i = 0; i < 2; i++) {
		struct carrier carrier;

		r = carrier_open_socket(&carrier, CARRIER_STREAM, fds[i], err);
		if (r < 0) {
			(void)close(fds[i]);
			if (i == 0)
				(void)close(fds[1]);
			break;
		}
		r = connection_new(&ends[i], rt, &carrier,
				   i ? CONNECTION_SERVER : CONNECTION_CLIENT,
				   i ? &rt->self : &server, err);
		if (r < 0) {
			if (i == 0)
				(void)close(fds[1]);
			break;
		}
		memset(ends[i]->channels, 0xff, sizeof ends[i]->channels);
		ends[i]->peer.is_owner = true;
		ends[i]->is_stand_in = true;
	}
	if (r < 0 && ends[0]) {
		connection_break(ends[0], r, "no other end");
		connection_unref(ends[0]);
	}
	*ret_conn = ends[0];
	return r;
}

static bool can_stand_in(const struct linked_service *service)
{
	for (size_t i = 0; i < service->n_methods; i++)
		if (!(service->methods[i]->method.flags & CELL_METHOD_NO_STAND_IN))
			return true;
	return false;
}

int linked_connect(struct runtime *rt, struct cell_call *call, const char *cell,
		   struct connection **ret_conn)
{
	struct cell_error *err = &call->root->error;
	struct linked_service *service;
	int r = 0;

	if (!rt->linked && rt->records && rt->records != rt->records_end)
		r = linked_new(rt, rt->records, rt->records_end, err);
	if (r < 0)
		return r;
	service = rt->linked ? linked_find(rt->linked, cell) : NULL;
	if (!service || !can_stand_in(service))
		return LINKED_NONE;
	r = is_instance_of(rt, call, cell);
	if (r != 0)
		return r < 0 ? r : LINKED_NONE;
	/* CALL may be directed to CELL, and the calls of start functions must not be. */
	r = linked_start(rt, cell_to_default(call));
	return r < 0 ? r : join_ends(rt, cell, ret_conn, err);
}

void linked_close(struct runtime *rt, struct cell_call *call)
{
	struct list *at = rt->connections.next;
	int r = 0;

	if (rt->linked->state != LINKED_STARTED)
		return;
	while (at != &rt->connections) {
		struct connection *conn = list_entry(at, struct connection, all);

		at = at->next;
		if (conn->role == CONNECTION_SERVER)
			connection_break(conn, CELL_CANCELLED, "the program closed it");
	}
	/* Handlers that were waiting find themselves cancelled, and end. */
	if (rt->n_serving > rt->n_idle)
		runtime_drain(rt, CLOSE_WITHIN_NS);
	while (rt->n_serving > rt->n_idle && !rt->must_stop && r == 0)
		r = runtime_wait(rt, call->root, &rt->runner, UINT64_MAX);
	(void)linked_stop(rt, call);
}

const struct linked_hook linked_hook = {
	.connect = linked_connect,
	.check = linked_check,
	.check_health = linked_check_health,
	.stop = linked_stop,
	.close = linked_close,
	.free = linked_free,
};
