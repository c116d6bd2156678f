/* What cellcore tells a process: the service Instance of proto/core.proto. */
#include "../base/clock.h"
#include "../transport/sock.h"
#include "control.h"
#include "deployed.h"
#include "hooks.h"
#include "loop.h"
#include "server.h"
#include "tracer.h"

#include <cell/cell.h>
#include <cell/facts.h>
#include <cell/internal/facts.h>
#include <cell/internal/namesake.h>
#include <cell/internal/node.h>
#include <string.h>
#include <unistd.h>

#include <core.cell.h>

/* The descriptors of the packet this handler runs for; they are the handler's now. */
static size_t take_fds(struct cell_call *call, int *fds)
{
	struct served *served = list_entry(call->root, struct served, root);
	size_t n = served->n_fds;

	memcpy(fds, served->fds, sizeof served->fds);
	served->n_fds = 0;
	return n;
}

bool cell_caller_is_namesake(const struct cell_call *call)
{
	return call->root->is_served &&
	       list_entry(call->root, struct served, root)->conn->is_namesake;
}

const struct facts *facts_of_caller(const struct cell_call *call)
{
	if (!call->root->is_served || cell_caller_is_namesake(call))
		return NULL;
	return facts_shipped(call->root->peer->cell);
}

bool facts_caller_is(const struct cell_call *call, const char *name)
{
	const struct facts *facts = facts_of_caller(call);

	return facts && strcmp(facts->name, name) == 0;
}

void cell_confine_fellows(struct cell_call *call)
{
	if (call->root->rt)
		call->root->rt->confines_fellows = true;
}

static int introduce(struct cell_call *call, void *self, const struct core_introduction *in)
{
	struct runtime *rt = self;
	struct cell_peer peer = control_peer(in->peer);
	struct connection *conn;
	int fds[SOCK_FDS_MAX];
	size_t n_fds = take_fds(call, fds);
	int r;

	if (in->remote && n_fds == 1 && node_carry(rt, in, &peer, fds[0]))
		return 0;
	r = runtime_adopt(rt, fds, n_fds, in->stream, CONNECTION_SERVER, &peer,
			  in->connection, in->channels, in->n_channels, &conn,
			  &call->root->error);
	if (r < 0) {
		cell_log(CELL_LOG_WARN, "control", "introduction_failed",
			 "peer=%s reason=\"%s\"", peer.cell, call->root->error.text);
		runtime_say_closed(rt, in->connection);
		return r;
	}
	conn->speaks_for = in->peer && in->peer->speaks_for;
	if (rt->confines_fellows && peer.is_outside && strcmp(peer.cell, rt->cell) == 0 &&
	    strcmp(peer.node, rt->node) != 0) {
		conn->channels[0] &= 1u << CELL_CHANNEL_CONSENSUS;
		conn->channels[1] = conn->channels[2] = conn->channels[3] = 0;
	}
	conn->is_namesake = in->namesake;
	conn->is_movable = in->movable;
	conn->fresh_ns = clock_fast_ns();
	if (rt->is_draining)
		runtime_say_goaway(rt);
	return 0;
}

static int drain(struct cell_call *call, void *self, const struct core_drain_order *in)
{
	struct runtime *rt = self;

	(void)call;
	runtime_drain(rt, in->timeout_ms ? in->timeout_ms * 1000000 : rt->drain_timeout_ns);
	return 0;
}

/* That it runs is the answer. */
static int pulse(struct cell_call *call, void *self)
{
	(void)call;
	(void)self;
	return 0;
}

static int event(struct cell_call *call, void *self, const struct core_instance_event *in)
{
	(void)call;
	node_instance(self, in);
	if (!&pool_hook)
		return 0;
	/* A pool must not mix a user's cell with the shipped one of that name. */
	if (in->instance && in->instance->state == CORE_INSTANCE_STATE_READY &&
	    labels_yield(in->instance->labels, in->instance->n_labels))
		return 0;
	if (in->instance)
		pool_hook.event(self, in->instance->cell, in->instance->instance,
				(int)in->instance->state);
	else
		pool_hook.forget(self, in->cell); /* events were lost; what exists follows */
	return 0;
}

static int log_source(struct cell_call *call, void *self,
		      const struct core_log_source_note *in)
{
	struct runtime *rt = self;
	int fds[SOCK_FDS_MAX];
	size_t n_fds = take_fds(call, fds);

	if (n_fds != 1 || !rt->on_log_source) {
		for (size_t i = 0; i < n_fds; i++)
			(void)close(fds[i]);
		return call_refuse(call, CELL_UNIMPLEMENTED, "this is not a log cell");
	}
	rt->on_log_source(rt->log_source_userdata, in->cell, in->instance, in->pid,
			  in->rate_lines, in->file_bytes, fds[0]);
	return 0;
}

const struct core_instance_handlers control_handlers = {
	.introduce = introduce,
	.drain = drain,
	.pulse = pulse,
	.event = event,
	.log_source = log_source,
	.resolve = node_resolve,
	.deployed = deployed_note,
	.tracing = tracer_note,
};
