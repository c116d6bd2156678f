#include "choice.h"

#include "link.h"
#include "pulse.h"
#include "request.h"
#include "rights.h"

#include <cell/internal/node.h>

/* An instance of a deployed cell also says goaway to shed a connection, and lives on. */
bool choice_excludes(const struct kernel_request *request,
		     const struct kernel_instance *instance)
{
	if (instance->cell->has_deployment)
		return false;
	for (size_t i = 0; i < request->n_excluded; i++)
		if (request->excluded[i] == instance->id)
			return true;
	return false;
}

static bool takes(const struct kernel_instance *instance,
		  const struct kernel_request *request)
{
	return instance->state == KERNEL_READY && instance->asker &&
	       !choice_excludes(request, instance) && link_has_room(instance) &&
	       (instance->takes_streams || !request_wants_stream(request)) &&
	       rights_admit(instance, request);
}

/* Prefer an instance that answers, then fewer connections, then the longest wait for one. */
static bool is_better(const struct kernel_instance *a, const struct kernel_instance *b)
{
	if (pulse_is_missing(a) != pulse_is_missing(b))
		return pulse_is_missing(b);
	return a->n_links < b->n_links ||
	       (a->n_links == b->n_links && a->granted < b->granted);
}

/* ID 0 and REVISION NULL match every instance. */
static struct kernel_instance *best_of(const struct kernel_cell *cell,
				       const struct kernel_request *request, uint64_t id,
				       const struct kernel_revision *revision)
{
	struct kernel_instance *best = NULL, *instance;

	list_walk(instance, &cell->instances, struct kernel_instance, in_cell)
		if ((!id || instance->id == id) &&
		    (!revision || instance->revision == revision) &&
		    takes(instance, request) && (!best || is_better(instance, best)))
			best = instance;
	return best;
}

struct kernel_instance *choice_best(const struct kernel_cell *cell,
				    const struct kernel_request *request)
{
	return best_of(cell, request, request->instance_id, NULL);
}

/* An instance that is gone still has its record until the resolver has heard of that. */
static const struct kernel_revision *revision_of(const struct kernel *kernel, uint64_t id)
{
	const struct kernel_instance *instance;

	list_walk(instance, &kernel->instances, struct kernel_instance, in_all)
		if (instance->id == id)
			return instance->revision;
	return NULL;
}

bool choice_grant(struct kernel *kernel, struct kernel_request *request, uint64_t preferred,
		  uint64_t now_ns)
{
	const struct kernel_cell *cell = kernel_cell_find(kernel, request->cell_name);
	uint64_t id = preferred & ~(CELL_PLACE_PREFERRED | KERNEL_PLACE_STAYS);
	struct kernel_instance *server;

	if (!cell)
		return false;
	server = best_of(cell, request, id, NULL);
	if (!server)
		server = best_of(cell, request, 0, revision_of(kernel, id));
	if (!server)
		server = best_of(cell, request, 0, NULL);
	if (server)
		request_grant(kernel, request, server, now_ns);
	return server;
}

bool choice_stand_in(struct kernel *kernel, struct kernel_request *request, uint64_t now_ns)
{
	const struct kernel_cell *cell = kernel_cell_find(kernel, request->cell_name);
	bool was_remote = request->remote.is_set;

	if (!cell || !cell->has_deployment || request->node[0])
		return false;
	request->remote.is_set = false;
	if (choice_grant(kernel, request, 0, now_ns))
		return true;
	request->remote.is_set = was_remote;
	return false;
}
