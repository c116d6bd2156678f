#include "cmd_inventory.h"

#include "core.cell.h"
#include "gateway.cell.h"
#include "nucleus.cell.h"

#include <cell/internal/deliver.h>

#define COUNT_MS  30000
#define DELETE_MS (3600 * 1000)

struct inventory_node {
	const char *name;
	bool is_down; /* it is not asked again */
};

static int node_count(struct command *command, const char *node, const char *keeper,
		      const struct ops_items *items, struct ops_amounts *ret_amounts)
{
	const struct deploy_inventory_request request = { .node = node,
							  .keeper = keeper,
							  .items = items };

	return deploy_agent_count(cell_within_ms(command_call(command), COUNT_MS), &request,
				  ret_amounts);
}

/* ---- counting ---- */

static int nodes_read(struct inventory *inventory)
{
	struct nucleus_node_list mesh;
	int err;

	if (inventory->nodes)
		return 0;
	err = nucleus_nodes(command_call(inventory->command), &mesh);
	if (err)
		return err;
	inventory->nodes =
		command_alloc(inventory->command, mesh.n_nodes * sizeof *inventory->nodes);
	for (size_t i = 0; i < mesh.n_nodes; i++)
		inventory->nodes[inventory->n_nodes++] =
			(struct inventory_node){ .name = mesh.nodes[i].name,
						 .is_down = mesh.nodes[i].state !=
							    NUCLEUS_NODE_STATE_ALIVE };
	return 0;
}

/* The amounts that NODE has of ITEM. If it does not say, DOUBTS gets the reason. */
static struct ops_amounts node_ask(struct command *command, struct inventory_node *node,
				   const char *keeper, const char *item,
				   struct amount *doubts)
{
	const struct ops_items items = { .n_items = item ? 1 : 0, .items = &item };
	struct ops_amounts amounts;
	int err = CELL_DEADLINE_EXCEEDED;

	if (!node->is_down)
		err = node_count(command, node->name, keeper, &items, &amounts);
	if (err == CELL_UNIMPLEMENTED || (!err && !amounts.can_move))
		doubts->unmoving_node = node->name;
	if (err == CELL_UNIMPLEMENTED || (!err && !amounts.can_move_buckets))
		doubts->old_blob_node = node->name;
	if (!err)
		return amounts;
	node->is_down = err == CELL_DEADLINE_EXCEEDED;
	if (err == CELL_UNIMPLEMENTED) {
		doubts->old_node = node->name;
		doubts->doubt = command_text(command, "%s is too old to tell", node->name);
	} else if (node->is_down) {
		doubts->doubt = command_text(command, "%s does not answer", node->name);
	} else if (err != CELL_PERMISSION_DENIED) {
		/* A node that takes no orders from this one has not run its programs. */
		doubts->doubt = command_text(command, "%s: %s", node->name,
					     cell_error(command_call(command))->text);
	}
	return (struct ops_amounts){ 0 };
}

static void amount_add(struct amount *sum, const struct ops_amount *more)
{
	sum->may_be_more |= more->may_be_more;
	sum->is_adopted |= more->is_adopted;
	if (!more->is_shared) {
		sum->is_local = true;
		sum->stored += more->stored;
		sum->waiting += more->waiting;
		sum->failed += more->failed;
		return;
	}
	if (sum->stored < more->stored)
		sum->stored = more->stored;
	if (sum->waiting < more->waiting)
		sum->waiting = more->waiting;
	if (sum->failed < more->failed)
		sum->failed = more->failed;
}

struct amount inventory_count(void *userdata, const char *keeper, const char *item)
{
	struct inventory *inventory = userdata;
	struct amount sum = { 0 };
	bool is_shared = false;

	if (nodes_read(inventory))
		return (struct amount){ .doubt = "the nodes are not known" };
	for (size_t i = 0; i < inventory->n_nodes; i++) {
		const struct ops_amounts its =
			node_ask(inventory->command, &inventory->nodes[i], keeper, item,
				 &sum);

		for (size_t k = 0; k < its.n_amounts; k++) {
			amount_add(&sum, &its.amounts[k]);
			is_shared |= its.amounts[k].is_shared;
		}
	}
	if (is_shared)
		sum.doubt = NULL;
	return sum;
}

/* Add the items of KIND that KEEPER has of CELL, and that no node uses. Returns the doubts.
 */
static struct amount items_list(struct inventory *inventory, const char *keeper,
				const char *kind, const char *cell, struct items *items)
{
	struct command *command = inventory->command;
	const char *pattern = command_text(command, "%s %s/*", kind, cell);
	struct items all = { .arena = items->arena }, used = all;
	struct amount doubts = { 0 };

	if (nodes_read(inventory))
		doubts.doubt = "the nodes are not known";
	for (size_t i = 0; i < inventory->n_nodes; i++) {
		const struct ops_amounts its =
			node_ask(command, &inventory->nodes[i], keeper, pattern, &doubts);

		for (size_t k = 0; k < its.n_amounts; k++)
			(void)items_add(its.amounts[k].is_in_use ? &used : &all,
					its.amounts[k].item, cell, keeper);
	}
	items->failed |= all.failed || used.failed;
	for (size_t i = 0; i < all.n; i++)
		if (!items_find(&used, all.at[i].name))
			(void)items_add(items, all.at[i].name, cell, keeper);
	return doubts;
}

void inventory_list_signals(struct inventory *inventory, const char *cell,
			    struct items *items)
{
	const struct amount doubts = items_list(inventory, JOBS_CELL, "signal", cell, items);

	if (doubts.doubt)
		warn_always(inventory->command, "the signals of %s were not all checked: %s",
			    cell, doubts.doubt);
}

static int dropped_add(struct command *command, struct trial *trial,
		       const struct ops_amount *more)
{
	struct dropped added = { .item = more->item };

	for (size_t i = 0; i < trial->n_dropped; i++) {
		if (strcmp(trial->dropped[i].item, more->item) != 0)
			continue;
		amount_add(&trial->dropped[i].amount, more);
		return 0;
	}
	amount_add(&added.amount, more);
	return cell_append(command_call(command), trial->n_dropped, trial->dropped, added);
}

int inventory_try_release(struct inventory *inventory, const char *keeper,
			  const struct ops_release *release, struct trial *ret_trial)
{
	struct command *command = inventory->command;
	const struct ops_items items = { .release = release };
	struct trial trial = { 0 };
	int err = nodes_read(inventory);

	for (size_t i = 0; !err && !trial.refusal && i < inventory->n_nodes; i++) {
		const struct inventory_node *node = &inventory->nodes[i];
		struct ops_amounts answer;
		int r = CELL_DEADLINE_EXCEEDED;

		if (!node->is_down)
			r = node_count(command, node->name, keeper, &items, &answer);
		if (r && r != CELL_PERMISSION_DENIED && r != CELL_UNIMPLEMENTED)
			warn_always(command, "%s on %s has not checked %s", keeper,
				    node->name, release->program);
		if (r)
			continue;
		if (*answer.refusal)
			trial.refusal = answer.refusal;
		for (size_t k = 0; !err && k < answer.n_amounts; k++)
			err = dropped_add(command, &trial, &answer.amounts[k]);
	}
	if (!err)
		*ret_trial = trial;
	return err;
}

bool inventory_counts_members(struct inventory *inventory, const char *job)
{
	struct command *command = inventory->command;
	struct amount doubts = { 0 };

	if (nodes_read(inventory))
		return false;
	for (size_t i = 0; i < inventory->n_nodes; i++) {
		struct inventory_node *node = &inventory->nodes[i];

		if (node_ask(command, node, JOBS_CELL, job, &doubts).n_amounts &&
		    !node_ask(command, node, JOBS_CELL, "members", &doubts).n_amounts)
			return false;
	}
	return !doubts.doubt;
}

void inventory_list_unused(struct inventory *inventory, const char *keeper, const char *kind,
			   const char *cell, struct items *items)
{
	const struct amount doubts = items_list(inventory, keeper, kind, cell, items);

	if (doubts.doubt)
		command_note(inventory->command, "warning: %s may have more %ss of %s: %s",
			     keeper, kind, cell, doubts.doubt);
	/* The release that moves buckets is also the first that lists these three kinds. */
	else if (strcmp(kind, "bucket") == 0 && doubts.old_blob_node)
		command_note(
			inventory->command,
			"warning: %s is too old to list the buckets, jobs and groups that "
			"%s has left",
			doubts.old_blob_node, cell);
}

/* ---- deleting ---- */

int members_list(struct command *command, const char ***ret_nodes, size_t *ret_n,
		 bool *ret_is_plain)
{
	struct cell_call *call = command_call(command);
	struct gateway_member_list mesh = { 0 };
	struct core_node_status own;
	bool has_servers = false, is_server = false;
	const char **nodes;
	size_t n = 0;
	int err = core_status(call, &own);

	if (err)
		return err;
	if (own.gateway[0])
		err = gateway_list_members(cell_within_ms(call, COUNT_MS), &mesh);
	/* A node may be installed without a gateway. */
	if (err && err != CELL_NOT_FOUND)
		return err;
	nodes = command_alloc(command, (mesh.n_members + 1) * sizeof *nodes);
	nodes[n++] = own.node;
	for (size_t i = 0; i < mesh.n_members; i++) {
		const struct gateway_member *member = &mesh.members[i];

		if (member->removed)
			continue;
		has_servers |= member->server;
		if (strcmp(member->node, own.node) == 0)
			is_server = member->server;
		else
			nodes[n++] = member->node;
	}
	*ret_nodes = nodes;
	*ret_n = n;
	*ret_is_plain = has_servers && !is_server;
	return 0;
}

static int node_fail(struct command *command, int err, const char *node, const char *result)
{
	if (err == CELL_UNIMPLEMENTED)
		return command_fail(command, err, "%s cannot delete it; upgrade Cell there",
				    node);
	return command_fail(command, err, "%s: %s; %s", node,
			    cell_error(command_call(command))->text, result);
}

int inventory_delete(struct command *command, const struct record_entry *entry)
{
	const char **names = command_alloc(command, (entry->n_names + 1) * sizeof *names);
	struct ops_items items = { .items = names };
	const char **nodes;
	size_t n;
	int err = members_list(command, &nodes, &n, &(bool){ false });

	if (err)
		return err;
	/* A refusal is about the first one. */
	names[items.n_items++] = entry->item;
	for (size_t i = 0; i < entry->n_names; i++)
		if (strcmp(entry->names[i], entry->item) != 0)
			names[items.n_items++] = entry->names[i];
	for (size_t i = 0; i < n; i++) {
		err = node_count(command, nodes[i], entry->keeper, &items,
				 &(struct ops_amounts){ 0 });
		if (err)
			return node_fail(command, err, nodes[i],
					 "nothing was deleted, as that needs all members");
	}
	for (size_t i = 0; i < n; i++) {
		const struct deploy_inventory_request request = { .node = nodes[i],
								  .keeper = entry->keeper,
								  .items = &items };

		err = deploy_agent_delete(cell_within_ms(command_call(command), DELETE_MS),
					  &request);
		if (err)
			return node_fail(command, err, nodes[i], "it keeps its data");
	}
	return 0;
}
