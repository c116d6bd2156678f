/*
 * A rename moves only this node's copy of a gossip table. The other copies still take writes,
 * which the new table never gets. So a file lists the old names until no node has them.
 */
#include "inside.h"

#include "../peers.h"

#include <cell/cell.h>

#define RENAMED_FILE "renamed"

/* 1 if this node has TABLE as a gossip table; else 0 or an error. */
static int is_here(struct mover *mover, struct cell_call *call,
		   const struct move_order *table)
{
	struct plan_table *all;
	size_t n;
	int r = rename_list_gossip(mover, call, table->store, &all, &n);

	for (size_t i = 0; r == 0 && i < n; i++)
		r = strcmp(all[i].declaration->name, table->name) == 0;
	return r;
}

int renamed_add(struct mover *mover, struct cell_call *call, const struct move_rename *ended)
{
	const char *path = location_path(mover->modes, call, RENAMED_FILE);
	struct move_rename all;
	int r = rename_file_read(call, path, &all);

	for (size_t i = 0; r >= 0 && i < ended->n_tables; i++) {
		const struct move_order table = { .store = ended->from,
						  .name = ended->tables[i].name };

		if (strcmp(ended->tables[i].to, "gossip") != 0)
			continue;
		/* A rename that was undone has left it here. */
		r = is_here(mover, call, &table);
		if (r == 0)
			r = cell_append(call, all.n_tables, all.tables, table);
	}
	if (r < 0)
		return r;
	return rename_file_write(call, path, &all);
}

static int copy_refuse(struct cell_call *call, const char *node,
		       const struct move_order *table)
{
	return cell_refuse(
		call, CELL_FAILED_PRECONDITION,
		"%s still has the gossip table %s/%s; stop its writers, save what they wrote since its rename, and run there: cell db drop --force %s/%s",
		node, table->store, table->name, table->store, table->name);
}

static int node_check(struct mover *mover, struct cell_call *call, const char *node,
		      const struct move_order *table)
{
	const struct move_order count = { .action = MOVE_ORDER_ACTION_COUNT,
					  .store = table->store };
	struct move_outcome theirs;
	struct cell_call *to;
	int r = peers_to(mover->modes->context->peers, call, node, &to);

	if (r == 0)
		r = move_mover_replicate(cell_within_ms(to, LOCATION_ASK_MS), &count,
					 &theirs);
	/* It shares no tables with this node. */
	if (r == CELL_PERMISSION_DENIED)
		return 0;
	if (r < 0)
		return cell_wrap(cell_error_slot(call), r,
				 "%s may still have the renamed gossip table %s/%s", node,
				 table->store, table->name);
	for (size_t i = 0; i < theirs.n_tables; i++)
		if (strcmp(theirs.tables[i].name, table->name) == 0)
			return copy_refuse(call, node, table);
	return 0;
}

static int table_check(struct mover *mover, struct cell_call *call,
		       const struct move_order *table)
{
	struct peers *peers = mover->modes->context->peers;
	const char *const *nodes;
	size_t n = 0;
	int r = peers_list(peers, call, &nodes, &n);

	for (size_t i = 0; r == 0 && i < n; i++)
		r = node_check(mover, call, nodes[i], table);
	/* The others may have made a new copy here. */
	if (r == 0)
		r = is_here(mover, call, table);
	if (r > 0)
		return copy_refuse(call, peers_self(peers), table);
	return r;
}

void renamed_report(struct mover *mover, struct cell_call *call)
{
	const char *path = location_path(mover->modes, call, RENAMED_FILE);
	struct health *health = &mover->modes->context->health;
	struct move_rename all;
	int r = rename_file_read(call, path, &all);

	while (r == 0 && all.n_tables) {
		r = table_check(mover, call, &all.tables[--all.n_tables]);
		if (r == 0)
			r = rename_file_write(call, path, &all);
	}
	if (r < 0)
		health_set(health, &mover->renamed, "%s", cell_error(call)->text);
	else
		health_clear(health, &mover->renamed);
}
