#include "rights.h"

#include <cell/internal/foreign.h>
#include <cell/internal/trace.h>
#include <cell/message.h>
#include <inttypes.h>
#include <string.h>

bool rights_spawn(const struct kernel *kernel, const struct kernel_asker *asker)
{
	return asker->is_owner ||
	       (asker->instance &&
		settings_list_has(kernel->conf->spawn, asker->instance->cell->name));
}

/* Whether [serves] of MANIFEST, which may be NULL, lets REQUEST's client in. */
static bool serves(const struct cell_manifest *manifest, const struct kernel_request *request)
{
	const struct kernel_asker *asker = request->asker;

	if (request->as_node[0])
		return manifest && cell_manifest_serves_remote(manifest, request->as_node,
							       request->as_cell);
	return asker->instance || asker->command || asker->is_owner ||
	       (manifest && cell_manifest_serves_uid(manifest, asker->uid));
}

/* The manifest of the cell that REQUEST wants. Of several revisions, one that serves it. */
static const struct cell_manifest *manifest_of(const struct kernel *kernel,
					       const struct kernel_request *request)
{
	const struct kernel_cell *cell = kernel_cell_find(kernel, request->cell_name);
	const struct kernel_instance *instance;

	if (!cell)
		return NULL;
	list_walk(instance, &cell->instances, struct kernel_instance, in_cell)
		if (instance->revision && serves(instance->revision->manifest, request))
			return instance->revision->manifest;
	return cell->manifest;
}

bool rights_admit(const struct kernel_instance *instance,
		  const struct kernel_request *request)
{
	bool only_looks = request->is_observer &&
			  !cell_channels_has(&request->channels, CELL_CHANNEL_APP);

	return list_is_empty(&instance->cell->revisions) || only_looks ||
	       serves(kernel_instance_manifest(instance), request);
}

/* Everybody but the owner gets all channels except `issue` and the reserved ones. */
#define CHANNELS_FOREIGN ((struct cell_channels){ { 0x3f, 0, UINT64_MAX, UINT64_MAX } })

/* Another mesh gets neither consensus nor macros. */
#define CHANNELS_OTHER_MESH                                                                  \
	((struct cell_channels){ { 1u << CELL_CHANNEL_APP | 1u << CELL_CHANNEL_OPS, 0,       \
				   UINT64_MAX, UINT64_MAX } })

/* Whether the cell that REQUEST wants has ROLE. A shipped cell may be on another node. */
static bool target_has(const struct kernel *kernel, const struct kernel_request *request,
		       enum facts_role role)
{
	const struct kernel_cell *cell = kernel_cell_find(kernel, request->cell_name);

	if (!cell || !kernel_cell_is_known(cell) ||
	    (request->wants_shipped && cell->origin.is_user))
		return facts_have_role(facts_shipped(request->cell_name), role);
	return kernel_cell_roles(kernel, cell) & role;
}

static bool is_for_observers(const struct kernel *kernel,
			     const struct kernel_request *request)
{
	return strcmp(request->cell_name, kernel->conf->log) == 0 ||
	       target_has(kernel, request, ROLE_COLLECTOR);
}

static bool target_runs_as_owner(const struct kernel *kernel,
				 const struct kernel_request *request)
{
	const struct kernel_cell *cell = kernel_cell_find(kernel, request->cell_name);

	return cell && cell->origin.runs_as_owner;
}

/* Such a cell has no sandbox, so no manifest opens it to other nodes. */
static int may_reach_unconfined(const struct kernel *kernel, struct kernel_request *request)
{
	if (!request->is_observer)
		return cell_fail(&request->err, CELL_PERMISSION_DENIED,
				 "%s serves only the node's owner, and the owners of servers",
				 request->cell_name);
	if (settings_list_has(kernel->conf->servers, request->as_node))
		cell_channels_set(&request->channels, CELL_CHANNEL_APP);
	return 0;
}

/*
 * Whether the asker is the owner of a server, or of a node in `observers`. They get the ops
 * channel of every cell, the log and the collector. Manifests decide what else they may call.
 */
static bool may_observe(const struct kernel *kernel, struct kernel_request *request)
{
	request->is_observer =
		request->as_owner && !request->as_cell[0] &&
		settings_grant(kernel->conf, kernel->conf->observers, request->as_node);
	if (!request->is_observer)
		return false;
	cell_channels_set(&request->channels, CELL_CHANNEL_OPS);
	if (is_for_observers(kernel, request))
		cell_channels_set(&request->channels, CELL_CHANNEL_APP);
	return true;
}

static int refuse_as(const struct kernel *kernel, struct kernel_request *request)
{
	const char *as = request->as_cell;

	if (request->as_owner && !*as && is_for_observers(kernel, request))
		return cell_fail(
			&request->err, CELL_PERMISSION_DENIED,
			"%s does not show %s what %s; add \"observers = %s\" to its node.conf",
			kernel->conf->node, request->as_node,
			target_has(kernel, request, ROLE_COLLECTOR) ? "its cells do"
								    : "its cells log",
			request->as_node);
	return cell_fail(
		&request->err, CELL_PERMISSION_DENIED,
		"%s.cell does not serve %s of node %s; add \"remote = %s/%s\" under [serves]"
		" there, or in %s/%s.cell.d/serves.conf",
		request->cell_name, *as ? as : "programs", request->as_node, request->as_node,
		*as ? as : "*", kernel->conf->overrides, request->cell_name);
}

bool rights_exports(const struct kernel *kernel, const char *name, const char *mesh,
		    const char *as_cell)
{
	const struct kernel_cell *cell = kernel_cell_find(kernel, name);

	return cell && cell->manifest && !kernel_cell_part(kernel, cell) &&
	       foreign_is_mesh(mesh) &&
	       cell_manifest_serves_remote(cell->manifest, mesh, as_cell);
}

/* Another mesh is never an observer, and is never passed on to another node. */
static int may_connect_as_mesh(const struct kernel *kernel, struct kernel_request *request)
{
	const char *as = request->as_cell;

	if (request->node[0] ||
	    !rights_exports(kernel, request->cell_name, request->as_node, as))
		return cell_fail(
			&request->err, CELL_PERMISSION_DENIED,
			"no cell '%s' serves %s of %s; add \"remote = %s/%s\" under [serves]",
			request->cell_name, *as ? as : "programs", request->as_node,
			request->as_node, *as ? as : "*");
	request->channels = CHANNELS_OTHER_MESH;
	return 0;
}

/* Only the gateway, for a cell of another node, and only if the target serves that. */
static int may_connect_as(struct kernel *kernel, struct kernel_request *request)
{
	const struct kernel_asker *asker = request->asker;
	const struct cell_manifest *target = manifest_of(kernel, request);
	bool may_look;

	if (!asker->instance || strcmp(asker->instance->cell->name, kernel->conf->gateway) != 0)
		return cell_fail(&request->err, CELL_PERMISSION_DENIED,
				 "only the node's gateway may connect on behalf of others");
	if (!settings_is_place(request->as_node) ||
	    (request->as_cell[0] && !cell_name_is_valid(request->as_cell)))
		return cell_fail(&request->err, CELL_INVALID_ARGUMENT,
				 "ConnectAs needs valid names of a node and a cell");
	if (foreign_has_prefix(request->as_node))
		return may_connect_as_mesh(kernel, request);
	may_look = may_observe(kernel, request);
	if (target_runs_as_owner(kernel, request))
		return may_reach_unconfined(kernel, request);
	if (target && !serves(target, request))
		return may_look ? 0 : refuse_as(kernel, request);
	request->channels = CHANNELS_FOREIGN;
	if (!request->as_namesake &&
	    facts_have_role(facts_shipped(request->as_cell), ROLE_DELIVERER))
		cell_channels_set(&request->channels, CELL_CHANNEL_DELIVER);
	return 0;
}

static int may_connect_outside(struct kernel *kernel, struct kernel_request *request)
{
	uint32_t uid = request->asker->uid;

	if (uid == KERNEL_COMMAND_UID)
		return cell_fail(&request->err, CELL_FAILED_PRECONDITION,
				 "the node was upgraded while this command ran; run it again");
	if (!serves(manifest_of(kernel, request), request))
		return cell_fail(&request->err, CELL_PERMISSION_DENIED,
				 "%s.cell does not serve uid %" PRIu32
				 "; add \"uid = %" PRIu32 "\" under [serves]",
				 request->cell_name, uid, uid);
	request->channels = request->asker->is_owner ? CELL_CHANNELS_ALL : CHANNELS_FOREIGN;
	return 0;
}

/*
 * The channels that `* = …` in MANIFEST grants. A trusted cell gets all that it lists. The
 * macro cell must reach any provider and ask any cell for its schema. The resolver checks on
 * cells whose callers got no answer, a collector reads their figures, and table keepers
 * wake outboxes. Others get nothing.
 */
static struct cell_channels wildcard_of(const struct kernel *kernel,
					const struct cell_manifest *manifest,
					const char *name, unsigned roles)
{
	struct cell_channels set = CELL_CHANNELS_NONE;

	if (settings_list_has(kernel->conf->trusted, name))
		return manifest->uses_any;
	if (strcmp(name, kernel->conf->macro) == 0) {
		cell_channels_set(&set, CELL_CHANNEL_MACRO);
		cell_channels_set(&set, CELL_CHANNEL_OPS);
	}
	if (strcmp(name, kernel->conf->resolver) == 0 ||
	    roles & (ROLE_COLLECTOR | ROLE_TABLE_KEEPER))
		cell_channels_set(&set, CELL_CHANNEL_OPS);
	return cell_channels_intersect(set, manifest->uses_any);
}

/* Add the channels that need no [uses], as one end has a role. The asker has ROLES. */
static void roles_grant(const struct kernel *kernel, struct kernel_request *request,
			unsigned roles)
{
	if (roles & ROLE_FRONT_DOOR || target_has(kernel, request, ROLE_FRONT_DOOR))
		cell_channels_set(&request->channels, CELL_CHANNEL_HTTP);
	if (roles & ROLE_DELIVERER || target_has(kernel, request, ROLE_DELIVERER))
		cell_channels_set(&request->channels, CELL_CHANNEL_DELIVER);
	if (roles & ROLE_FRONT_DOOR || target_has(kernel, request, ROLE_TICKET_ISSUER))
		cell_channels_set(&request->channels, CELL_CHANNEL_TICKET);
	if (request->wants_shipped && target_has(kernel, request, ROLE_AUDITOR))
		cell_channels_set(&request->channels, CELL_CHANNEL_APP);
	if (target_has(kernel, request, ROLE_COLLECTOR))
		cell_channels_set(&request->channels, INTAKE_CHANNEL);
}

/* Add the channels that MANIFEST has at any table keeper. */
static void keepers_grant(struct kernel_request *request,
			  const struct cell_manifest *manifest)
{
	for (const struct facts *it = facts_next(NULL); it; it = facts_next(it))
		if (facts_have_role(it, ROLE_TABLE_KEEPER))
			request->channels =
				cell_channels_union(request->channels,
						    cell_manifest_uses(manifest, it->name,
								       false));
}

/* The asker has the NAME, MANIFEST and ROLES of a cell here. MANIFEST may be NULL. */
static int may_connect_cell(struct kernel *kernel, struct kernel_request *request,
			    const char *name, const struct cell_manifest *manifest,
			    unsigned roles)
{
	if (manifest)
		request->channels = cell_channels_union(
			cell_manifest_uses(manifest, request->cell_name, false),
			wildcard_of(kernel, manifest, name, roles));
	/* Every cell may ask the resolver what runs where, and describe itself to it. */
	if (strcmp(request->cell_name, kernel->conf->resolver) == 0)
		cell_channels_set(&request->channels, CELL_CHANNEL_APP);
	roles_grant(kernel, request, roles);
	if (manifest && roles & ROLE_TABLE_USER &&
	    target_has(kernel, request, ROLE_TABLE_KEEPER))
		keepers_grant(request, manifest);
	if (!manifest || cell_channels_is_empty(&request->channels))
		return cell_fail(&request->err, CELL_PERMISSION_DENIED,
				 "%s.cell has no [uses] %s; add \"%s = app\" under [uses]",
				 name, request->cell_name, request->cell_name);
	return 0;
}

static int may_connect(struct kernel *kernel, struct kernel_request *request)
{
	const struct kernel_command *command = request->asker->command;
	const struct kernel_instance *asker = request->asker->instance;

	if (request->as_node[0])
		return may_connect_as(kernel, request);
	if (command)
		return may_connect_cell(kernel, request, command->manifest->name,
					command->manifest, 0);
	if (!asker)
		return may_connect_outside(kernel, request);
	kernel_look_up(kernel, asker->cell->name);
	return may_connect_cell(kernel, request, asker->cell->name,
				kernel_instance_manifest(asker),
				asker->revision ? 0 : kernel_cell_roles(kernel, asker->cell));
}

int rights_connect(struct kernel *kernel, struct kernel_request *request)
{
	const int r = may_connect(kernel, request);

	if (target_has(kernel, request, ROLE_NO_TICKET))
		request->channels.bits[0] &= ~(UINT64_C(1) << CELL_CHANNEL_TICKET);
	return r;
}
