/* Where a deployment may run, by the options of its deploys. */
#include "cmd_check.h"
#include "order.h"

#include <cell/internal/entries.h>
#include <cell/internal/place.h>
#include <stdlib.h>

/* Placement tells only so many nodes apart by nearness. */
#define NEAREST_MAX 32

const char *labels_given(struct command *command, const struct options *o)
{
	if (!o->region)
		return o->label;
	return cell_arena_printf(cell_arena(command_call(command)), "region=%s%s%s",
				 o->region, o->label && *o->label ? "," : "", o->label ?: "");
}

static int labels_set(struct command *command, const char *text,
		      struct deploy_placement *placement)
{
	const struct nucleus_label *labels;
	int err = labels_parse(command, text, &labels, &placement->n_labels);
	const char **words = command_alloc(command, placement->n_labels * sizeof *words);

	for (size_t i = 0; !err && i < placement->n_labels; i++)
		words[i] = cell_arena_printf(cell_arena(command_call(command)), "%s=%s",
					     labels[i].key, labels[i].value);
	placement->labels = words;
	return err;
}

static int nearest_first(const void *a, const void *b)
{
	const struct nucleus_distance *x = a, *y = b;

	return x->rtt_us < y->rtt_us ? -1 : x->rtt_us > y->rtt_us;
}

/* Order the nodes by their distance from NEAR, or (NULL) from the first of MESH: this one. */
static int nearest_set(struct command *command, const struct nucleus_node_list *mesh,
		       const char *near, struct deploy_placement *placement)
{
	struct nucleus_distance *ways = command_alloc(command, mesh->n_nodes * sizeof *ways);
	const char **names = command_alloc(command, NEAREST_MAX * sizeof *names);
	struct nucleus_distance_list all = { 0 };
	size_t n = 0;
	int err = near ? place_check_node(command_call(command), near) : 0;

	if (!err && near)
		err = nucleus_distances(command_call(command), &all);
	for (size_t i = 0; i < all.n_distances && n < mesh->n_nodes; i++)
		if (strcmp(all.distances[i].from, near) == 0)
			ways[n++] = all.distances[i];
	for (size_t i = 1; !near && i < mesh->n_nodes; i++)
		ways[n++] = (struct nucleus_distance){ .to = mesh->nodes[i].name,
						       .rtt_us = mesh->nodes[i].rtt_us
									 ?: UINT32_MAX };
	qsort(ways, n, sizeof *ways, nearest_first);
	names[0] = near ? near : mesh->nodes[0].name;
	for (placement->n_nearest = 1;
	     placement->n_nearest <= n && placement->n_nearest < NEAREST_MAX;
	     placement->n_nearest++)
		names[placement->n_nearest] = ways[placement->n_nearest - 1].to;
	placement->nearest = names;
	placement->is_near = near;
	return err;
}

/* The only node on which WANTED runs; "" if it runs on none, NULL if on several. */
static const char *only_node(const struct deploy_deployment *wanted)
{
	const char *node = "";

	for (size_t r = 0; wanted && r < wanted->n_revisions; r++)
		for (size_t i = 0; i < wanted->revisions[r].n_shares; i++) {
			const struct deploy_share *share = &wanted->revisions[r].shares[i];

			if (share->count && node[0] && strcmp(node, share->node) != 0)
				return NULL;
			node = share->count ? share->node : node;
		}
	return node;
}

static int separation_refuse(struct command *command, const struct options *o,
			     const char *cell, const char *node)
{
	command_note(command,
		     "%s keeps its tables on its node; to share them, declare each as "
		     "db::table with replicate = "
		     "\"raft\" (a bucket or an aggregate: database = \"raft\")",
		     cell);
	if (o->is_of_application)
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"each node would have its own rows of %s; \"instances.%s = "
			"1\" in the environment keeps it on one node, and "
			"--separate-tables accepts several",
			cell, cell);
	return command_fail(command, CELL_FAILED_PRECONDITION,
			    "each node would have its own rows of %s; --node %s runs all "
			    "instances on one node, and --separate-tables accepts several",
			    cell, node);
}

static bool mesh_has(const struct nucleus_node_list *mesh, const char *node)
{
	for (size_t i = 0; i < mesh->n_nodes; i++)
		if (strcmp(mesh->nodes[i].name, node) == 0)
			return true;
	return false;
}

/* That of LAST before its end. NULL if it has not ended, or if its node has left. */
static const struct deploy_placement *placement_before_end(
	const struct deploy_deployment *last, const struct nucleus_node_list *mesh)
{
	const struct deploy_placement *placement = last ? last->last_placement : NULL;

	if (placement && placement->node[0] && !mesh_has(mesh, placement->node))
		return NULL;
	return placement;
}

/* Tables stay on one node, so the deployment is tied to it. FORMER has its earlier rows. */
static int tie(struct command *command, const struct options *o,
	       const struct deploy_deployment *wanted, const char *former,
	       const struct nucleus_node_list *mesh, struct deploy_order *order,
	       struct deploy_placement *placement)
{
	const char *tied = wanted ? wanted->placement->node : "";
	const char *home = former[0] ? former : only_node(wanted);
	bool asks_for_several =
		mesh->n_nodes > 1 && (placement->n_labels || order->count > 1);

	if (tied[0] && strcmp(tied, placement->node) != 0)
		return command_fail(command, CELL_FAILED_PRECONDITION,
				    "the rows of %s are on %s, and would stay there; "
				    "--separate-tables accepts that",
				    order->cell, tied);
	if (placement->node[0] && former[0] && strcmp(former, placement->node) != 0)
		warn_always(command, "the earlier rows of %s stay on %s", order->cell,
			    former);
	if (placement->node[0])
		return 0;
	if (!home || (!home[0] && asks_for_several) || (o->node && !o->node[0]))
		return separation_refuse(command, o, order->cell, mesh->nodes[0].name);
	placement->node = home[0] ? home : mesh->nodes[0].name;
	if (mesh->n_nodes > 1)
		command_note(command,
			     "%s runs only on %s, where its tables are; see db-macros(7)",
			     order->cell, placement->node);
	return 0;
}

/* The same, but a node that has rows of VERSION stands in for FORMER. */
static int tie_to_rows(struct command *command, const struct options *o,
		       const struct deploy_deployment *wanted, const struct version *version,
		       const char *former, const struct nucleus_node_list *mesh,
		       struct deploy_order *order, struct deploy_placement *placement)
{
	const char **holders = command_alloc(command, (mesh->n_nodes + 1) * sizeof *holders);
	int err = 0;

	if (mesh->n_nodes > 1)
		err = holders_find(command, version, !wanted && !former[0], mesh, holders);
	if (err)
		return err;
	if (!placement->node[0] && !former[0] && holders[0]) {
		if (holders[1])
			return command_fail(
				command, CELL_FAILED_PRECONDITION,
				"both %s and %s have rows of %s; choose one with --node",
				holders[0], holders[1], order->cell);
		former = holders[0];
	}
	err = tie(command, o, wanted, former, mesh, order, placement);
	for (; !err && *holders; holders++)
		if (strcmp(*holders, placement->node) != 0)
			warn_always(command, "%s runs on %s, and does not see its rows on %s",
				    order->cell, placement->node, *holders);
	return err;
}

int placement_choose(struct command *command, const struct options *o,
		     const struct deploy_deployment *last, const struct version *version,
		     struct deploy_order *order)
{
	const struct deploy_deployment *wanted = last && !last->ended ? last : NULL;
	const bool has_tables = has_local_rows(command, wanted, version);
	const struct deploy_placement *former;
	struct deploy_placement *placement = command_alloc(command, sizeof *placement);
	const char *labels = labels_given(command, o);
	struct nucleus_node_list mesh;
	int err = explain(command, nucleus_nodes(command_call(command), &mesh));

	if (err)
		return err;
	former = wanted ? wanted->placement : placement_before_end(last, &mesh);
	*placement = (struct deploy_placement){ .node = "" };
	if (former && (wanted || o->resumes))
		*placement = *former;
	order->placement = placement;
	if (o->separate_tables && !placement->separate_tables && has_tables)
		placement->node = "";
	placement->separate_tables |= o->separate_tables;
	if (o->move_after_ns)
		placement->move_after_ms = (uint32_t)(o->move_after_ns / 1000000);
	if (o->node)
		placement->node = o->node;
	if (!o->node && placement->node[0] && !mesh_has(&mesh, placement->node))
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"%s runs only on %s, which has left the mesh; after `cell forget %s` "
			"it starts elsewhere, without its local rows (see cell-restore(1))",
			order->cell, placement->node, order->cell);
	if (labels)
		err = labels_set(command, labels, placement);
	if (!err && (!wanted || o->near))
		err = nearest_set(command, &mesh, o->near, placement);
	if (!err && has_tables && !placement->separate_tables)
		err = tie_to_rows(command, o, wanted, version, former ? former->node : "",
				  &mesh, order, placement);
	placement->has_tables = has_tables && placement->node[0];
	if (!err && !has_tables && !o->node && placement->node[0] && order->count > 1 &&
	    mesh.n_nodes > 1)
		command_note(command,
			     "%s stays tied to %s; `--node ''` lets it use other nodes",
			     order->cell, placement->node);
	if (!err && has_tables && placement->separate_tables && mesh.n_nodes > 1)
		command_note(command,
			     "warning: each node has its own rows of the local tables of %s; "
			     "a new or replaced node starts without rows",
			     order->cell);
	return err;
}

bool order_has_several(struct command *command, const struct deploy_deployment *wanted,
		       const struct deploy_policy *policy, const struct deploy_order *order)
{
	const struct deploy_revision *stable =
		wanted ? deployment_revision(wanted, wanted->stable) : NULL;

	if (order->has_count || order->scaling)
		return has_several(order->count, order->scaling);
	if (policy->scaling &&
	    !(stable && is_same_scaling(stable->policy->scaling, policy->scaling,
					cell_arena(command_call(command)))))
		return has_several(0, policy->scaling);
	return wanted && has_several(wanted->count, wanted->scaling);
}

void files_warn(struct command *command, const struct autoscaler_status *status,
		const struct deploy_policy *policy, const struct deploy_order *order)
{
	const char *tied = (order->placement ?: status->deployment->placement)->node;
	struct nucleus_node_list mesh;

	if (policy->has_cache)
		return;
	if (!tied[0] && !order_has_several(command, status->deployment, policy, order))
		return;
	for (size_t i = 0; i < status->n_seats; i++) {
		const struct autoscaler_seat *seat = &status->seats[i];

		if (!seat->has_files || strcmp(seat->node, tied) == 0)
			continue;
		if (nucleus_nodes(command_call(command), &mesh) < 0 || mesh.n_nodes > 1)
			warn_always(
				command,
				"%s has files on %s, which instances on other nodes do not "
				"see; see cell-deployment(7)",
				order->cell, seat->node);
		return;
	}
}
