#include <cell/internal/node.h>

#include "callstate.h"
#include "client.h"
#include "../base/clock.h"
#include "connection.h"
#include "server.h"

#include <cell/cell.h>
#include <cell/defaults.h>
#include <core.cell.h>
#include <poll.h>
#include <steering.cell.h>
#include <string.h>
#include <unistd.h>

#define RESOLVE_METHOD "cell.core.v1.Instance/Resolve"

/* What cellcore asks and tells only those that play a part for the node. */

void cell_idle_begin(struct cell_call *call)
{
	call->root->rt->n_idle++;
	runtime_check_drained(call->root->rt);
}

void cell_idle_end(struct cell_call *call)
{
	call->root->rt->n_idle--;
}

void cell_on_batch(struct cell_call *call, cell_batch_fn *fn, void *userdata)
{
	if (call->root->rt)
		call->root->rt->batch = (struct runtime_hook){ (void (*)(void))fn, userdata };
}

uint64_t cell_frames_read(const struct cell_call *call)
{
	return call->root->rt->stats.frames_in;
}

bool cell_frames_wait(const struct cell_call *call)
{
	const struct runtime *rt = call->root->rt;
	struct pollfd cold = { .fd = rt->waits, .events = POLLIN };

	if (!list_is_empty(&rt->dirty))
		return true;
	for (struct list *at = rt->hot.next; at != &rt->hot; at = at->next) {
		const struct carrier *carrier = &list_entry(at, struct connection, hot)->carrier;

		if (carrier_is_ready(carrier) ||
		    (carrier->kind == CARRIER_STREAM && carrier->rx_at < carrier->rx_end))
			return true;
	}
	return poll(&cold, 1, 0) != 0;
}

uint64_t cell_caller_has_read(const struct cell_call *call, uint64_t *ret_sent)
{
	const struct connection *conn =
		call->root->is_served
			? cell_container_of(call->root, struct served, root)->conn
			: NULL;

	*ret_sent = 0;
	if (!conn || conn->is_broken || conn->carrier.kind != CARRIER_RING)
		return 0;
	*ret_sent = conn->carrier.ring.tx_published;
	return ring_peer_head(&conn->carrier.ring);
}

void cell_on_resolve(struct cell_call *call, cell_resolve_fn *fn, void *userdata)
{
	static struct cell_method with_caller;
	struct runtime *rt = call->root->rt;
	struct method_entry *entry;

	if (!rt)
		return;
	rt->part.resolve = (struct runtime_hook){ (void (*)(void))fn, userdata };
	entry = server_find(rt, CELL_CHANNEL_APP, cell_method_hash(RESOLVE_METHOD));
	with_caller = *entry->method;
	with_caller.in = &steering_question_type;
	entry->method = &with_caller;
}

void cell_on_instance(struct cell_call *call, cell_instance_fn *fn, void *userdata)
{
	if (call->root->rt)
		call->root->rt->part.instance = (struct runtime_hook){ (void (*)(void))fn, userdata };
}

void cell_on_carry(struct cell_call *call, cell_carry_fn *fn, void *userdata)
{
	if (call->root->rt)
		call->root->rt->part.carry = (struct runtime_hook){ (void (*)(void))fn, userdata };
}

int node_resolve(struct cell_call *call, void *self, const struct core_resolve_request *in,
		 struct core_resolve_answer *out)
{
	const struct runtime_hook *hook = &((struct runtime *)self)->part.resolve;
	/* cell_on_resolve() has changed the type of the request. */
	const struct steering_question *question = (const void *)in;
	struct cell_place *place = cell_arena_calloc(cell_arena(call), 1, sizeof *place);
	int r;

	if (!hook->fn)
		return call_refuse(call, CELL_UNIMPLEMENTED, "this is not a resolver");
	if (!place)
		return call_refuse(call, -ENOMEM, "looking for '%s'", question->cell);
	r = ((cell_resolve_fn *)hook->fn)(call, hook->userdata, question->cell,
					  question->caller, place);
	*out = (struct core_resolve_answer){ .node = place->node, .instance = place->instance };
	return r;
}

void node_instance(struct runtime *rt, const struct core_instance_event *event)
{
	const struct runtime_hook *hook = &rt->part.instance;

	if (hook->fn)
		((cell_instance_fn *)hook->fn)(hook->userdata, event->instance,
					       event->instance ? event->instance->cell : event->cell);
}

bool node_carry(struct runtime *rt, const struct core_introduction *in,
		const struct cell_peer *peer, int fd)
{
	const struct runtime_hook *hook = &rt->part.carry;
	const struct cell_carried carried = {
		.connection = in->connection,
		.node = in->remote->node,
		.cell = in->cell,
		.instance = in->remote->instance,
		.peer = peer,
		.channels = in->channels,
		.is_namesake = in->namesake,
		.wants_shipped = in->shipped,
	};

	if (!hook->fn || in->n_channels != 4)
		return false;
	((cell_carry_fn *)hook->fn)(hook->userdata, &carried, fd);
	return true;
}

int node_ask_descriptor(struct cell_call *call, const struct cell_method *method,
			const void *request, void *answer, int *ret_fd)
{
	uint64_t deadline_ns = deadline_min(call->deadline_ns, clock_coarse_ns() +
						CELL_CONNECT_TIMEOUT_MS * UINT64_C(1000000));
	struct connection *control;
	int fds[SOCK_FDS_MAX];
	size_t n_fds = 0;
	int r;

	r = runtime_control(call->root->rt, call, deadline_ns, &control);
	if (r == 0)
		r = connection_invoke(control, call, method, request, answer, deadline_ns, fds,
				      &n_fds);
	if (r < 0)
		return r;
	if (n_fds != 1) {
		for (size_t i = 0; i < n_fds; i++)
			(void)close(fds[i]);
		return call_refuse(call, CELL_INTERNAL, "cellcore passed %zu descriptors",
				   n_fds);
	}
	*ret_fd = fds[0];
	return 0;
}

int cell_bind_port(struct cell_call *call, const struct core_bind_request *request,
		   int *ret_fd)
{
	return node_ask_descriptor(call, core_method("BindPort"), request,
				   &(struct common_empty){ 0 }, ret_fd);
}

int node_ask_stream(struct cell_call *call, const struct cell_method *method,
		    const void *request, int *ret_fd, uint64_t *ret_connection,
		    bool *ret_passes_ticket)
{
	struct core_connection answer;
	int r = node_ask_descriptor(call, method, request, &answer, ret_fd);

	if (r < 0)
		return r;
	*ret_connection = answer.connection;
	if (ret_passes_ticket)
		*ret_passes_ticket =
			answer.n_channels && answer.channels[0] >> CELL_CHANNEL_TICKET & 1;
	return 0;
}

int cell_connect_as(struct cell_call *call, const char *cell, uint64_t instance,
		    const struct cell_principal *as, int *ret_fd, uint64_t *ret_connection)
{
	struct core_connect_request target = {
		.cell = cell, .instance = instance, .shipped = as->wants_shipped, .node = ""
	};
	struct core_connect_as_request request = { .target = &target,
						   .node = as->node,
						   .cell = as->cell,
						   .owner = as->is_owner,
						   .namesake = as->is_namesake };

	return node_ask_stream(call, core_method("ConnectAs"), &request, ret_fd,
			       ret_connection, NULL);
}

void cell_carried_closed(struct cell_call *call, uint64_t connection)
{
	runtime_say_closed(call->root->rt, connection);
}

void cell_carried_answered(struct cell_call *call, uint64_t connection)
{
	runtime_say_answered(call->root->rt, connection);
}
