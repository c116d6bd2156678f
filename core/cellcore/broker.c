#include "broker.h"

#include "link.h"
#include "pulse.h"
#include "rights.h"

#include <cell/defaults.h>
#include <cell/internal/foreign.h>
#include <cell/internal/guess.h>
#include <cell/message.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define MS UINT64_C(1000000)
/* A part of the node is back in less, unless it is broken: then callers are told. */
#define PART_WAIT_MS 5000

/* ---- orders: how they end ---------------------------------------------------------------- */

static void request_end(struct kernel *kernel, struct kernel_request *request,
			enum kernel_outcome outcome)
{
	list_unlink(&request->in_wait);
	kernel_not_due(kernel, request->deadline_ns);
	if (request->is_pending)
		quota_release(request->quota, QUOTA_PENDING, 1);
	request->is_pending = false;
	request->outcome = outcome;
	list_move(&kernel->outcomes, &request->in_outcomes);
}

/* request->err is filled. */
static void refuse_as_is(struct kernel *kernel, struct kernel_request *request)
{
	kernel->refused += request->order == KERNEL_CONNECT;
	request_end(kernel, request, KERNEL_REFUSED);
}

__attribute__((format(printf, 4, 5)))
static void refuse(struct kernel *kernel, struct kernel_request *request, int code,
		   const char *format, ...)
{
	va_list args;

	va_start(args, format);
	(void)cell_failv(&request->err, code, format, args);
	va_end(args);
	refuse_as_is(kernel, request);
}

/* LIST is what it waits in: a cell's or the kernel's resolving. */
static void request_wait(struct kernel *kernel, struct kernel_request *request, struct list *list,
			 uint64_t deadline_ns)
{
	if (!request->is_pending && quota_charge(request->quota, QUOTA_PENDING, 1, &request->err) < 0) {
		refuse_as_is(kernel, request);
		return;
	}
	request->is_pending = true;
	if (deadline_ns && (!request->deadline_ns || deadline_ns < request->deadline_ns))
		request->deadline_ns = deadline_ns;
	kernel_due(kernel, request->deadline_ns);
	list_move(list, &request->in_wait);
}

struct kernel_request *broker_next_outcome(struct kernel *kernel)
{
	struct kernel_request *request =
		list_first(&kernel->outcomes, struct kernel_request, in_outcomes);

	if (request)
		list_unlink(&request->in_outcomes);
	return request;
}

void broker_request_deinit(struct kernel_request *request)
{
	list_unlink(&request->in_asker);
	quota_unref(request->quota);
	request->quota = NULL;
}

void broker_asker_init(struct kernel_asker *asker)
{
	list_init(&asker->requests);
	list_init(&asker->links);
}

void broker_asker_deinit(struct kernel *kernel, struct kernel_asker *asker)
{
	struct kernel_request *request;
	struct kernel_link *link;

	list_walk(request, &asker->requests, struct kernel_request, in_asker) {
		list_unlink(&request->in_asker);
		request->asker = NULL;
		if (!list_is_empty(&request->in_wait)) {
			(void)cell_fail(&request->err, CELL_CANCELLED, "the asker is gone");
			request_end(kernel, request, KERNEL_REFUSED);
		}
	}
	list_walk(link, &asker->links, struct kernel_link, in_client)
		link_close_client(link);
}

bool broker_cancel(struct kernel *kernel, struct kernel_asker *asker, uint64_t call_id)
{
	struct kernel_request *request;

	list_walk(request, &asker->requests, struct kernel_request, in_asker) {
		if (request->call_id != call_id || list_is_empty(&request->in_wait))
			continue;
		refuse(kernel, request, CELL_CANCELLED, "cancelled by the caller");
		return true;
	}
	return false;
}

/* ---- which instance ----------------------------------------------------------------------- */

static bool request_excludes(const struct kernel_request *request, uint64_t id)
{
	for (size_t i = 0; i < request->n_excluded; i++)
		if (request->excluded[i] == id)
			return true;
	return false;
}

static bool instance_has_room(const struct kernel_instance *instance)
{
	const struct cell_manifest *manifest = instance->cell->manifest;
	uint32_t max = manifest && manifest->connections ? manifest->connections
							 : CELL_CONNECTIONS_MAX;

	return instance->n_held < max;
}

static bool request_wants_stream(const struct kernel_request *request)
{
	return request->stream >= 0 || request->no_rings || kernel_request_crosses(request);
}

/*
 * One that answers; of several the one with the fewest connections, then the one that has
 * waited longest for one.
 */
static bool is_better(const struct kernel_instance *a, const struct kernel_instance *b)
{
	if (pulse_is_missing(a) != pulse_is_missing(b))
		return pulse_is_missing(b);
	return a->n_links < b->n_links || (a->n_links == b->n_links && a->granted < b->granted);
}

static struct kernel_instance *choose(const struct kernel_cell *cell,
				      const struct kernel_request *request)
{
	struct kernel_instance *best = NULL, *instance;

	list_walk(instance, &cell->instances, struct kernel_instance, in_cell) {
		if (instance->state != KERNEL_READY || !instance->asker ||
		    request_excludes(request, instance->id) || !instance_has_room(instance) ||
		    (request_wants_stream(request) && !instance->takes_streams) ||
		    (request->instance_id && request->instance_id != instance->id))
			continue;
		if (!best || is_better(instance, best))
			best = instance;
	}
	return best;
}

static void grant(struct kernel *kernel, struct kernel_request *request,
		  struct kernel_instance *server, uint64_t now_ns)
{
	bool is_stream = request_wants_stream(request) || server->no_rings;
	struct kernel_asker *client = request->asker->is_stream ? NULL : request->asker;

	if (quota_check(request->quota, QUOTA_CONNECTIONS, 1, &request->err) < 0 ||
	    (!is_stream && quota_check(request->quota, QUOTA_RING_BYTES, CELL_RING_CHARGE_BYTES,
				       &request->err) < 0)) {
		refuse_as_is(kernel, request);
		return;
	}
	request->link = link_add(kernel, kernel->next_link++, client, server,
					request->quota, is_stream);
	if (!request->link) {
		refuse(kernel, request, -ENOMEM, "no memory for a connection");
		return;
	}
	request->link_id = request->link->id;
	server->granted = ++kernel->granted;
	pulse_expect(kernel, server, now_ns);
	request_end(kernel, request, KERNEL_GRANTED);
}

/* ---- connect ------------------------------------------------------------------------------- */

static void connect_wait(struct kernel *kernel, struct kernel_request *request,
			 struct kernel_cell *cell, uint64_t now_ns)
{
	uint64_t timeout_ns = cell->manifest && cell->manifest->ready_timeout_ns
				      ? cell->manifest->ready_timeout_ns
				      : CELL_READY_TIMEOUT_MS * MS;

	/* In a queue already: its time runs on. */
	if (request->is_pending && !list_is_empty(&request->in_wait))
		return;
	request_wait(kernel, request, &cell->waiting, now_ns + timeout_ns);
}

/* A certain instance was asked for, and it is not ready. */
static void connect_certain(struct kernel *kernel, struct kernel_request *request,
			    struct kernel_cell *cell, uint64_t now_ns)
{
	const struct kernel_instance *instance = kernel_instance_find(cell, request->instance_id);

	if (!instance || !instance->has_process)
		refuse(kernel, request, CELL_NOT_FOUND, "%s/%" PRIu64 " is not running", cell->name,
		       request->instance_id);
	else if (instance->state == KERNEL_STARTING)
		connect_wait(kernel, request, cell, now_ns);
	else if (instance->state == KERNEL_DRAINING)
		refuse(kernel, request, CELL_UNAVAILABLE, "%s/%" PRIu64 " is ending", cell->name,
		       request->instance_id);
	else if (request_wants_stream(request) && !instance->takes_streams)
		refuse(kernel, request, CELL_FAILED_PRECONDITION, "%s takes no Unix streams",
		       cell->name);
	else
		refuse(kernel, request, CELL_RESOURCE_EXHAUSTED, "%s/%" PRIu64
		       " has %" PRIu32 " connections, no room for more", cell->name,
		       request->instance_id, instance->n_held);
}

/* A cell's instances up to what its manifest wants; NULL if not one could be started. */
static struct kernel_instance *cell_start(struct kernel *kernel, struct kernel_cell *cell,
					  const struct supervise *supervise, uint64_t now_ns)
{
	unsigned running = kernel_cell_running(cell);
	struct kernel_instance *first = kernel_instance_start(kernel, cell, supervise, now_ns);

	if (first)
		first->permit.is_for_caller = true;
	while (first && ++running < cell->manifest->instances)
		if (!kernel_instance_start(kernel, cell, supervise, now_ns))
			break;
	return first;
}

/* What starts now stands in for one that is just dying: its death starts no other. */
static void replace_dying(struct kernel_cell *cell)
{
	struct kernel_instance *instance;

	list_walk(instance, &cell->instances, struct kernel_instance, in_cell) {
		if (instance->state != KERNEL_DRAINING || instance->was_asked_to_end ||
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
		refuse_as_is(kernel, request);
		return;
	}
	replace_dying(cell);
	if (!cell_start(kernel, cell, &cell->supervise, now_ns)) {
		refuse(kernel, request, -ENOMEM, "no memory to start %s", cell->name);
		return;
	}
	connect_wait(kernel, request, cell, now_ns);
}

/* ---- cells of other nodes --------------------------------------------------------------------- */

static bool is_this_node(const struct kernel *kernel, const char *node)
{
	return strcmp(node, kernel->conf->node) == 0;
}

/* Those who answer such questions never ask them: that would be the deadlock. */
static bool has_resolver(const struct kernel *kernel, const struct kernel_request *request)
{
	const struct kernel_instance *asker = request->asker->instance;
	const struct conf *conf = kernel->conf;

	return conf->resolver[0] &&
	       (!asker || (strcmp(asker->cell->name, conf->resolver) != 0 &&
			   strcmp(asker->cell->name, conf->gateway) != 0));
}

static bool may_ask_resolver(const struct kernel *kernel,
			     const struct kernel_request *request)
{
	return has_resolver(kernel, request) && !request->as_node[0] && !request->node[0] &&
	       !request->instance_id && !request->was_resolved;
}

static bool request_is_due(const struct kernel_request *request, uint64_t now_ns)
{
	return request->deadline_ns && now_ns >= request->deadline_ns;
}

/* The cell that REQUEST waits for before it can go on; else it waits for an answer. */
static const char *awaited_part(const struct kernel *kernel, const struct kernel_request *request)
{
	if (request->outcome != KERNEL_WAITS || request->resolve_id)
		return NULL;
	return request->remote.is_set ? kernel->conf->gateway : kernel->conf->resolver;
}

/* Whether PART, the resolver or the gateway, is not there just now and will be. */
static bool part_comes(struct kernel *kernel, const char *part)
{
	const struct kernel_cell *cell;

	kernel_look_up(kernel, part);
	cell = kernel_cell_find(kernel, part);
	if (!cell || !cell->manifest || kernel->is_stopping)
		return false;
	return kernel->is_booting || kernel_cell_in_state(cell, KERNEL_STARTING) ||
	       kernel_cell_in_state(cell, KERNEL_BACKOFF) ||
	       kernel_cell_in_state(cell, KERNEL_DRAINING);
}

/* broker_cell_ready() goes on with it. */
static void part_wait(struct kernel *kernel, struct kernel_request *request, uint64_t now_ns)
{
	request->outcome = KERNEL_WAITS;
	request->resolve_id = 0;
	request->deadline_after_ns = request->deadline_ns;
	request_wait(kernel, request, &kernel->resolving, now_ns + PART_WAIT_MS * MS);
}

/* It waits no more, and the asker's own deadline counts again. */
static void resolving_end(struct kernel *kernel, struct kernel_request *request)
{
	list_unlink(&request->in_wait);
	kernel_not_due(kernel, request->deadline_ns);
	request->deadline_ns = request->deadline_after_ns;
}

static void ask_resolver(struct kernel *kernel, struct kernel_request *request, uint64_t now_ns)
{
	if (!kernel_ready(kernel, kernel->conf->resolver)) {
		if (part_comes(kernel, kernel->conf->resolver))
			part_wait(kernel, request, now_ns);
		else
			refuse(kernel, request, CELL_UNAVAILABLE,
			       "'%s' does not run on this node, and %s, which knows the others, is not running",
			       request->cell_name, kernel->conf->resolver);
		return;
	}
	request->deadline_after_ns = request->deadline_ns;
	request_wait(kernel, request, &kernel->resolving, now_ns + CELL_RESOLVE_TIMEOUT_MS * MS);
	if (!list_is_empty(&request->in_wait)) {
		request->outcome = KERNEL_ASK;
		list_move(&kernel->outcomes, &request->in_outcomes);
	}
}

/* The gateway gets the client; if there is no way to that node, it will say so. */
static void connect_remote(struct kernel *kernel, struct kernel_request *request,
			   const struct kernel_remote *remote, uint64_t now_ns)
{
	struct kernel_instance *gateway = kernel_ready(kernel, kernel->conf->gateway);

	request->remote = *remote;
	if (gateway && gateway->asker && instance_has_room(gateway))
		grant(kernel, request, gateway, now_ns);
	else if (!gateway && part_comes(kernel, kernel->conf->gateway))
		part_wait(kernel, request, now_ns);
	else
		refuse(kernel, request, CELL_UNAVAILABLE, "cell '%s' is on node %s, and %s",
		       request->cell_name, remote->node,
		       gateway			     ? "the gateway has no room for more connections"
		       : kernel->conf->gateway[0] ? "the gateway is not running"
						  : "this node has no gateway");
}

/* Where a request goes whose asker has named the node. */
static struct kernel_remote pinned_place(const struct kernel_request *request)
{
	struct kernel_remote place = { .is_set = true, .instance = request->instance_id };

	memcpy(place.node, request->node, sizeof place.node);
	return place;
}

/* It waited for a part of the node when the table was written, which does not say for which. */
static void part_restore(struct kernel *kernel, struct kernel_request *request)
{
	if (request->node[0] && !foreign_is_mesh(request->node)) {
		request->remote = pinned_place(request);
	} else if (kernel_ready(kernel, kernel->conf->resolver)) {
		request->outcome = KERNEL_ASK;
		list_move(&kernel->outcomes, &request->in_outcomes);
	}
}

/* No caller starts it here. */
static bool is_passive(const struct kernel *kernel, const struct kernel_cell *cell)
{
	return cell->is_disabled || conf_list_has(kernel->conf->passive, cell->name);
}

static void refuse_disabled(struct kernel *kernel, struct kernel_request *request,
			    const struct kernel_cell *cell, int code)
{
	refuse(kernel, request, code,
	       "%s is disabled on %s; `cell enable %s` lets it run again", cell->name,
	       kernel->conf->node, cell->name);
}

/* Nobody can take it now: wait for one that starts, start one, or say why not. */
static void connect_later(struct kernel *kernel, struct kernel_request *request,
			  struct kernel_cell *cell, uint64_t now_ns)
{
	const struct kernel_instance *failed = kernel_cell_in_state(cell, KERNEL_FAILED);
	const struct kernel_instance *ready = kernel_cell_in_state(cell, KERNEL_READY);

	if (request->instance_id)
		connect_certain(kernel, request, cell, now_ns);
	else if (request_wants_stream(request) && ready && !ready->takes_streams)
		refuse(kernel, request, CELL_FAILED_PRECONDITION, "%s takes no Unix streams",
		       cell->name);
	else if (kernel->is_stopping)
		refuse(kernel, request, CELL_UNAVAILABLE, "the node stops, and %s with it", cell->name);
	else if (kernel_cell_in_state(cell, KERNEL_STARTING) ||
		 kernel_cell_in_state(cell, KERNEL_BACKOFF))
		connect_wait(kernel, request, cell, now_ns);
	else if (cell->broken.code < 0)
		refuse(kernel, request, CELL_FAILED_PRECONDITION, "%s", cell->broken.text);
	else if (!cell->manifest || cell->is_gone)
		refuse(kernel, request, CELL_UNAVAILABLE, "%s has no manifest any more", cell->name);
	else if (failed)
		refuse(kernel, request, CELL_UNAVAILABLE,
		       "%s has failed: %s; `cell run %s` tries again", cell->name, failed->reason,
		       cell->name);
	else if (request->no_spawn)
		refuse(kernel, request, CELL_UNAVAILABLE, "%s is not running", cell->name);
	else if ((cell->manifest->is_singleton || is_passive(kernel, cell)) &&
		 may_ask_resolver(kernel, request))
		ask_resolver(kernel, request, now_ns);
	else if (cell->is_disabled)
		refuse_disabled(kernel, request, cell, CELL_UNAVAILABLE);
	else if (is_passive(kernel, cell) && request->as_node[0])
		refuse(kernel, request, CELL_UNAVAILABLE,
		       "%s does not run on %s, which starts it only when told to: `cell deploy %s "
		       "--node %s`",
		       cell->name, kernel->conf->node, cell->name, kernel->conf->node);
	else if (is_passive(kernel, cell))
		refuse(kernel, request, CELL_UNAVAILABLE,
		       "%s %s, and %s starts it only when told to: `cell run %s`", cell->name,
		       request->node[0] ? "does not run here" : "runs nowhere",
		       kernel->conf->node, cell->name);
	else if (kernel_cell_running(cell) < cell->manifest->max_instances)
		connect_start(kernel, request, cell, now_ns);
	else if (kernel_cell_in_state(cell, KERNEL_DRAINING) ||
		 (ready && request_excludes(request, ready->id))) /* it drains on a signal */
		connect_wait(kernel, request, cell, now_ns);
	else
		refuse(kernel, request, CELL_RESOURCE_EXHAUSTED,
		       "%s has all of its instances (max-instances = %" PRIu32 "), and none "
		       "takes this connection",
		       cell->name, cell->manifest->max_instances);
}

static void connect_try(struct kernel *kernel, struct kernel_request *request,
			struct kernel_cell *cell, uint64_t now_ns)
{
	struct kernel_instance *server = choose(cell, request);

	if (server)
		grant(kernel, request, server, now_ns);
	else
		connect_later(kernel, request, cell, now_ns);
}

int broker_unknown(const struct kernel *kernel, const char *name, struct cell_error *err)
{
	struct guess guess = { .word = name };

	for (size_t i = 0; i < kernel->n_cells; i++)
		if (kernel_cell_is_known(kernel->cells[i]))
			guess_try(&guess, kernel->cells[i]->name);
	if (guess.best)
		return cell_fail(err, CELL_NOT_FOUND, "no cell '%s' here; did you mean '%s'?",
				 name, guess.best);
	return cell_fail(err, CELL_NOT_FOUND, "no cell '%s' here; `cell new %s` makes one",
			 name, name);
}

static void refuse_unknown(struct kernel *kernel, struct kernel_request *request)
{
	(void)broker_unknown(kernel, request->cell_name, &request->err);
	refuse_as_is(kernel, request);
}

/* Nowhere else: a singleton then starts here, what is not known here does not exist. */
static void connect_nowhere(struct kernel *kernel, struct kernel_request *request, uint64_t now_ns)
{
	struct kernel_cell *cell = kernel_cell_find(kernel, request->cell_name);

	request->was_resolved = true;
	if (cell && kernel_cell_is_known(cell))
		connect_try(kernel, request, cell, now_ns);
	else
		refuse_unknown(kernel, request);
}

static struct kernel_request *resolving_find(struct kernel *kernel, uint64_t id)
{
	struct kernel_request *request;

	list_walk(request, &kernel->resolving, struct kernel_request, in_wait)
		if (request->resolve_id == id && id)
			return request;
	return NULL;
}

/* A cell of another mesh is there or nowhere: one of this mesh never stands in for it. */
static void mesh_resolved(struct kernel *kernel, struct kernel_request *request,
			  const struct kernel_remote *remote, const struct cell_error *why,
			  uint64_t now_ns)
{
	if (remote && foreign_is_node_of(remote->node, request->node))
		connect_remote(kernel, request, remote, now_ns);
	else if (remote)
		refuse(kernel, request, CELL_INTERNAL, "%s named %s, which is no node of %s",
		       kernel->conf->resolver, remote->node, request->node);
	else if (why->code == CELL_DEADLINE_EXCEEDED && !request_is_due(request, now_ns))
		ask_resolver(kernel, request, now_ns);
	else
		refuse(kernel, request,
		       why->code == CELL_DEADLINE_EXCEEDED || why->code >= 0
			       ? CELL_UNAVAILABLE
			       : why->code,
		       "%s", why->text);
}

void broker_resolved(struct kernel *kernel, uint64_t id, const struct kernel_remote *remote,
		     const struct cell_error *why, uint64_t now_ns)
{
	struct kernel_request *request = resolving_find(kernel, id);

	if (!request)
		return;
	resolving_end(kernel, request);
	if (foreign_is_mesh(request->node))
		mesh_resolved(kernel, request, remote, why, now_ns);
	else if (remote && !is_this_node(kernel, remote->node))
		connect_remote(kernel, request, remote, now_ns);
	else if (remote || why->code == CELL_NOT_FOUND)
		connect_nowhere(kernel, request, now_ns);
	else if (why->code == CELL_DEADLINE_EXCEEDED && !request_is_due(request, now_ns))
		ask_resolver(kernel, request, now_ns);
	else
		refuse(kernel, request, CELL_UNAVAILABLE, "%s: looking for '%s': %s",
		       kernel->conf->resolver, request->cell_name, why->text);
}

void broker_unresolved(struct kernel *kernel, struct kernel_request *request,
		       const struct cell_error *why)
{
	refuse(kernel, request, CELL_UNAVAILABLE, "%s could not be asked where '%s' is: %s",
	       kernel->conf->resolver, request->cell_name, why->text);
}

void broker_resolver_lost(struct kernel *kernel)
{
	struct kernel_request *request;

	list_walk(request, &kernel->resolving, struct kernel_request, in_wait) {
		if (awaited_part(kernel, request))
			continue;
		request->outcome = KERNEL_WAITS;
		request->resolve_id = 0;
		list_unlink(&request->in_outcomes);
	}
}

/* Who has waited for the cell PART goes on. */
static void part_ready(struct kernel *kernel, const char *part, uint64_t now_ns)
{
	struct kernel_request *request;

	list_walk(request, &kernel->resolving, struct kernel_request, in_wait) {
		const char *awaited = awaited_part(kernel, request);

		if (!awaited || strcmp(awaited, part) != 0)
			continue;
		resolving_end(kernel, request);
		if (request->remote.is_set)
			connect_remote(kernel, request, &request->remote, now_ns);
		else
			ask_resolver(kernel, request, now_ns);
	}
}

/* The resolver says which node of that mesh has the cell. */
static void connect_mesh(struct kernel *kernel, struct kernel_request *request,
			 uint64_t now_ns)
{
	/* A stream's client gives no deadline, and the resolver may ask for more time. */
	if (!request->deadline_ns)
		request->deadline_ns = now_ns + CELL_CONNECT_TIMEOUT_MS * MS;
	if (request->instance_id)
		refuse(kernel, request, CELL_INVALID_ARGUMENT,
		       "an instance needs its node; `cell discover %s@%s` shows both",
		       request->cell_name, request->node);
	else if (!has_resolver(kernel, request))
		refuse(kernel, request, CELL_FAILED_PRECONDITION,
		       "%s cannot be found without a resolver: `resolver = nucleus` in node.conf",
		       request->node);
	else
		ask_resolver(kernel, request, now_ns);
}

static void connect_submit(struct kernel *kernel, struct kernel_request *request, uint64_t now_ns)
{
	const struct kernel_remote pinned = pinned_place(request);
	struct kernel_cell *cell;

	kernel_look_up(kernel, request->cell_name);
	if (rights_connect(kernel, request) < 0) {
		refuse_as_is(kernel, request);
		return;
	}
	cell = kernel_cell_find(kernel, request->cell_name);
	if (foreign_is_mesh(request->node))
		connect_mesh(kernel, request, now_ns);
	else if (request->node[0] && !is_this_node(kernel, request->node))
		connect_remote(kernel, request, &pinned, now_ns);
	else if (!cell || !kernel_cell_is_known(cell))
		may_ask_resolver(kernel, request) ? ask_resolver(kernel, request, now_ns)
						  : refuse_unknown(kernel, request);
	else
		connect_try(kernel, request, cell, now_ns);
}

/* ---- spawn and retire ------------------------------------------------------------------------ */

/* Whether REQUEST wants any instance, and one that ends has the only place for it. */
static bool spawn_awaits_room(const struct kernel_request *request,
			      const struct kernel_cell *cell)
{
	return request->only_if_none &&
	       kernel_cell_running(cell) >= cell->manifest->max_instances &&
	       kernel_cell_in_state(cell, KERNEL_DRAINING);
}

/* A request that waits without an instance comes here again when one has ended. */
static void spawn_try(struct kernel *kernel, struct kernel_request *request,
		      struct kernel_cell *cell, uint64_t now_ns)
{
	if (!cell || ((!cell->manifest || cell->is_gone) && cell->broken.code == 0)) {
		refuse_unknown(kernel, request);
		return;
	}
	if (cell->broken.code < 0) {
		refuse(kernel, request, CELL_FAILED_PRECONDITION, "%s", cell->broken.text);
		return;
	}
	if (kernel->is_stopping) {
		refuse(kernel, request, CELL_UNAVAILABLE, "the node stops");
		return;
	}
	if (cell->is_disabled) {
		refuse_disabled(kernel, request, cell, CELL_FAILED_PRECONDITION);
		return;
	}
	if (request->only_if_none) {
		request->instance = kernel_cell_in_state(cell, KERNEL_READY);
		if (request->instance) {
			request_end(kernel, request, KERNEL_DONE);
			return;
		}
		request->instance = kernel_cell_in_state(cell, KERNEL_STARTING);
	}
	if (!request->instance && !spawn_awaits_room(request, cell)) {
		kernel_cell_reset(kernel, cell);
		if (kernel_cell_running(cell) >= cell->manifest->max_instances) {
			refuse(kernel, request, CELL_RESOURCE_EXHAUSTED,
			       "%s has all the instances it may have, max-instances is %" PRIu32,
			       cell->name, cell->manifest->max_instances);
			return;
		}
		request->instance = cell_start(kernel, cell, NULL, now_ns);
		if (!request->instance) {
			refuse(kernel, request, -ENOMEM, "no memory to start %s", cell->name);
			return;
		}
	}
	if (!request->is_pending)
		request_wait(kernel, request, &cell->waiting, 0);
}

static void spawn_submit(struct kernel *kernel, struct kernel_request *request, uint64_t now_ns)
{
	kernel_look_up(kernel, request->cell_name);
	spawn_try(kernel, request, kernel_cell_find(kernel, request->cell_name), now_ns);
}

static void retire_one(struct kernel *kernel, struct kernel_request *request,
		       struct kernel_instance *instance, uint64_t now_ns)
{
	request->instance = instance;
	kernel_instance_retire(kernel, instance, request->drain_ns, request->kill,
			       request->kill ? "killed on request" : "retired", now_ns);
}

/* Nothing of what is to be retired has a process any more. */
static bool retire_is_done(const struct kernel_request *request, const struct kernel_cell *cell)
{
	const struct kernel_instance *instance;

	if (request->instance_id)
		return !request->instance->has_process;
	list_walk(instance, &cell->instances, struct kernel_instance, in_cell)
		if (instance->has_process && instance->was_asked_to_end)
			return false;
	return true;
}

/* They waited for a restart that is off now. */
static void connects_retry(struct kernel *kernel, struct kernel_cell *cell, uint64_t now_ns)
{
	struct kernel_request *request;

	list_walk(request, &cell->waiting, struct kernel_request, in_wait)
		if (request->order == KERNEL_CONNECT)
			connect_try(kernel, request, cell, now_ns);
}

static void retire_submit(struct kernel *kernel, struct kernel_request *request, uint64_t now_ns)
{
	struct kernel_cell *cell = kernel_cell_find(kernel, request->cell_name);
	struct kernel_instance *instance;

	if (cell && request->instance_id) {
		instance = kernel_instance_find(cell, request->instance_id);
		if (instance)
			retire_one(kernel, request, instance, now_ns);
	} else if (cell) {
		list_walk(instance, &cell->instances, struct kernel_instance, in_cell)
			retire_one(kernel, request, instance, now_ns);
	}
	if (!request->instance && request->instance_id)
		refuse(kernel, request, CELL_NOT_FOUND, "%s/%" PRIu64 " is not running",
		       request->cell_name, request->instance_id);
	else if (!request->instance)
		refuse(kernel, request, CELL_NOT_FOUND, "%s is not running", request->cell_name);
	else if (retire_is_done(request, cell))
		request_end(kernel, request, KERNEL_DONE);
	else
		request_wait(kernel, request, &cell->waiting, 0);
	if (cell)
		connects_retry(kernel, cell, now_ns);
}

/* A client of another node counts for that one: no node uses up what others may have. */
static void request_begin(struct kernel *kernel, struct kernel_request *request)
{
	request->quota = request->as_node[0] ? kernel_quota_node(kernel, request->as_node) : NULL;
	if (!request->quota) {
		request->quota = request->asker->quota;
		request->quota->refs++;
	}
	list_append(&request->asker->requests, &request->in_asker);
}

void broker_restore(struct kernel *kernel, struct kernel_request *request,
		    struct kernel_cell *cell)
{
	request_begin(kernel, request);
	if (cell && request->instance_id && request->order == KERNEL_RETIRE)
		request->instance = kernel_instance_find(cell, request->instance_id);
	request_wait(kernel, request, cell ? &cell->waiting : &kernel->resolving, 0);
	if (!cell && !request->resolve_id)
		part_restore(kernel, request);
}

void broker_submit(struct kernel *kernel, struct kernel_request *request, uint64_t now_ns)
{
	request_begin(kernel, request);
	if (!cell_name_is_valid(request->cell_name)) {
		refuse(kernel, request, CELL_INVALID_ARGUMENT,
		       "'%s' is no name of a cell: a-z first, then a-z, 0-9 and '-', at most %d",
		       request->cell_name, CELL_NAME_MAX);
	} else if (request->order == KERNEL_CONNECT) {
		connect_submit(kernel, request, now_ns);
	} else if (!rights_spawn(kernel, request->asker)) {
		refuse(kernel, request, CELL_PERMISSION_DENIED,
		       "%s may neither spawn nor retire; `spawn =` in node.conf names who may",
		       request->asker->instance ? request->asker->instance->cell->name
						: "another user's program");
	} else if (request->order == KERNEL_SPAWN) {
		spawn_submit(kernel, request, now_ns);
	} else {
		retire_submit(kernel, request, now_ns);
	}
}

/* ---- what instances do to those who wait --------------------------------------------------------- */

void broker_cell_ready(struct kernel *kernel, struct kernel_instance *instance, uint64_t now_ns)
{
	struct kernel_cell *cell = instance->cell;
	struct kernel_request *request;

	list_walk(request, &cell->waiting, struct kernel_request, in_wait) {
		if (request->order == KERNEL_CONNECT)
			connect_try(kernel, request, cell, now_ns);
		else if (request->order == KERNEL_SPAWN && request->instance == instance)
			request_end(kernel, request, KERNEL_DONE);
	}
	part_ready(kernel, cell->name, now_ns);
}

/* An instance did not come to be ready: those who waited for just that are told why. */
static bool connect_fails_with(const struct kernel_request *request,
			       const struct kernel_instance *instance)
{
	if (request->instance_id)
		return request->instance_id == instance->id;
	return !instance->ready_ns && !instance->was_asked_to_end &&
	       !kernel_cell_in_state(instance->cell, KERNEL_STARTING);
}

static void refuse_ended(struct kernel *kernel, struct kernel_request *request,
			 const struct kernel_instance *instance)
{
	char name[KERNEL_INSTANCE_NAME_MAX];

	refuse(kernel, request, CELL_UNAVAILABLE, "%s ended before it was ready: %s (`cell logs %s`)",
	       kernel_instance_name(instance, name), instance->reason, instance->cell->name);
}

void broker_cell_ended(struct kernel *kernel, struct kernel_instance *instance, uint64_t now_ns)
{
	struct kernel_cell *cell = instance->cell;
	struct kernel_request *request;

	list_walk(request, &cell->waiting, struct kernel_request, in_wait) {
		switch (request->order) {
		case KERNEL_CONNECT:
			if (connect_fails_with(request, instance))
				refuse_ended(kernel, request, instance);
			else
				connect_try(kernel, request, cell, now_ns);
			break;
		case KERNEL_SPAWN:
			if (request->instance == instance)
				refuse_ended(kernel, request, instance);
			else if (!request->instance)
				spawn_try(kernel, request, cell, now_ns);
			break;
		case KERNEL_RETIRE:
			if (!instance->has_process && retire_is_done(request, cell)) {
				if (!request->instance_id)
					request->instance = instance;
				request_end(kernel, request, KERNEL_DONE);
			}
			break;
		}
	}
}

void broker_cell_denied(struct kernel *kernel, struct kernel_cell *cell,
			const struct cell_error *why)
{
	struct kernel_request *request;

	list_walk(request, &cell->waiting, struct kernel_request, in_wait) {
		request->was_resolved = false;
		if (request->order == KERNEL_SPAWN)
			refuse(kernel, request, why->code, "%s", why->text);
		else if (request->order == KERNEL_CONNECT &&
			 (why->code != CELL_ALREADY_EXISTS ||
			  !may_ask_resolver(kernel, request)))
			refuse(kernel, request, CELL_UNAVAILABLE, "%s", why->text);
	}
}

void broker_stop(struct kernel *kernel)
{
	struct kernel_request *request;

	for (size_t i = 0; i < kernel->n_cells; i++)
		list_walk(request, &kernel->cells[i]->waiting, struct kernel_request, in_wait)
			if (request->order != KERNEL_RETIRE)
				refuse(kernel, request, CELL_UNAVAILABLE, "the node stops");
	list_walk(request, &kernel->resolving, struct kernel_request, in_wait)
		if (awaited_part(kernel, request))
			refuse(kernel, request, CELL_UNAVAILABLE, "the node stops");
}

/* ---- time ------------------------------------------------------------------------------------ */

static void request_timeout(struct kernel *kernel, struct kernel_request *request,
			    const struct kernel_cell *cell)
{
	const struct kernel_instance *backoff = kernel_cell_in_state(cell, KERNEL_BACKOFF);

	if (backoff)
		refuse(kernel, request, CELL_UNAVAILABLE, "%s waits to be started again: %s",
		       cell->name, backoff->reason);
	else
		refuse(kernel, request, CELL_DEADLINE_EXCEEDED, "%s did not become %s in time",
		       cell->name, request->order == KERNEL_RETIRE ? "gone" : "ready");
}

static void resolving_timeout(struct kernel *kernel, struct kernel_request *request)
{
	const char *part = awaited_part(kernel, request);

	if (part)
		refuse(kernel, request, CELL_UNAVAILABLE,
		       "'%s' does not run on this node, and %s, which %s, is not running",
		       request->cell_name, part,
		       request->remote.is_set ? "leads to the others" : "knows the others");
	else
		refuse(kernel, request, CELL_UNAVAILABLE, "%s did not say within %d ms where '%s' is",
		       kernel->conf->resolver, CELL_RESOLVE_TIMEOUT_MS, request->cell_name);
}

void broker_tick(struct kernel *kernel, uint64_t now_ns)
{
	struct kernel_request *request;

	for (size_t i = 0; i < kernel->n_cells; i++)
		list_walk(request, &kernel->cells[i]->waiting, struct kernel_request, in_wait)
			if (request_is_due(request, now_ns))
				request_timeout(kernel, request, kernel->cells[i]);
	list_walk(request, &kernel->resolving, struct kernel_request, in_wait)
		if (request_is_due(request, now_ns))
			resolving_timeout(kernel, request);
}

void broker_due(struct kernel *kernel)
{
	const struct kernel_request *request;

	for (size_t i = 0; i < kernel->n_cells; i++)
		list_walk(request, &kernel->cells[i]->waiting, struct kernel_request, in_wait)
			kernel_due(kernel, request->deadline_ns);
	list_walk(request, &kernel->resolving, struct kernel_request, in_wait)
		kernel_due(kernel, request->deadline_ns);
}
