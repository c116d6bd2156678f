#include "remote.h"

#include "choice.h"
#include "link.h"
#include "node_data.h"
#include "request.h"

#include <cell/internal/foreign.h>
#include <cell/internal/node.h>
#include <string.h>

/* A part of the node restarts in less time, unless it is broken. */
#define PART_WAIT_MS 5000
/* The resolver named an instance here that has ended. It hears of that in this time. */
#define ASK_AGAIN_MS 20
/* A refusal at the caller's deadline would race with the caller's own timer. */
#define REFUSE_EARLY_MS 500

/* The resolver and the gateway answer such questions. If they asked, they would deadlock. */
static bool has_resolver(const struct kernel *kernel, const struct kernel_request *request)
{
	const struct kernel_instance *asker = request->asker->instance;
	const struct settings *conf = kernel->conf;

	return conf->resolver[0] &&
	       (!asker || (strcmp(asker->cell->name, conf->resolver) != 0 &&
			   strcmp(asker->cell->name, conf->gateway) != 0));
}

bool remote_may_ask(const struct kernel *kernel, const struct kernel_request *request)
{
	return has_resolver(kernel, request) && !request->as_node[0] && !request->node[0] &&
	       !request->instance_id && !request->was_resolved;
}

/* The part that REQUEST waits for; NULL if it waits for the resolver's answer. */
static const char *awaited_part(const struct kernel *kernel,
				const struct kernel_request *request)
{
	if (request->outcome != KERNEL_WAITS || request->resolve_id)
		return NULL;
	return request->remote.is_set ? kernel->conf->gateway : kernel->conf->resolver;
}

/* Whether PART, the resolver or the gateway, is about to start or restart. */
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

bool remote_resolver_is_up(struct kernel *kernel)
{
	return kernel_ready(kernel, kernel->conf->resolver) ||
	       part_comes(kernel, kernel->conf->resolver);
}

/* Wait until remote_part_ready(). */
static void part_wait(struct kernel *kernel, struct kernel_request *request,
		      uint64_t until_ns)
{
	request->outcome = KERNEL_WAITS;
	request->resolve_id = 0;
	request->deadline_after_ns = request->deadline_ns;
	request_wait(kernel, request, &kernel->resolving, until_ns);
}

/* Stop waiting. The asker's own deadline applies again. */
static void resolving_end(struct kernel *kernel, struct kernel_request *request)
{
	list_unlink(&request->in_wait);
	kernel_not_due(kernel, request->deadline_ns);
	request->is_paused = false;
	request->deadline_ns = request->deadline_after_ns;
}

static void gateway_grant(struct kernel *kernel, struct kernel_request *request,
			  struct kernel_instance *gateway, uint64_t now_ns)
{
	request_grant(kernel, request, gateway, now_ns);
	if (request->outcome != KERNEL_GRANTED || request->node[0])
		return;
	request->link->borrowed = node_data_of(kernel, request);
	memcpy(request->link->node, request->remote.node, sizeof request->link->node);
}

/* Hand the client to the gateway, which reports it if that node is unreachable. */
static void connect_remote(struct kernel *kernel, struct kernel_request *request,
			   const struct kernel_remote *remote, uint64_t now_ns)
{
	struct kernel_instance *gateway = kernel_ready(kernel, kernel->conf->gateway);

	request->remote = *remote;
	if (gateway && gateway->asker && link_has_room(gateway))
		gateway_grant(kernel, request, gateway, now_ns);
	else if (choice_stand_in(kernel, request, now_ns))
		return;
	else if (!gateway && part_comes(kernel, kernel->conf->gateway))
		part_wait(kernel, request, now_ns + PART_WAIT_MS * MS);
	else
		request_refuse(kernel, request, CELL_UNAVAILABLE,
			       "cell '%s' is on node %s, and %s", request->cell_name,
			       remote->node,
			       gateway ? "the gateway has no room for more connections"
			       : kernel->conf->gateway[0] ? "the gateway is not running"
							  : "this node has no gateway");
}

/* Whether this node keeps to one other for REQUEST's cell. REQUEST is then taken care of. */
static bool connect_lender(struct kernel *kernel, struct kernel_request *request,
			   uint64_t now_ns)
{
	const struct facts *cell = request->node[0] ? NULL : node_data_of(kernel, request);
	struct kernel_remote lender = { 0 };

	if (!cell)
		return false;
	if (kernel->data_marks->lender_get(kernel->userdata, cell, &lender, &request->err) <
	    0) {
		request_fail(kernel, request);
		return true;
	}
	if (lender.is_set)
		connect_remote(kernel, request, &lender, now_ns);
	return lender.is_set;
}

void remote_ask(struct kernel *kernel, struct kernel_request *request, uint64_t now_ns)
{
	bool is_ready = kernel_ready(kernel, kernel->conf->resolver);
	bool may_wait = request->is_pending ||
			quota_check(request->quota, QUOTA_PENDING, 1, NULL) == 0;

	if (connect_lender(kernel, request, now_ns))
		return;
	if ((!is_ready || !may_wait) && choice_stand_in(kernel, request, now_ns))
		return;
	if (!is_ready) {
		if (part_comes(kernel, kernel->conf->resolver))
			part_wait(kernel, request, now_ns + PART_WAIT_MS * MS);
		else
			request_refuse(
				kernel, request, CELL_UNAVAILABLE,
				"'%s' does not run on this node, and %s, which knows the others, is not running",
				request->cell_name, kernel->conf->resolver);
		return;
	}
	request->deadline_after_ns = request->deadline_ns;
	request_wait(kernel, request, &kernel->resolving,
		     now_ns + CELL_RESOLVE_TIMEOUT_MS * MS);
	if (!list_is_empty(&request->in_wait)) {
		request->outcome = KERNEL_ASK;
		list_move(&kernel->outcomes, &request->in_outcomes);
	}
}

/* The place that the asker has named. */
static struct kernel_remote pinned_place(const struct kernel_request *request)
{
	struct kernel_remote place = { .is_set = true, .instance = request->instance_id };

	memcpy(place.node, request->node, sizeof place.node);
	return place;
}

/* The table of an upgrade does not say which part it waited for. */
void remote_restore(struct kernel *kernel, struct kernel_request *request)
{
	if (request->is_paused)
		return;
	if (request->node[0] && !foreign_is_mesh(request->node)) {
		request->remote = pinned_place(request);
	} else if (kernel_ready(kernel, kernel->conf->resolver)) {
		request->outcome = KERNEL_ASK;
		list_move(&kernel->outcomes, &request->in_outcomes);
	}
}

static struct kernel_request *resolving_find(struct kernel *kernel, uint64_t id)
{
	struct kernel_request *request;

	list_walk(request, &kernel->resolving, struct kernel_request, in_wait)
		if (request->resolve_id == id && id)
			return request;
	return NULL;
}

/* A cell of our own mesh never stands in for one of another mesh. */
static void mesh_resolved(struct kernel *kernel, struct kernel_request *request,
			  const struct kernel_remote *remote, const struct cell_error *why,
			  uint64_t now_ns)
{
	if (remote && foreign_is_node_of(remote->node, request->node))
		connect_remote(kernel, request, remote, now_ns);
	else if (remote)
		request_refuse(kernel, request, CELL_INTERNAL,
			       "%s named %s, which is not a node of %s", kernel->conf->resolver,
			       remote->node, request->node);
	else if (why->code == CELL_DEADLINE_EXCEEDED && !request_is_due(request, now_ns))
		remote_ask(kernel, request, now_ns);
	else
		request_refuse(kernel, request,
			       why->code == CELL_DEADLINE_EXCEEDED || why->code >= 0
				       ? CELL_UNAVAILABLE
				       : why->code,
			       "%s", why->text);
}

/* The resolver prefers an instance of this node. If none takes REQUEST, it is asked again. */
static void connect_preferred(struct kernel *kernel, struct kernel_request *request,
			      uint64_t preferred, uint64_t now_ns)
{
	if (choice_grant(kernel, request, preferred, now_ns))
		return;
	if (!request->deadline_ns)
		request->deadline_ns = now_ns + CELL_CONNECT_TIMEOUT_MS * MS;
	if (request_is_due(request, now_ns + ASK_AGAIN_MS * MS)) {
		request_refuse(
			kernel, request, CELL_UNAVAILABLE,
			"%s sends %s's clients to this node, but no instance takes them",
			kernel->conf->resolver, request->cell_name);
		return;
	}
	request->is_paused = true;
	part_wait(kernel, request, now_ns + ASK_AGAIN_MS * MS);
}

/* The resolver needs more time. */
static void ask_again(struct kernel *kernel, struct kernel_request *request, uint64_t now_ns)
{
	const struct kernel_cell *cell = kernel_cell_find(kernel, request->cell_name);

	if (cell && cell->has_deployment && !request->awaits_deployed) {
		request->awaits_deployed = true;
		if (request->deadline_ns > now_ns + REFUSE_EARLY_MS * MS)
			request->deadline_ns -= REFUSE_EARLY_MS * MS;
	}
	remote_ask(kernel, request, now_ns);
}

/* If no namesake was found, the resolver may still be asked for the shipped cell. */
static struct kernel_request *found_nowhere(const struct kernel *kernel,
					    struct kernel_request *request)
{
	const struct kernel_cell *cell = kernel_cell_find(kernel, request->cell_name);
	const bool is_users = cell && kernel_cell_is_known(cell) && cell->origin.is_user;

	if (!is_users && request_seeks_namesake(kernel, request))
		request->has_no_namesake = true;
	else
		request->was_resolved = true;
	return request;
}

struct kernel_request *remote_resolved(struct kernel *kernel, uint64_t id,
				       const struct kernel_remote *remote,
				       const struct cell_error *why, uint64_t now_ns)
{
	struct kernel_request *request = resolving_find(kernel, id);

	if (!request)
		return NULL;
	resolving_end(kernel, request);
	if (foreign_is_mesh(request->node))
		mesh_resolved(kernel, request, remote, why, now_ns);
	else if (remote && strcmp(remote->node, kernel->conf->node) != 0)
		connect_remote(kernel, request, remote, now_ns);
	else if (remote && remote->instance & CELL_PLACE_PREFERRED)
		connect_preferred(kernel, request, remote->instance, now_ns);
	else if (remote || why->code == CELL_NOT_FOUND)
		return found_nowhere(kernel, request);
	else if (why->code == CELL_DEADLINE_EXCEEDED && !request_is_due(request, now_ns))
		ask_again(kernel, request, now_ns);
	else if (!choice_stand_in(kernel, request, now_ns))
		request_refuse(kernel, request, CELL_UNAVAILABLE, "%s: looking for '%s': %s",
			       kernel->conf->resolver, request->cell_name, why->text);
	return NULL;
}

void remote_resolver_lost(struct kernel *kernel)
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

void remote_part_ready(struct kernel *kernel, const char *part, uint64_t now_ns)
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
			remote_ask(kernel, request, now_ns);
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
		request_refuse(kernel, request, CELL_INVALID_ARGUMENT,
			       "an instance needs its node; `cell discover %s@%s` shows both",
			       request->cell_name, request->node);
	else if (!has_resolver(kernel, request))
		request_refuse(
			kernel, request, CELL_FAILED_PRECONDITION,
			"%s cannot be found without a resolver: `resolver = nucleus` in node.conf",
			request->node);
	else
		remote_ask(kernel, request, now_ns);
}

void remote_submit(struct kernel *kernel, struct kernel_request *request, uint64_t now_ns)
{
	const struct kernel_remote pinned = pinned_place(request);

	if (foreign_is_mesh(request->node))
		connect_mesh(kernel, request, now_ns);
	else
		connect_remote(kernel, request, &pinned, now_ns);
}

void remote_stop(struct kernel *kernel)
{
	struct kernel_request *request;

	list_walk(request, &kernel->resolving, struct kernel_request, in_wait)
		if (awaited_part(kernel, request))
			request_refuse(kernel, request, CELL_UNAVAILABLE, "the node stops");
}

static void resolving_timeout(struct kernel *kernel, struct kernel_request *request,
			      uint64_t now_ns)
{
	const char *part = awaited_part(kernel, request);
	/* Then the resolver is not late: the caller's time ran out. */
	bool is_over = request->deadline_after_ns && request->deadline_after_ns <= now_ns;

	if (request->is_paused) {
		resolving_end(kernel, request);
		remote_ask(kernel, request, now_ns);
		return;
	}
	if (choice_stand_in(kernel, request, now_ns))
		return;
	if (part)
		request_refuse(
			kernel, request, CELL_UNAVAILABLE,
			"'%s' does not run on this node, and %s, which %s, is not running",
			request->cell_name, part,
			request->remote.is_set ? "leads to the others" : "knows the others");
	else if (is_over && request->awaits_deployed)
		request_refuse(
			kernel, request, CELL_UNAVAILABLE,
			"no instance of %s is ready; `cell rollout status %s` says why",
			request->cell_name, request->cell_name);
	else
		request_refuse(kernel, request, CELL_UNAVAILABLE,
			       "%s did not say within %d ms where '%s' is",
			       kernel->conf->resolver, CELL_RESOLVE_TIMEOUT_MS,
			       request->cell_name);
}

void remote_tick(struct kernel *kernel, uint64_t now_ns)
{
	struct kernel_request *request;

	list_walk(request, &kernel->resolving, struct kernel_request, in_wait)
		if (request_is_due(request, now_ns))
			resolving_timeout(kernel, request, now_ns);
}
