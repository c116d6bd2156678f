#include "route.h"

#include "choice.h"
#include "instance.h"
#include "node_data.h"
#include "remote.h"
#include "request.h"
#include "rights.h"

#include <cell/internal/guess.h>
#include <cell/internal/node.h>
#include <cell/internal/optional.h>
#include <errno.h>
#include <inttypes.h>
#include <string.h>

static void connect_wait(struct kernel *kernel, struct kernel_request *request,
			 struct kernel_cell *cell, uint64_t now_ns)
{
	/* It waits already, and keeps its deadline. */
	if (request->is_pending && !list_is_empty(&request->in_wait))
		return;
	request_wait(kernel, request, &cell->waiting,
		     now_ns + kernel_ready_timeout_ns(cell->manifest));
}

/* The client asked for a specific instance, which cannot take it now. */
static void connect_certain(struct kernel *kernel, struct kernel_request *request,
			    struct kernel_cell *cell, uint64_t now_ns)
{
	const struct kernel_instance *instance =
		kernel_instance_find(cell, request->instance_id);

	if (!instance || !instance->has_process)
		request_refuse(kernel, request, CELL_NOT_FOUND,
			       "%s/%" PRIu64 " is not running", cell->name,
			       request->instance_id);
	else if (instance->state == KERNEL_STARTING)
		connect_wait(kernel, request, cell, now_ns);
	else if (instance->state == KERNEL_DRAINING)
		request_refuse(kernel, request, CELL_UNAVAILABLE, "%s/%" PRIu64 " is ending",
			       cell->name, request->instance_id);
	else if (!rights_admit(instance, request))
		request_refuse(kernel, request, CELL_PERMISSION_DENIED,
			       "[serves] of %s/%" PRIu64 " does not name this caller",
			       cell->name, request->instance_id);
	else if (request_wants_stream(request) && !instance->takes_streams)
		request_refuse(kernel, request, CELL_FAILED_PRECONDITION,
			       "%s takes no Unix streams", cell->name);
	else
		request_refuse(kernel, request, CELL_RESOURCE_EXHAUSTED,
			       "%s/%" PRIu64 " has %" PRIu32 " connections, no room for more",
			       cell->name, request->instance_id, instance->n_held);
}

/* A caller may get an instance's goaway before we notice anything. */
static bool is_dying(const struct kernel_instance *instance,
		     const struct kernel_request *request)
{
	return instance->state == KERNEL_DRAINING ||
	       (instance->state == KERNEL_READY && choice_excludes(request, instance));
}

/* The new instance replaces a dying one, whose end must then start no other. */
static void replace_dying(struct kernel_cell *cell, const struct kernel_request *request)
{
	struct kernel_instance *instance;

	list_walk(instance, &cell->instances, struct kernel_instance, in_cell) {
		if (!is_dying(instance, request) || instance->was_asked_to_end ||
		    instance->is_replaced)
			continue;
		instance->is_replaced = true;
		return;
	}
}

static void connect_start(struct kernel *kernel, struct kernel_request *request,
			  struct kernel_cell *cell, uint64_t now_ns)
{
	if (quota_activate(request->quota, now_ns, &request->err) < 0) {
		request_fail(kernel, request);
		return;
	}
	if (list_is_empty(&cell->instances))
		cell->is_on_demand = true;
	replace_dying(cell, request);
	if (!kernel_cell_start(kernel, cell, &cell->supervise, now_ns)) {
		request_refuse(kernel, request, -ENOMEM, "no memory to start %s", cell->name);
		return;
	}
	connect_wait(kernel, request, cell, now_ns);
}

void route_refuse_disabled(struct kernel *kernel, struct kernel_request *request,
			   const struct kernel_cell *cell, int code)
{
	if (cell->is_held) {
		request_refuse(kernel, request, code, "%s " KERNEL_HELD_REASON, cell->name);
		return;
	}
	request_refuse(kernel, request, code,
		       "%s is disabled on %s; `cell enable %s` lets it run again", cell->name,
		       kernel->conf->node, cell->name);
}

/* The instance that will be started again first, or NULL. */
static const struct kernel_instance *next_restart(const struct kernel_cell *cell)
{
	const struct kernel_instance *next = NULL, *instance;

	list_walk(instance, &cell->instances, struct kernel_instance, in_cell)
		if (instance->state == KERNEL_BACKOFF &&
		    (!next || instance->deadline_ns < next->deadline_ns))
			next = instance;
	return next;
}

/* Nothing starts before PAUSED's deadline. */
static void refuse_paused(struct kernel *kernel, struct kernel_request *request,
			  const struct kernel_instance *paused, uint64_t now_ns)
{
	uint64_t left_ns = paused->deadline_ns > now_ns ? paused->deadline_ns - now_ns : 0;

	request_refuse(kernel, request, CELL_UNAVAILABLE,
		       "%s keeps ending: %s; it is tried again in %" PRIu64
		       " s, or now by `cell run %s`",
		       paused->cell->name, paused->reason, left_ns / (1000 * MS) + 1,
		       paused->cell->name);
}

/* A caller never starts a deployed cell. */
static void connect_deployed(struct kernel *kernel, struct kernel_request *request,
			     struct kernel_cell *cell, uint64_t now_ns)
{
	if (remote_may_ask(kernel, request))
		remote_ask(kernel, request, now_ns);
	else if (next_restart(cell) || kernel_cell_in_state(cell, KERNEL_STARTING))
		connect_wait(kernel, request, cell, now_ns);
	else
		request_refuse(kernel, request, CELL_UNAVAILABLE,
			       "%s is deployed, but no instance on %s takes this connection; "
			       "`cell ps --mesh` shows where it runs",
			       cell->name, kernel->conf->node);
}

/* No instance can take the request now: wait for one, start one, or refuse. */
static void connect_later(struct kernel *kernel, struct kernel_request *request,
			  struct kernel_cell *cell, uint64_t now_ns)
{
	const struct kernel_instance *failed = kernel_cell_in_state(cell, KERNEL_FAILED);
	const struct kernel_instance *ready = kernel_cell_in_state(cell, KERNEL_READY);
	const struct kernel_instance *next = next_restart(cell);

	if (request->instance_id)
		connect_certain(kernel, request, cell, now_ns);
	else if (request_wants_stream(request) && ready && !ready->takes_streams)
		request_refuse(kernel, request, CELL_FAILED_PRECONDITION,
			       "%s takes no Unix streams", cell->name);
	else if (kernel->is_stopping)
		request_refuse(kernel, request, CELL_UNAVAILABLE,
			       "%s is not available: the node stops", cell->name);
	else if (cell->has_deployment)
		connect_deployed(kernel, request, cell, now_ns);
	else if (next && next->deadline_ns > now_ns + CELL_CONNECT_TIMEOUT_MS * MS &&
		 kernel_cell_running(cell) == 0)
		refuse_paused(kernel, request, next, now_ns); /* no caller waits so long */
	else if (next || kernel_cell_in_state(cell, KERNEL_STARTING))
		connect_wait(kernel, request, cell, now_ns);
	else if (cell->broken.code < 0)
		request_refuse(kernel, request, CELL_FAILED_PRECONDITION, "%s",
			       cell->broken.text);
	else if (!cell->manifest || cell->is_gone)
		request_refuse(kernel, request, CELL_UNAVAILABLE,
			       "%s has no manifest any more", cell->name);
	else if (failed && failed->deadline_ns)
		refuse_paused(kernel, request, failed, now_ns);
	else if (failed)
		request_refuse(kernel, request, CELL_UNAVAILABLE,
			       "%s has failed: %s; `cell run %s` tries again", cell->name,
			       failed->reason, cell->name);
	else if (request->no_spawn)
		request_refuse(kernel, request, CELL_UNAVAILABLE, "%s is not running",
			       cell->name);
	else if ((cell->manifest->is_singleton || kernel_cell_is_passive(kernel, cell)) &&
		 remote_may_ask(kernel, request) && !node_data_is_here(kernel, request))
		remote_ask(kernel, request, now_ns);
	else if (cell->is_disabled)
		route_refuse_disabled(kernel, request, cell, CELL_UNAVAILABLE);
	else if (kernel_cell_is_passive(kernel, cell) && request->as_node[0])
		request_refuse(
			kernel, request, CELL_UNAVAILABLE,
			"%s does not run on %s, which starts it only when told to: `cell deploy %s "
			"--node %s`",
			cell->name, kernel->conf->node, cell->name, kernel->conf->node);
	else if (kernel_cell_is_passive(kernel, cell) && node_data_is_here(kernel, request))
		request_refuse(kernel, request, CELL_UNAVAILABLE,
			       "%s does not run here, but has data on %s; `cell run %s` "
			       "starts it",
			       cell->name, kernel->conf->node, cell->name);
	else if (kernel_cell_is_passive(kernel, cell))
		request_refuse(kernel, request, CELL_UNAVAILABLE,
			       "%s %s, and %s starts it only when told to: `cell run %s`",
			       cell->name,
			       request->node[0] ? "does not run here" : "runs nowhere",
			       kernel->conf->node, cell->name);
	else if (kernel_cell_running(cell) < cell->manifest->max_instances)
		connect_start(kernel, request, cell, now_ns);
	else if (kernel_cell_in_state(cell, KERNEL_DRAINING) ||
		 (ready && choice_excludes(request, ready))) /* it drains on a signal */
		connect_wait(kernel, request, cell, now_ns);
	else
		request_refuse(kernel, request, CELL_RESOURCE_EXHAUSTED,
			       "%s has all of its instances (max-instances = %" PRIu32
			       "), and none "
			       "takes this connection",
			       cell->name, cell->manifest->max_instances);
}

/* Refuse REQUEST if it is meant for a shipped cell, and a user's cell has that name here. */
static bool refuse_namesake(struct kernel *kernel, struct kernel_request *request)
{
	const struct kernel_cell *cell = kernel_cell_find(kernel, request->cell_name);

	if (!request->wants_shipped || !cell || !cell->origin.is_user ||
	    !kernel_cell_is_known(cell))
		return false;
	request_refuse(kernel, request, CELL_FAILED_PRECONDITION,
		       "this needs Cell's own %s, but a user's cell has that name on %s; "
		       "rename that cell to use both",
		       cell->name, kernel->conf->node);
	return true;
}

void route_local(struct kernel *kernel, struct kernel_request *request,
		 struct kernel_cell *cell, uint64_t now_ns)
{
	struct kernel_instance *server = choice_best(cell, request);

	if (refuse_namesake(kernel, request))
		return;
	if (server)
		request_grant(kernel, request, server, now_ns);
	else
		connect_later(kernel, request, cell, now_ns);
}

int route_unknown(const struct kernel *kernel, const char *name, struct cell_error *err)
{
	const char *advice = optional_advice_for_cell(name);
	struct guess guess = { .word = name };

	if (advice)
		return cell_fail(err, CELL_NOT_FOUND, "no cell '%s' here; %s", name, advice);
	for (size_t i = 0; i < kernel->n_cells; i++)
		if (kernel_cell_is_known(kernel->cells[i]))
			guess_try(&guess, kernel->cells[i]->name);
	if (guess.best)
		return cell_fail(err, CELL_NOT_FOUND, "no cell '%s' here; did you mean '%s'?",
				 name, guess.best);
	return cell_fail(
		err, CELL_NOT_FOUND,
		"no cell '%s' here; `cell new %s` makes one, and `cell registry search %s` "
		"looks for a package",
		name, name, name);
}

/* Whether the resolver chooses where REQUEST goes, though this node knows CELL. */
static bool resolver_chooses(struct kernel *kernel, const struct kernel_request *request,
			     const struct kernel_cell *cell)
{
	if (cell->has_deployment)
		return true;
	return cell->origin.yields && request_seeks_namesake(kernel, request) &&
	       remote_resolver_is_up(kernel);
}

void route_by_name(struct kernel *kernel, struct kernel_request *request, uint64_t now_ns)
{
	struct kernel_cell *cell = kernel_cell_find(kernel, request->cell_name);
	bool is_known = cell && kernel_cell_is_known(cell);

	if (request->instance_id & CELL_PLACE_PREFERRED) {
		/* The client's gateway has it connect again. */
		if (!choice_grant(kernel, request, request->instance_id, now_ns))
			request_refuse(kernel, request, CELL_UNAVAILABLE,
				       "no instance of %s on %s takes this connection",
				       request->cell_name, kernel->conf->node);
	} else if (!is_known && !request->node[0] && node_data_is_here(kernel, request)) {
		request_refuse(
			kernel, request, CELL_UNAVAILABLE,
			"%s has data on %s, but is not installed there; install it again",
			request->cell_name, kernel->conf->node);
	} else if (remote_may_ask(kernel, request) &&
		   (!is_known || resolver_chooses(kernel, request, cell))) {
		remote_ask(kernel, request, now_ns);
	} else if (is_known) {
		route_local(kernel, request, cell, now_ns);
	} else {
		(void)route_unknown(kernel, request->cell_name, &request->err);
		request_fail(kernel, request);
	}
}

static void wanted_record(struct kernel *kernel, const struct kernel_request *request)
{
	const struct kernel_cell *cell = kernel_cell_find(kernel, request->cell_name);
	struct kernel_instance *client = request->asker->instance;

	for (size_t i = 0; client && i < KERNEL_WANTED_MAX; i++) {
		if (!client->wanted[i] || client->wanted[i] == cell) {
			client->wanted[i] = cell;
			return;
		}
	}
}

void route_submit(struct kernel *kernel, struct kernel_request *request, uint64_t now_ns)
{
	const bool is_elsewhere =
		request->node[0] && strcmp(request->node, kernel->conf->node) != 0;

	kernel_look_up(kernel, request->cell_name);
	if (!is_elsewhere && request->wants_shipped)
		wanted_record(kernel, request);
	if (!is_elsewhere && refuse_namesake(kernel, request))
		return;
	if (rights_connect(kernel, request) < 0)
		request_fail(kernel, request);
	else if (is_elsewhere)
		remote_submit(kernel, request, now_ns);
	else
		route_by_name(kernel, request, now_ns);
}
