#include "inventory.h"

#include "../move/mover.h"
#include "../peers.h"
#include "../raft/replica.h"
#include "upkeep.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <inttypes.h>
#include <move.cell.h>

/* TEXT is NULL without memory. */
static int item_add(struct inventory *inventory, struct cell_call *call, const char *text)
{
	if (!text)
		return no_memory(cell_error_slot(call), "the list of tables");
	return cell_append(call, inventory->n_items, inventory->items, text);
}

static int tables_add(struct inventory *inventory, struct cell_call *call,
		      const struct site *site)
{
	struct celldb_table_list list = { 0 };
	int r = site_ask(site, call, OP_LIST, &(struct celldb_tables_query){ .store = "" },
			 &list);

	for (size_t i = 0; r == 0 && i < list.n_tables; i++)
		r = item_add(inventory, call,
			     cell_arena_printf(cell_arena(call), "%s %s/%s", site->name,
					       list.tables[i].store, list.tables[i].name));
	return r;
}

static int marks_add(struct inventory *inventory, struct cell_call *call,
		     const struct site *site)
{
	struct move_marks all = { 0 };
	int r = site_ask(site, call, OP_MARKS, &(struct move_marks){ 0 }, &all);

	inventory->n_marks += all.n_marks;
	for (size_t i = 0; r == 0 && i < all.n_marks; i++)
		r = item_add(inventory, call,
			     cell_arena_printf(cell_arena(call), "%s %" PRIx64 " %d",
					       site->name, all.marks[i].id,
					       all.marks[i].state));
	return r;
}

/* Shard 0 stands for all shards: a move marks it first, and ends there last. */
static bool is_listed(const struct inventory *inventory, const struct site *site)
{
	if (!site->replica)
		return true;
	if (inventory->is_own)
		return false;
	return strcmp(site->name, REPLICA_RAFT) == 0 || strcmp(site->name, "shard-0") == 0;
}

static int sites_add(struct inventory *inventory, struct celldb *celldb,
		     struct cell_call *call)
{
	const struct site *sites;
	size_t n = 0;
	int r = sites_list(celldb, call, &sites, &n);

	for (size_t i = 0; r == 0 && i < n; i++)
		if (is_listed(inventory, &sites[i]))
			r = marks_add(inventory, call, &sites[i])
				    ?: tables_add(inventory, call, &sites[i]);
	return r;
}

static bool is_alone(struct celldb *celldb, struct cell_call *call)
{
	return peers_cluster(celldb->modes.context->peers, call) != 0;
}

int inventory_take(struct celldb *celldb, struct cell_call *call, bool is_own,
		   struct inventory *ret)
{
	*ret = (struct inventory){ .is_own = is_own, .is_alone = is_alone(celldb, call) };
	return mover_admit(celldb->mover, call, TABLE_RAFT) ?: sites_add(ret, celldb, call);
}

/* Both lists have the same order. */
bool inventory_keeps(const struct inventory *now, const struct inventory *before)
{
	size_t n_kept = 0;

	for (size_t i = 0; i < now->n_items && n_kept < before->n_items; i++)
		if (strcmp(now->items[i], before->items[n_kept]) == 0)
			n_kept++;
	return n_kept == before->n_items && now->n_marks == before->n_marks &&
	       now->is_alone == before->is_alone;
}

int inventory_check(struct celldb *celldb, struct cell_call *call,
		    const struct inventory *before)
{
	struct inventory now = { .is_own = before->is_own };
	const int r = sites_add(&now, celldb, call);

	if (r < 0)
		return r;
	now.is_alone = is_alone(celldb, call);
	if (inventory_keeps(&now, before))
		return 0;
	return cell_refuse(call, CELL_ABORTED,
			   "tables are being moved or dropped: try again afterwards");
}
