#include "rpc.h"

#include "info.h"
#include "link.h"
#include "node_data.h"
#include "permit.h"
#include "pulse.h"
#include "spawn.h"
#include "step.h"
#include "tracing.h"
#include "watch.h"

#include <cell/internal/clock.h>
#include <cell/internal/foreign.h>
#include <core.cell.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CONTROL_VERSION    1
#define INSTANCES_PER_PAGE 16

/* ---- joining -------------------------------------------------------------------------- */

static void welcome_limit(const struct process *process, const struct cell_manifest *manifest,
			  struct core_welcome *welcome)
{
	struct core_limits *limits =
		cell_arena_calloc(&process->daemon->arena, 1, sizeof *limits);

	if (!limits || !manifest)
		return;
	limits->connections = manifest->connections;
	limits->payload_bytes = manifest->payload_bytes;
	limits->call_timeout_ms = manifest->call_timeout_ns / MS;
	limits->drain_timeout_ms = manifest->drain_timeout_ns / MS;
	welcome->limits = limits;
}

static void welcome_fill(const struct process *process, struct core_welcome *welcome)
{
	const struct kernel_instance *instance = process->asker.instance;
	const struct kernel_command *command = process->asker.command;

	welcome->version = CONTROL_VERSION;
	welcome->node = process->daemon->conf.node;
	welcome->development =
		process->daemon->conf.is_development || process->daemon->conf.is_test;
	welcome->resolver = process->daemon->conf.resolver;
	welcome->uid = process->asker.uid;
	if (instance) {
		welcome->cell = instance->cell->name;
		welcome->instance = instance->id;
		welcome->uid = instance->uid;
		welcome_limit(process, kernel_instance_manifest(instance), welcome);
	} else if (command) {
		welcome->cell = command->manifest->name;
		welcome_limit(process, command->manifest, welcome);
	}
}

static int order_hello(struct order_call *call)
{
	const struct core_hello_request *hello = call->in;
	struct core_welcome *welcome = call->out;

	if (call->process->standing != PROCESS_STRANGER)
		return cell_fail(call->err, CELL_FAILED_PRECONDITION, "Hello was sent twice");
	if (hello->version != CONTROL_VERSION)
		return cell_fail(call->err, CELL_FAILED_PRECONDITION,
				 "cellcore speaks version %d of the control protocol, not %u",
				 CONTROL_VERSION, (unsigned)hello->version);
	welcome_fill(call->process, welcome);
	if (call->process->asker.instance || call->process->asker.uid == KERNEL_COMMAND_UID) {
		call->process->standing = PROCESS_WELCOME;
		return 0;
	}
	call->process->standing = PROCESS_UNPROVEN;
	auth_nonce(call->process->nonce);
	welcome->n_nonce = sizeof call->process->nonce;
	welcome->nonce = call->process->nonce;
	return 0;
}

static int order_authenticate(struct order_call *call)
{
	const struct core_proof *proof = call->in;

	if (call->process->standing != PROCESS_UNPROVEN)
		return cell_fail(call->err, CELL_FAILED_PRECONDITION,
				 "Authenticate was not expected");
	if (!auth_is_proof(proof->mac, proof->n_mac, call->daemon->key,
			   call->process->nonce)) {
		(void)cell_fail(call->err, CELL_UNAUTHENTICATED,
				"wrong proof: use the key in the run directory %s",
				call->daemon->rundir);
		return -EPROTO;
	}
	call->process->standing = PROCESS_WELCOME;
	process_proven(call->process);
	welcome_fill(call->process, call->out);
	return 0;
}

static bool socket_has(int fd, int option, int value)
{
	socklen_t len = sizeof(int);
	int is;

	return getsockopt(fd, SOL_SOCKET, option, &is, &len) == 0 && is == value;
}

static int attach(struct process *asker, struct cell_error *err)
{
	const struct sock_packet *packet = asker->packet;
	struct process *attached;
	int fd, r;

	if (!packet || packet->n_fds != 1 ||
	    !socket_has(packet->fds[0], SO_DOMAIN, AF_UNIX) ||
	    !socket_has(packet->fds[0], SO_TYPE, SOCK_SEQPACKET))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "Attach needs one Unix socket of type SOCK_SEQPACKET");
	r = quota_check(asker->asker.quota, QUOTA_CONNECTIONS, 1, err);
	if (r == 0)
		r = sock_pass_creds(packet->fds[0], err);
	if (r < 0)
		return r;
	fd = fcntl(packet->fds[0], F_DUPFD_CLOEXEC, 0);
	if (fd < 0)
		return cell_fail(err, -errno, "keeping the socket: %s", strerror(errno));
	if (!asker->asker.instance)
		return process_admit(asker->daemon, fd, asker->asker.command, err);
	return process_attach(asker->daemon, fd, asker->asker.instance, &attached, err);
}

static int order_attach(struct order_call *call)
{
	int r;

	if (!call->process->asker.instance && call->process->asker.uid != KERNEL_COMMAND_UID)
		return cell_fail(call->err, CELL_PERMISSION_DENIED,
				 "Attach is for cells of this node");
	r = attach(call->process, call->err);
	if (r < 0)
		cell_log(CELL_LOG_WARN, "control", "thread_refused",
			 "instance=%s reason=\"%s\"", call->process->name,
			 QUOTED(call->err->text));
	return r;
}

static int order_ready(struct order_call *call)
{
	const struct core_ready_note *note = call->in;
	struct kernel_instance *instance = call->process->asker.instance;
	int r;

	if (!call->process->packet || !call->process->packet->has_creds)
		return cell_fail(call->err, CELL_FAILED_PRECONDITION,
				 "Ready came without credentials");
	r = spawn_ready(call->process, &call->process->packet->creds, call->err);
	if (r < 0)
		return r;
	instance->takes_streams = note->streams || note->no_rings;
	instance->no_rings = note->no_rings;
	instance->has_pulse = note->pulse;
	cell_log(CELL_LOG_INFO, "control", "ready", "instance=%s pid=%ld after_ms=%llu",
		 call->process->name, (long)instance->pid,
		 (unsigned long long)((clock_ns(CLOCK_MONOTONIC) - instance->started_ns) /
				      MS));
	if (call->daemon->conf.trace_sample > 0)
		tracing_tell(call->daemon, instance);
	step_ready(&call->daemon->kernel, instance, clock_ns(CLOCK_MONOTONIC));
	return 0;
}

/* ---- connections ---------------------------------------------------------------------- */

/* NULL without memory; then CALL has the error. */
static struct kernel_request *request_new(struct order_call *call, enum kernel_order order,
					  const char *cell)
{
	struct kernel_request *request = calloc(1, sizeof *request);

	if (!request) {
		(void)cell_fail(call->err, -ENOMEM, "an order about '%s'", cell);
		return NULL;
	}
	request->order = order;
	request->asker = &call->process->asker;
	request->call_id = call->frame->call_id;
	request->stream = -1;
	if (call->frame->timeout_ns)
		request->deadline_ns = clock_ns(CLOCK_MONOTONIC) + call->frame->timeout_ns;
	/* A name that is too long must stay invalid, not be cut to another valid one. */
	(void)snprintf(request->cell_name, sizeof request->cell_name,
		       strlen(cell) < sizeof request->cell_name ? "%s" : "%.40s...", cell);
	return request;
}

static int submit(struct order_call *call, struct kernel_request *request)
{
	broker_submit(&call->daemon->kernel, request, clock_ns(CLOCK_MONOTONIC));
	return ORDER_LATER;
}

/* In the name of AS, or (NULL) in the asker's own. */
static int connect_submit(struct order_call *call, const struct core_connect_request *in,
			  const struct core_connect_as_request *as)
{
	struct kernel_request *request;

	if (in->n_not_instances > KERNEL_EXCLUDED_MAX)
		return cell_fail(call->err, CELL_INVALID_ARGUMENT,
				 "%zu instances to leave out, limit %d", in->n_not_instances,
				 KERNEL_EXCLUDED_MAX);
	if (foreign_has_prefix(in->node) && !settings_is_place(in->node))
		return cell_fail(call->err, CELL_INVALID_ARGUMENT,
				 "'%.60s' is not mesh:NAME (" FOREIGN_NAME_RULE "), "
				 "nor a node as `cell discover` shows it",
				 in->node);
	if (in->node[0] && !settings_is_place(in->node))
		return cell_fail(call->err, CELL_INVALID_ARGUMENT,
				 "'%.40s' is not a valid node name", in->node);
	request = request_new(call, KERNEL_CONNECT, in->cell);
	if (!request)
		return -ENOMEM;
	(void)snprintf(request->node, sizeof request->node, "%s", in->node);
	request->instance_id = in->instance;
	request->no_spawn = in->no_spawn;
	request->no_rings = in->no_rings;
	request->wants_shipped = in->shipped;
	request->n_excluded = in->n_not_instances;
	if (in->n_not_instances)
		memcpy(request->excluded, in->not_instances,
		       in->n_not_instances * sizeof request->excluded[0]);
	if (as) {
		(void)snprintf(request->as_node, sizeof request->as_node, "%s", as->node);
		(void)snprintf(request->as_cell, sizeof request->as_cell, "%s", as->cell);
		request->as_owner = as->owner;
		request->as_namesake = as->namesake;
	}
	return submit(call, request);
}

static int order_connect(struct order_call *call)
{
	return connect_submit(call, call->in, NULL);
}

static int order_connect_as(struct order_call *call)
{
	const struct core_connect_as_request *as = call->in;

	if (!as->target || !settings_is_place(as->node) ||
	    (as->cell[0] && !cell_name_is_valid(as->cell)))
		return cell_fail(call->err, CELL_INVALID_ARGUMENT,
				 "ConnectAs needs a target, a node and a cell");
	return connect_submit(call, as->target, as);
}

static int order_closed(struct order_call *call)
{
	const struct core_closed_note *note = call->in;

	for (size_t i = 0; i < note->n_connections; i++)
		(void)link_closed(&call->daemon->kernel, &call->process->asker,
				  note->connections[i]);
	return 0;
}

static int order_answered(struct order_call *call)
{
	const struct core_closed_note *note = call->in;

	for (size_t i = 0; i < note->n_connections; i++)
		node_data_answered(&call->daemon->kernel, &call->process->asker,
				   note->connections[i]);
	return 0;
}

static int order_unanswered(struct order_call *call)
{
	const struct core_closed_note *note = call->in;
	struct kernel *kernel = &call->daemon->kernel;

	for (size_t i = 0; i < note->n_connections; i++) {
		const struct kernel_link *link = link_find(kernel, note->connections[i]);

		/* cell-host reports itself when its program does not answer, or is ill. */
		if (!link || (link->client != &call->process->asker &&
			      link->server != call->process->asker.instance))
			continue;
		link->server->unanswered++;
		pulse_expect(kernel, link->server, clock_ns(CLOCK_MONOTONIC));
		kernel_instance_touch(kernel, link->server);
	}
	return 0;
}

/* ---- lists ---------------------------------------------------------------------------- */

static int order_list_instances(struct order_call *call)
{
	const struct core_list_request *list = call->in;
	struct core_instance_page *page = call->out;
	const struct kernel_instance *instance;
	struct core_instance_info *infos;
	size_t bytes = 0;

	infos = cell_arena_calloc(&call->daemon->arena, INSTANCES_PER_PAGE + 1,
				  sizeof *infos);
	if (!infos)
		return cell_fail(call->err, -ENOMEM, "listing instances");
	page->instances = infos;
	list_walk(instance, &call->daemon->kernel.instances, struct kernel_instance, in_all) {
		if (instance->id <= list->after || instance->state == KERNEL_GONE ||
		    (list->cell[0] && strcmp(list->cell, instance->cell->name) != 0))
			continue;
		info_of_instance(call->daemon, instance, true, &infos[page->n_instances]);
		bytes += PAGE_ITEM_BYTES(core_instance_info_type, &infos[page->n_instances]);
		page->more = bytes > PAGE_BYTES || page->n_instances == INSTANCES_PER_PAGE;
		if (page->more)
			break;
		page->n_instances++;
	}
	return 0;
}

static int order_watch(struct order_call *call)
{
	const struct core_watch_request *watch = call->in;
	int r = watch_add(call->process, watch->cell, call->frame->call_id, call->err);

	return r < 0 ? r : ORDER_LATER;
}

static int order_unwatch(struct order_call *call)
{
	const struct core_watch_request *watch = call->in;

	return watch_remove(call->process, watch->cell, call->err);
}

/* ---- starting and stopping ------------------------------------------------------------ */

int rpc_spawn(struct order_call *call, const char *cell, bool only_if_none)
{
	struct kernel_request *request = request_new(call, KERNEL_SPAWN, cell);

	if (!request)
		return -ENOMEM;
	request->only_if_none = only_if_none;
	return submit(call, request);
}

static int order_spawn_revision(struct order_call *call)
{
	const struct core_spawn_revision_request *spawn = call->in;
	struct kernel_request *request;

	if (spawn->revision == 0)
		return cell_fail(call->err, CELL_INVALID_ARGUMENT, "revisions count from 1");
	request = request_new(call, KERNEL_SPAWN, spawn->cell);
	if (!request)
		return -ENOMEM;
	request->revision = spawn->revision;
	return submit(call, request);
}

static int retire_idle(struct order_call *call, uint64_t drain_ns)
{
	struct kernel_instance *instance = call->process->asker.instance;

	if (!kernel_instance_retire_idle(&call->daemon->kernel, instance, drain_ns,
					 clock_ns(CLOCK_MONOTONIC)))
		return cell_fail(call->err, CELL_FAILED_PRECONDITION, "%s must stay up",
				 instance->cell->name);
	cell_log(CELL_LOG_INFO, "spawn", "idle", "instance=%s", call->process->name);
	info_of_instance(call->daemon, instance, false, call->out);
	return 0;
}

static int order_retire(struct order_call *call)
{
	const struct core_retire_request *retire = call->in;
	uint64_t drain_ns = retire->drain_ms < UINT64_MAX / MS ? retire->drain_ms * MS : 0;
	struct kernel_request *request;

	if (!retire->cell[0] && call->process->asker.instance)
		return retire_idle(call, drain_ns);
	request = request_new(call, KERNEL_RETIRE, retire->cell);
	if (!request)
		return -ENOMEM;
	request->instance_id = retire->instance;
	request->drain_ns = drain_ns;
	request->kill = retire->kill;
	return submit(call, request);
}

static int order_shutdown(struct order_call *call)
{
	const struct core_shutdown_request *shutdown = call->in;
	uint64_t grace_ms =
		shutdown->drain_ms ? shutdown->drain_ms : CELL_SHUTDOWN_TIMEOUT_MS;

	daemon_stop(call->daemon,
		    grace_ms < UINT64_MAX / MS / 2 ? grace_ms * MS : UINT64_MAX / 2);
	return 0;
}

/* ---- permits -------------------------------------------------------------------------- */

static int order_require_permits(struct order_call *call)
{
	call->process->asker.instance->gives_permits = true;
	return 0;
}

/* NULL: CALL has the error. */
static struct kernel_instance *permit_holder(struct order_call *call, uint64_t id)
{
	const struct kernel *kernel = &call->daemon->kernel;
	struct kernel_instance *instance;

	list_walk(instance, &kernel->instances, struct kernel_instance, in_all)
		if (instance->id == id && instance->has_process &&
		    !kernel_cell_part(kernel, instance->cell))
			return instance;
	(void)cell_fail(call->err, CELL_NOT_FOUND, "no instance %" PRIu64 " takes a permit",
			id);
	return NULL;
}

static int order_get_permit(struct order_call *call)
{
	const struct core_permit_request *request = call->in;
	const struct kernel_instance *instance = permit_holder(call, request->instance);

	if (!instance)
		return call->err->code;
	*(struct core_permit *)call->out = (struct core_permit){
		.instance = instance->id,
		.until_ns = instance->permit.until_ns,
		.ticket = instance->permit.ticket,
		.awaited = instance->permit.is_awaited,
		.ending = instance->state == KERNEL_DRAINING ||
			  call->daemon->kernel.is_stopping,
	};
	return 0;
}

static int order_grant_permit(struct order_call *call)
{
	const struct core_permit *permit = call->in;
	struct kernel_instance *instance = permit_holder(call, permit->instance);

	if (!instance)
		return call->err->code;
	permit_grant(&call->daemon->kernel, instance, permit->ticket, permit->until_ns,
		     clock_ns(CLOCK_MONOTONIC));
	return 0;
}

static int order_deny_permit(struct order_call *call)
{
	const struct core_permit_denial *denial = call->in;
	struct kernel_instance *instance = permit_holder(call, denial->instance);
	struct cell_error why;

	if (!instance)
		return call->err->code;
	(void)cell_fail(&why, denial->elsewhere ? CELL_ALREADY_EXISTS : CELL_UNAVAILABLE,
			"%s", denial->reason);
	permit_deny(&call->daemon->kernel, instance, &why, clock_ns(CLOCK_MONOTONIC));
	return 0;
}

const struct order kernel_orders[] = {
	{ "Hello", order_hello, ORDER_STRANGER },
	{ "Authenticate", order_authenticate, ORDER_STRANGER },
	{ "Attach", order_attach, ORDER_STRANGER },
	{ "Ready", order_ready, ORDER_SPAWNED },
	{ "Connect", order_connect, ORDER_WELCOME },
	{ "Closed", order_closed, ORDER_WELCOME },
	{ "Unanswered", order_unanswered, ORDER_WELCOME },
	{ "Answered", order_answered, ORDER_SPAWNED },
	{ "ConnectAs", order_connect_as, ORDER_SPAWNED },
	{ "ListInstances", order_list_instances, ORDER_WELCOME },
	{ "Watch", order_watch, ORDER_WELCOME },
	{ "Unwatch", order_unwatch, ORDER_WELCOME },
	{ "Retire", order_retire, ORDER_WELCOME },
	{ "SpawnRevision", order_spawn_revision, ORDER_RESOLVER },
	{ "RequirePermits", order_require_permits, ORDER_RESOLVER },
	{ "GetPermit", order_get_permit, ORDER_RESOLVER },
	{ "GrantPermit", order_grant_permit, ORDER_RESOLVER },
	{ "DenyPermit", order_deny_permit, ORDER_RESOLVER },
	{ "Shutdown", order_shutdown, ORDER_OWNER },
	{ .name = NULL },
};
