/* Counts and deletes an application's items on all nodes: proto/ops_inventory.proto. */
#pragma once

#include "changes/planner.h"
#include "cmd.h"

/* It starts zeroed but for its command. */
struct inventory {
	struct command *command;
	struct inventory_node *nodes;
	size_t n_nodes;
};

/* A count_fn, for a struct inventory. It asks each node. Blocks. */
struct amount inventory_count(void *inventory, const char *keeper, const char *item);

/* Add the signals that the unfinished runs of CELL know to ITEMS. Blocks. */
void inventory_list_signals(struct inventory *inventory, const char *cell,
			    struct items *items);

/* The verdict of the cell jobs or stream on a release, from all nodes. */
struct trial {
	const char *refusal; /* why it would not take the release; or NULL */
	/* The runs with a value for a member that goes, such as "member shop/mail.coupon". */
	struct dropped {
		const char *item;
		struct amount amount;
	} *dropped;
	size_t n_dropped;
};

/* Blocks. It warns of a node that cannot tell. */
int inventory_try_release(struct inventory *inventory, const char *keeper,
			  const struct ops_release *release, struct trial *ret_trial);

/* Whether that finds each run of JOB that has a value for such a member. Blocks. */
bool inventory_counts_members(struct inventory *inventory, const char *job);

/* Add the items of KIND that KEEPER has of CELL, and that no program uses, to ITEMS. Blocks.
 */
void inventory_list_unused(struct inventory *inventory, const char *keeper, const char *kind,
			   const char *cell, struct items *items);

/* The members of the mesh, this node first. *RET_IS_PLAIN: there are servers, and it is none.
 */
int members_list(struct command *command, const char ***ret_nodes, size_t *ret_n,
		 bool *ret_is_plain);

/* Delete ENTRY on all members. If one does not answer at first, nothing is deleted. */
int inventory_delete(struct command *command, const struct record_entry *entry);
