/* The methods of Mover: proto/move.proto says what each promises. */
#include "inside.h"

#include "../gossip/gossip.h"
#include "../peers.h"
#include "rows.h"

#include <cell/cell.h>
#include <cell/internal/text.h>
#include <core.cell.h>

/* How long to wait for another node to set its rows aside. It then goes on alone. */
#define YIELD_MS 10000

static int owner_check(struct cell_call *call)
{
	if (!cell_call_peer(call)->is_owner)
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only the node's owner may move tables");
	return 0;
}

/* Whether the order's source is a folder, and not a node. */
static bool names_folder(const struct move_order *order)
{
	return strchr(order->from, '/') != NULL;
}

/* Whether a program of this node has asked for what IN orders. */
static bool is_desired(struct mover *mover, struct cell_call *call,
		       const struct move_order *in)
{
	const struct move_order *desired;
	struct plan_table table;
	struct location local;

	if (names_folder(in) || location_open(&local, mover->modes, call, "local") < 0 ||
	    location_table(&local, in->store, in->name, &table) < 0)
		return false;
	desired = mover_desired(mover, table.declaration->store, in->name);
	return desired && (!*in->to || strcmp(in->to, desired->to) == 0);
}

/* A node that may deploy programs here can read the local tables anyway. */
static int node_check(struct mover *mover, struct cell_call *call,
		      const struct move_order *in)
{
	const char *node = cell_call_peer(call)->node;
	struct core_deployers deployers;
	int r = peers_check(mover->modes->context->peers, call);

	if (r < 0 || in->action == MOVE_ORDER_ACTION_COUNT || is_desired(mover, call, in))
		return r;
	r = core_get_deployers(call, &deployers);
	if (r < 0 || strings_have(deployers.nodes, deployers.n_nodes, node))
		return r;
	return cell_refuse(call, CELL_PERMISSION_DENIED,
			   "%s may not move the tables of %s: run this there, or add %s to "
			   "\"deployers =\" in %s",
			   node, peers_self(mover->modes->context->peers), node,
			   deployers.conf);
}

static int order_check(struct cell_call *call, const struct move_order *in)
{
	bool is_folder = names_folder(in);
	int mode = table_mode_by_name(in->to);
	const char *wrong;

	if (strcmp(in->to, "custom") == 0)
		wrong = "no rows move into a custom table; db-custom(7) says how to save them "
			"and put them back";
	else if (mode < 0 && (*in->to || in->action == MOVE_ORDER_ACTION_YIELD))
		wrong = "--to is local, raft, gossip or sharded";
	else if (!is_folder && in->action == MOVE_ORDER_ACTION_DROP)
		wrong = "--drop needs a folder: see cell db replicate, or use cell db drop";
	else if (!is_folder && !*in->name)
		wrong = "name the table that is to move";
	else if ((*in->key || *in->regions) && mode != TABLE_SHARDED)
		wrong = "--key and --regions need --to sharded";
	else if (*in->home && (!*in->key || *in->regions))
		wrong = "--home needs --to sharded and --key, and no --regions";
	else if (in->n_merges && mode != TABLE_GOSSIP)
		wrong = "--merge needs --to gossip";
	else
		return 0;
	return cell_refuse(call, CELL_INVALID_ARGUMENT, "%s", wrong);
}

/* The caller may not make this node yield. If it has rows of its own, its health says so. */
static int yield_refuse(struct move_job *job)
{
	const struct cell_error refusal = *cell_error(job->call);
	const struct move_order *in = job->order;
	static const char *const own[] = { "local", "gossip" };

	(void)mover_run(job, mover_check);
	for (size_t i = 0; i < sizeof own / sizeof *own; i++) {
		struct plan_table table;
		struct location location;

		if (strcmp(own[i], in->to) != 0 &&
		    location_open(&location, job->mover->modes, job->call, own[i]) == 0 &&
		    location_table(&location, in->store, in->name, &table) == 0)
			return cell_refuse(job->call, refusal.code, "%s", refusal.text);
	}
	return 0;
}

/* Ask NODE to set its own rows of TABLE aside. A failure becomes a warning. */
static int node_notify(struct move_job *job, const char *node, const struct move_moved *table)
{
	struct peers *peers = job->mover->modes->context->peers;
	const struct move_order yield = { .action = MOVE_ORDER_ACTION_YIELD,
					  .store = table->store,
					  .name = table->name,
					  .to = table->place };
	struct move_outcome outcome;
	struct cell_call *to;
	const char *warning;
	int r;

	if (table_mode_by_name(table->place) <= TABLE_LOCAL)
		return 0;
	r = peers_to(peers, cell_within_ms(job->call, YIELD_MS), node, &to);
	if (r == 0)
		r = move_mover_replicate(to, &yield, &outcome);
	if (r >= 0)
		return r;
	warning = cell_arena_printf(job->arena,
				    "%s may still use its own rows of %s (%s); run there: "
				    "cell db replicate %s/%s --to %s",
				    node, table->name, cell_error(job->call)->text,
				    table->store, table->name, table->place);
	return mover_warn(job, warning);
}

/* A node that misses this finds out when a program starts there, or at its next check. */
static int others_notify(struct move_job *job)
{
	const char *const *nodes;
	size_t n = 0;

	if (peers_list(job->mover->modes->context->peers, job->call, &nodes, &n) < 0)
		return mover_warn(job,
				  "the other nodes were not told; run this command again");
	for (size_t i = 0; i < n; i++) {
		for (size_t k = 0; k < job->n_moved; k++) {
			int r = node_notify(job, nodes[i], &job->moved[k]);

			if (r)
				return r;
		}
	}
	return 0;
}

static struct move_outcome outcome_of(const struct move_job *job)
{
	return (struct move_outcome){ .tables = job->moved,
				      .n_tables = job->n_moved,
				      .node = peers_self(job->mover->modes->context->peers),
				      .warnings = job->warnings,
				      .n_warnings = job->n_warnings };
}

static int gossip_count(struct mover *mover, struct cell_call *call,
			const struct move_order *in, struct move_outcome *out)
{
	struct move_moved *moved = cell_arena_calloc(cell_arena(call), 1, sizeof *moved);
	struct plan_table table;
	struct location gossip;
	int r;

	if (!moved)
		return -ENOMEM;
	r = location_open(&gossip, mover->modes, call, "gossip");
	if (r == 0)
		r = location_table(&gossip, in->store, in->name, &table);
	if (r < 0)
		return r;
	moved->rows = table.rows;
	*out = (struct move_outcome){ .tables = moved, .n_tables = 1 };
	return 0;
}

static int gossip_count_all(struct mover *mover, struct cell_call *call, const char *store,
			    struct move_outcome *out)
{
	struct plan_table *tables;
	size_t n = 0;
	int r = rename_list_gossip(mover, call, store, &tables, &n);

	for (size_t i = 0; r == 0 && i < n; i++) {
		const struct move_moved table = { .name = tables[i].declaration->name,
						  .rows = tables[i].rows };

		r = cell_append(call, out->n_tables, out->tables, table);
	}
	return r;
}

/* Pass the order on to the node that it names. */
static int order_forward(struct peers *peers, struct cell_call *call,
			 const struct move_order *in, struct move_outcome *out)
{
	struct cell_call *to;
	int r = peers_find(peers, call, in->from);

	if (r)
		return r;
	r = peers_to(peers, call, in->from, &to);
	if (r)
		return r;
	return move_mover_replicate(to, in, out);
}

static int replicate(struct cell_call *call, void *self, const struct move_order *in,
		     struct move_outcome *out)
{
	struct move_job job = { .mover = self, .call = call, .order = in };
	struct peers *peers = job.mover->modes->context->peers;
	bool is_from_node = strcmp(cell_call_peer(call)->cell, "celldb") == 0;
	bool yields = in->action == MOVE_ORDER_ACTION_YIELD;
	int r;

	if (is_from_node)
		r = node_check(self, call, in);
	else
		r = owner_check(call);
	if (r == CELL_PERMISSION_DENIED && yields && peers_check(peers, call) == 0)
		return yield_refuse(&job);
	if (r)
		return r;
	if (in->action == MOVE_ORDER_ACTION_COUNT && !*in->name)
		return gossip_count_all(self, call, in->store, out);
	r = order_check(call, in);
	if (r)
		return r;
	if (in->action == MOVE_ORDER_ACTION_COUNT)
		return gossip_count(self, call, in, out);
	if (!is_from_node && *in->from && !names_folder(in) &&
	    strcmp(in->from, peers_self(peers)) != 0)
		return order_forward(peers, call, in, out);
	r = mover_admit(self, call, TABLE_RAFT);
	if (r == 0)
		r = mover_run(&job, yields ? order_yield : order_carry_out);
	if (r == 0 && in->action == MOVE_ORDER_ACTION_MOVE && !names_folder(in))
		r = others_notify(&job);
	*out = outcome_of(&job);
	return r < 0 ? r : 0;
}

static int leftovers(struct cell_call *call, void *self, const struct move_order *,
		     struct move_outcome *out)
{
	struct move_job job = { .mover = self, .call = call };
	int r = owner_check(call);

	if (r == 0)
		r = mover_run(&job, order_list);
	*out = outcome_of(&job);
	return r;
}

struct showing {
	struct sink sink;
	struct move_sheet_sink *out;
};

static int on_rows(struct sink *sink, const void *item)
{
	const struct table_rows *rows = item;

	return move_sheet_send(cell_container_of(sink, struct showing, sink)->out,
			       &(struct move_sheet){ .rows = rows->rows,
						     .n_rows = rows->n_rows });
}

static int show(struct cell_call *call, void *self, const struct move_order *in,
		struct move_sheet_sink *out)
{
	struct showing showing = { .sink.send = on_rows, .out = out };
	struct location folder = { 0 };
	struct mover *mover = self;
	struct plan_table table;
	int r = owner_check(call);

	if (r == 0)
		r = task_lock_take(&mover->lock, call);
	if (r < 0)
		return r;
	r = order_folder_open(&folder, mover, call, in->from);
	if (r == 0)
		r = location_table(&folder, in->store, in->name, &table);
	if (r == 0)
		r = move_sheet_send(out, &(struct move_sheet){ .table = table.declaration });
	if (r == 0)
		r = rows_scan(&folder, table.declaration, &showing.sink);
	location_close(&folder);
	task_lock_release(&mover->lock);
	return r;
}

static int get_rename(struct cell_call *call, void *self, struct move_rename *out)
{
	struct move_job job = { .mover = self, .call = call };

	return owner_check(call) ?: mover_run(&job, mover_check) ?: rename_load(self, call, out);
}

static int set_rename(struct cell_call *call, void *self, const struct move_rename *in)
{
	return owner_check(call) ?: rename_check(self, call, in) ?: rename_store(self, call, in);
}

static int copy_compare(struct modes *modes, struct cell_call *call, const char *node, const struct table_table *table)
{
	const int r = gossip_compare(modes->gossip, call, node, table);

	/* It shares no tables with this node. */
	if (r == CELL_PERMISSION_DENIED)
		return 0;
	if (r == 0 || r == CELL_FAILED_PRECONDITION)
		return r;
	return cell_wrap(cell_error_slot(call), CELL_FAILED_PRECONDITION,
		"%s may have changes of the gossip table %s/%s; start that node, or remove it from the mesh",
		node, table->store, table->name);
}

static int check_copy(struct cell_call *call, void *self, const struct move_order *in)
{
	struct mover *mover = self;
	const char *const *nodes;
	struct plan_table table;
	struct location gossip;
	size_t n = 0;
	int r = owner_check(call);

	if (r == 0)
		r = location_open(&gossip, mover->modes, call, "gossip");
	if (r == 0)
		r = location_table(&gossip, in->store, in->name, &table);
	if (r == 0)
		r = peers_list(mover->modes->context->peers, call, &nodes, &n);
	for (size_t i = 0; r == 0 && i < n; i++)
		r = copy_compare(mover->modes, call, nodes[i], table.declaration);
	return r;
}

const struct move_mover_handlers mover_handlers = {
	.replicate = replicate,
	.leftovers = leftovers,
	.show = show,
	.get_rename = get_rename,
	.set_rename = set_rename,
	.check_copy = check_copy,
};
