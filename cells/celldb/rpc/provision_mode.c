#include "provision_mode.h"

#include "../directory.h"
#include "../dispatch.h"
#include "../move/mover.h"
#include "../peers.h"
#include "../raft/replica.h"
#include "../shard/shards.h"

#include <cell/cell.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/table/former.h>
#include <celldb.cell.h>
#include <replica.cell.h>

/* A local or gossip table must not depend on the cluster: it waits only so long for it. */
#define GLANCE_MS 3000

static bool has_log(enum table_mode mode)
{
	return mode == TABLE_RAFT || mode == TABLE_SHARDED;
}

/* The table NAME of MODE, in the store of DECLARATION; *ret is NULL if there is none. */
static int look_up(struct provisioning *p, struct cell_call *call,
		   const struct table_table *declaration, const char *name,
		   enum table_mode mode, const struct table_table **ret)
{
	const struct table_table_ref ref = { .store = declaration->store, .name = name };
	struct replica_found found = { 0 };
	struct request request = {
		.op = OP_FIND, .peer = REQUEST_OWNER, .in = &ref, .out = &found
	};
	int r = modes_has(&p->celldb->modes, mode, call);

	if (r > 0)
		r = celldb_serve(p->celldb, mode, call, &request);
	*ret = found.table && found.table->shared == declaration->shared ? found.table : NULL;
	return r;
}

/* The same for a MODE with a log, by what this node has of it. */
static int look_up_here(struct provisioning *p, const struct table_table *declaration,
			const char *name, enum table_mode mode,
			const struct table_table **ret)
{
	const struct table_table_ref ref = { .store = declaration->store, .name = name };
	struct replica *replica = p->celldb->modes.raft;
	struct replica_found found = { 0 };
	const struct request request = {
		.op = OP_FIND, .peer = REQUEST_OWNER, .in = &ref, .out = &found
	};
	int r = 0;

	if (mode == TABLE_SHARDED)
		r = shards_replica(p->celldb->modes.shards, p->call,
				   &(struct shard_map){ .n_common = 1 }, 0, &replica);
	if (r == 0)
		r = replica_read_own(replica, p->call, &request);
	if (found.table && found.table->shared == declaration->shared)
		*ret = found.table;
	return r;
}

/*
 * As look_up(), but a table without a log does not fail with the cluster. It still must not
 * hide one that this node knows.
 */
static int find(struct provisioning *p, const struct table_table *declaration,
		const char *name, enum table_mode mode, const struct table_table **ret)
{
	if (has_log(table_mode_of(declaration)) || !has_log(mode))
		return look_up(p, p->call, declaration, name, mode, ret);
	*ret = NULL;
	p->is_cut_off = p->is_cut_off || look_up(p, cell_within_ms(p->call, GLANCE_MS),
						 declaration, name, mode, ret) < 0;
	return p->is_cut_off ? look_up_here(p, declaration, name, mode, ret) : 0;
}

static int cannot_look(struct provisioning *p, const struct provision_item *item, int status)
{
	return cell_provision_refuse_member(p->work, item->declared, status, "", "table",
					    "%s", cell_error(p->call)->text);
}

/* ---- names ---- */

static bool has_column(const struct table_table *table, const char *name)
{
	for (size_t i = 0; i < table->n_columns; i++)
		if (strcmp(table->columns[i].name, name) == 0)
			return true;
	return false;
}

/* The options of `cell db replicate` that give TABLE the mode of DECLARATION. */
static void put_options(struct strbuf *out, const struct table_table *table,
			const struct table_table *declaration, struct cell_arena *arena)
{
	const char *const *regions;
	size_t n = 0;

	strbuf_put(out, " --to %s", table_mode_name(table_mode_of(declaration)));
	for (size_t i = 0; i < declaration->n_columns; i++) {
		const struct table_column *column = &declaration->columns[i];
		const char *name = has_column(table, column->renamed_from)
					   ? column->renamed_from
					   : column->name;

		if (column->number == table_shard_column(declaration))
			strbuf_put(out, " --key %s", name);
		if (column->number == table_home_column(declaration))
			strbuf_put(out, " --home %s", name);
		if (table_merge_of(column) != MERGE_NEWEST && has_column(table, name))
			strbuf_put(out, " --merge %s=%s", name,
				   table_merge_name(table_merge_of(column)));
	}
	out->failed |= table_regions(declaration, arena, &regions, &n) < 0;
	for (size_t i = 0; i < n; i++)
		strbuf_put(out, "%s%s", i ? "," : " --regions ", regions[i]);
}

static bool may_declare(const struct provisioning *p, const struct table_table *declaration)
{
	const struct catalog_peer peer = request_peer(p->call);

	return declaration &&
	       (p->is_compiling || catalog_may_use(&peer, declaration->store,
						   declaration->name, declaration->shared));
}

static const char *const declarations[TABLE_MODES] = {
	[TABLE_LOCAL] = "no replicate",
	[TABLE_RAFT] = "replicate = \"raft\"",
	[TABLE_GOSSIP] = "replicate = \"gossip\"",
	[TABLE_SHARDED] = "replicate = \"sharded\"",
};

/* The argument that declares TABLE in its present mode. */
static const char *argument_for(const struct table_table *table)
{
	if (strcmp(table->name, "cell_blobs") == 0 && table_mode_of(table) == TABLE_RAFT)
		return "database = \"raft\" in a bucket";
	return declarations[table_mode_of(table)];
}

/* A program that starts shows no notes, so the command is part of the text. */
static int refuse_mode(struct provisioning *p, const struct provision_item *item,
		       const struct table_table *table)
{
	struct strbuf options = { .arena = cell_arena(p->call) };

	if (table_is_custom(table) || table_is_custom(item->declaration))
		return cell_provision_refuse_member(p->work, item->declared,
						    CELL_FAILED_PRECONDITION, "", "table",
						    TABLE_CUSTOM_CHANGE_TEXT, table->name,
						    table_replicate_name(table),
						    table_replicate_name(item->declaration),
						    table->store, table->name);
	/* Tables that refer to TABLE will move with it. */
	for (size_t i = 0; i < p->n; i++)
		if (may_declare(p, p->items[i].declaration))
			mover_note(p->celldb->mover, p->items[i].declaration);
	put_options(&options, table, item->declaration, cell_arena(p->call));
	if (!has_log(table_mode_of(table)))
		strbuf_put(&options, " --from %s", peers_self(p->celldb->context.peers));
	if (options.failed)
		return -ENOMEM;
	return cell_provision_refuse_member(
		p->work, item->declared, CELL_FAILED_PRECONDITION, "", "table",
		"table %s is %s, not %s; build with %s, or move its rows: cell db replicate %s/%s%s",
		table->name, table_mode_name(table_mode_of(table)),
		table_mode_name(provision_mode_of(item)), argument_for(table), table->store,
		table->name, options.text);
}

/* 1 if TABLE may be dropped for one of another mode. Other nodes may use a replicated one. */
static int is_replaceable(struct provisioning *p, const struct table_table *table)
{
	const struct table_table_ref ref = { .store = table->store, .name = table->name };
	const struct table_scan_request scan = { .table = &ref, .limit = 1, .where = "" };
	struct table_counted counted = { 0 };
	int r;

	if (table_mode_of(table) != TABLE_LOCAL &&
	    (!p->is_compiling ||
	     peers_cluster(p->celldb->context.peers, p->call) != PEERS_ALONE))
		return 0;
	r = celldb_serve(p->celldb, table_mode_of(table), p->call,
			 &(struct request){ .op = OP_COUNT,
					    .peer = REQUEST_OWNER,
					    .in = &scan,
					    .out = &counted });
	return r < 0 ? r : counted.n == 0;
}

/* ITEM names TABLE, which has another mode. */
static int mode_differs(struct provisioning *p, const struct provision_item *item,
			const struct table_table *table)
{
	int r = is_replaceable(p, table);

	if (r > 0) {
		p->replaced[p->n_replaced++] = (struct replaced){ item, table };
		return 0;
	}
	if (r == 0)
		r = has_log(table_mode_of(table)) || table_is_custom(table) ||
				    table_is_custom(item->declaration)
			    ? MOVER_REFUSE
			    : mover_reconcile(p->celldb->mover, p->call, item->declaration,
					      p->is_compiling || p->only_check);
	if (r < 0)
		return cannot_look(p, item, r);
	if (r)
		return refuse_mode(p, item, table);
	return 0;
}

/* 1 if NAME is a table of ITEM's mode. */
static int name_check(struct provisioning *p, const struct provision_item *item,
		      const char *name)
{
	for (size_t i = 0; i < TABLE_MODES; i++) {
		const struct table_table *table;
		int r = find(p, item->declaration, name, directory_order[i], &table);

		if (r < 0)
			return cannot_look(p, item, r);
		if (table && directory_order[i] == provision_mode_of(item))
			return 1;
		r = table ? mode_differs(p, item, table) : 0;
		if (r < 0)
			return r;
	}
	return 0;
}

/* Only a local table moves to another store, and it stays local. */
static int source_check(struct provisioning *p, const struct provision_item *item)
{
	const char *path = former_path(item->declaration), *name;
	struct table_table from = *item->declaration;
	const struct table_table *table = NULL;
	int r = 0;

	from.store = rename_split(path, cell_arena(p->call), &name);
	if (!from.store)
		return -ENOMEM;
	for (size_t i = 0; r == 0 && !table && i < 2 * TABLE_MODES; i++) {
		from.shared = i % 2;
		r = find(p, &from, name, directory_order[i / 2], &table);
	}
	if (r < 0)
		return cannot_look(p, item, r);
	if (table && table_mode_of(table) != TABLE_LOCAL)
		return cell_provision_refuse_member(
			p->work, item->declared, CELL_FAILED_PRECONDITION, "", "renamed",
			"only a local table moves to another store; `cell db rename %s %s` moves all tables, or first run: cell db replicate %s --to local",
			from.store, item->declaration->store, path);
	if (table && provision_mode_of(item) != TABLE_LOCAL)
		return cell_provision_refuse_member(
			p->work, item->declared, CELL_FAILED_PRECONDITION, "", "renamed",
			"only a local table moves to another store; build once without replicate");
	return 0;
}

/* ---- references ---- */

/* The table that DECLARATION refers to as NAME: as it is declared, or else as it is. NULL =
 * none. */
static int target_find(struct provisioning *p, const struct table_table *declaration,
		       const char *name, const struct table_table **ret)
{
	int r;

	for (size_t i = 0; i < p->n; i++) {
		*ret = p->items[i].declaration;
		if (*ret && (*ret)->shared == declaration->shared &&
		    strcmp((*ret)->name, name) == 0 &&
		    strcmp((*ret)->store, declaration->store) == 0)
			return 0;
	}
	r = find(p, declaration, name, table_mode_of(declaration), ret);
	for (size_t i = 0; r == 0 && !*ret && i < TABLE_MODES; i++)
		r = find(p, declaration, name, directory_order[i], ret);
	return r;
}

static int reference_check(struct provisioning *p, const struct provision_item *item,
			   const struct table_reference *reference)
{
	const struct table_table *declaration = item->declaration, *target;
	const char *member = "";
	int r = target_find(p, declaration, reference->table, &target);

	if (r < 0)
		return cannot_look(p, item, r);
	if (!target || table_mode_of(target) == table_mode_of(declaration))
		return 0;
	for (size_t i = 0; i < declaration->n_columns; i++)
		if (declaration->columns[i].number == reference->column)
			member = declaration->columns[i].name;
	r = cell_provision_refuse_member(p->work, item->declared, CELL_FAILED_PRECONDITION,
					 member, "ref",
					 "the %s table %s cannot refer to the %s table %s",
					 table_mode_name(table_mode_of(declaration)),
					 declaration->name,
					 table_mode_name(table_mode_of(target)),
					 target->name);
	cell_macro_note(p->work,
			"give both the same 'replicate', or write db::index in place of "
			"the reference");
	return r;
}

/* ---- all ---- */

static int item_check(struct provisioning *p, const struct provision_item *item)
{
	const struct table_table *declaration = item->declaration;
	int r = 0;

	/* Its database refuses it, and it must learn nothing here. */
	if (!may_declare(p, declaration))
		return 0;
	for (size_t i = 0; r == 0 && i < declaration->n_references; i++)
		r = reference_check(p, item, &declaration->references[i]);
	if (r == 0)
		r = name_check(p, item, declaration->name);
	if (r == 0 && *former_name(declaration))
		r = name_check(p, item, former_name(declaration));
	if (r == 0 && *former_path(declaration))
		r = source_check(p, item);
	return r < 0 ? r : 0;
}

/*
 * Gossip tables can be written without a majority, so a program that has some must start
 * without one. Its raft and sharded tables are then left out: their first use declares them.
 */
static int unreachable_drop(struct provisioning *p)
{
	const struct table_table *logged = NULL, *table;
	struct provision_item *kept;
	bool has_gossip = false;
	size_t n = 0;
	int r;

	for (const struct provision_item *item = p->items; item < p->items + p->n; item++) {
		has_gossip |= provision_mode_of(item) == TABLE_GOSSIP;
		if (has_log(provision_mode_of(item)))
			logged = item->declaration;
	}
	if (!has_gossip || !logged || p->is_compiling || p->only_check)
		return 0;
	r = look_up(p, cell_within_ms(p->call, GLANCE_MS), logged, logged->name,
		    table_mode_of(logged), &table);
	if (r != CELL_UNAVAILABLE && r != CELL_DEADLINE_EXCEEDED)
		return 0;
	kept = cell_arena_calloc(cell_arena(p->call), p->n, sizeof *kept);
	if (!kept)
		return -ENOMEM;
	for (const struct provision_item *item = p->items; item < p->items + p->n; item++)
		if (has_log(provision_mode_of(item)))
			directory_note(p->celldb, item->declared, provision_mode_of(item));
		else
			kept[n++] = *item;
	p->items = kept;
	p->n = n;
	p->is_cut_off = true;
	return 0;
}

int provision_modes_check(struct provisioning *p)
{
	int r = unreachable_drop(p);

	/* An item has two names at most. */
	p->replaced = cell_arena_calloc(cell_arena(p->call), p->n * 2 * TABLE_MODES,
					sizeof *p->replaced);
	if (!p->replaced)
		return -ENOMEM;
	for (size_t i = 0; r == 0 && i < p->n; i++)
		r = item_check(p, &p->items[i]);
	return r;
}

/* Backwards: a table goes after those that refer to it. */
int provision_modes_replace(struct provisioning *p, enum table_mode mode)
{
	for (size_t i = p->n_replaced; i-- > 0;) {
		const struct table_table *table = p->replaced[i].table;
		const struct celldb_drop_request drop = { .store = table->store,
							  .name = table->name,
							  .empty = true };
		struct celldb_dropped dropped = { 0 };
		int r;

		if (provision_mode_of(p->replaced[i].by) != mode)
			continue;
		r = celldb_serve(p->celldb, table_mode_of(table), p->call,
				 &(struct request){ .op = OP_DROP,
						    .peer = REQUEST_OWNER,
						    .in = &drop,
						    .out = &dropped });
		if (r == CELL_FAILED_PRECONDITION)
			return refuse_mode(p, p->replaced[i].by, table);
		if (r < 0 && r != CELL_NOT_FOUND)
			return cannot_look(p, p->replaced[i].by, r);
		if (cell_provision_changed(p->work, "dropped the empty %s table %s",
					   table_mode_name(table_mode_of(table)),
					   table->name) < 0)
			return -ENOMEM;
	}
	return 0;
}
