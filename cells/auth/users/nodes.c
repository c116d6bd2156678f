/* Asks the other nodes whether their release knows a feature. */
#include "inside.h"

#include "core.cell.h"
#include "nucleus.cell.h"

#include <cell/internal/text.h>
#include <cell/internal/ticket.h>
#include <string.h>

#define ASK_MS 30000

static int node_check(struct cell_call *call, const char *node, const char *feature,
		      int (*ask)(struct cell_call *))
{
	const char *place = cell_arena_printf(cell_arena(call), AUTH_CELL "@%s", node);
	int err;

	if (!place)
		return out_of_memory(call);
	err = ask(cell_within_ms(cell_to(call, place, 0), ASK_MS));
	if (err == CELL_UNIMPLEMENTED)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "%s cannot read %s; upgrade Cell there", place, feature);
	/* That node has no auth. */
	if (!err || err == CELL_NOT_FOUND)
		return 0;
	return cell_wrap(cell_error_slot(call), err, "asking %s whether it can read %s",
			 place, feature);
}

static bool is_listed(const struct nucleus_node_list *mesh, const char *node)
{
	for (size_t i = 0; i < mesh->n_nodes; i++)
		if (strcmp(mesh->nodes[i].name, node) == 0)
			return true;
	return false;
}

int nodes_must_know(const struct auth *auth, struct cell_call *call, const char *feature,
		    int (*ask)(struct cell_call *))
{
	struct nucleus_node_list mesh;
	struct core_replicas replicas;
	int err;

	if (!store_is_shared() || !*auth->resolver)
		return 0;
	err = nucleus_nodes(cell_to(call, auth->resolver, 0), &mesh);
	if (err)
		return err;
	err = core_get_replicas(call, &replicas);
	for (size_t i = 0; !err && i < replicas.n_nodes; i++)
		if (!is_listed(&mesh, replicas.nodes[i]) &&
		    strcmp(replicas.nodes[i], "*") != 0)
			err = cell_refuse(
				call, CELL_UNAVAILABLE,
				"%s shares the accounts, but is away; start it, or remove it",
				replicas.nodes[i]);
	for (size_t i = 0; !err && i < mesh.n_nodes; i++)
		if (strcmp(mesh.nodes[i].name, auth->node) != 0)
			err = node_check(call, mesh.nodes[i].name, feature, ask);
	return err;
}

/* The servers, and the other nodes that the resolver sees. */
static int nodes_list(const struct auth *auth, struct cell_call *call,
		      struct core_replicas *ret_all)
{
	struct nucleus_node_list mesh;
	int err = core_get_replicas(call, ret_all);

	if (err || !*auth->resolver)
		return err;
	err = nucleus_nodes(cell_to(call, auth->resolver, 0), &mesh);
	for (size_t i = 0; !err && i < mesh.n_nodes; i++)
		if (!strings_have(ret_all->nodes, ret_all->n_nodes, mesh.nodes[i].name))
			err = cell_append(call, ret_all->n_nodes, ret_all->nodes,
					  mesh.nodes[i].name);
	return err;
}

int nodes_find_older(const struct auth *auth, struct cell_call *call, const char *feature,
		     int (*ask)(struct cell_call *), const char **ret_trouble)
{
	struct core_replicas all;
	const int err = nodes_list(auth, call, &all);

	if (err)
		return err;
	for (size_t i = 0; i < all.n_nodes; i++) {
		const char *node = all.nodes[i];

		if (strcmp(node, auth->node) == 0 || strcmp(node, "*") == 0 ||
		    node_check(call, node, feature, ask) != CELL_FAILED_PRECONDITION)
			continue;
		*ret_trouble = cell_arena_strdup(cell_arena(call), cell_error(call)->text);
		return *ret_trouble ? 0 : out_of_memory(call);
	}
	return 0;
}
