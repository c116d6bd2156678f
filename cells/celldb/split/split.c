#include "split.h"

#include "parts.h"

#include "../directory.h"
#include "../dispatch.h"
#include "../raft/replica.h"
#include "../shard/home_backups.h"
#include "../shard/homes.h"
#include "../storage/layout.h"

#include <cell/cell.h>
#include <cell/internal/backoff.h>
#include <cell/internal/memory.h>
#include <shard.cell.h>
#include <string.h>

/* A lost node's locks are gone by then. */
#define LOCKED_MS    8000
#define PAUSE_MAX_MS 100

/* The mode of all tables of IN, if one database has them all. Else TABLE_SHARDED. */
static int common_mode(struct celldb *celldb, struct cell_call *call,
		       const struct table_commit_request *in, enum table_mode *ret)
{
	*ret = TABLE_LOCAL;
	for (size_t i = 0; in && i < in->n_tables && *ret != TABLE_SHARDED; i++) {
		enum table_mode mode;
		int r = directory_find(celldb, call, &in->tables[i], &mode);

		if (r < 0)
			return r;
		*ret = i == 0 || mode == *ret ? mode : TABLE_SHARDED;
	}
	return 0;
}

static int table_find(struct parts *parts, const struct table_table_ref *ref,
		      struct plan_table *ret)
{
	struct celldb *celldb = parts->celldb;
	int r = directory_find(celldb, parts->call, ref, &ret->mode);

	if (r < 0 || ret->mode != TABLE_SHARDED)
		return r;
	r = shards_schema(celldb->modes.shards, parts->call, &parts->peer, ref, &ret->schema);
	if (r < 0)
		return r;
	return shards_map_known(celldb->modes.shards, parts->call, 0, &parts->map);
}

/* Shard 0 first checks that the caller may use the tables. */
static int home_add(struct parts *parts, const struct plan_table *tables)
{
	struct shards *shards = parts->celldb->modes.shards;

	for (size_t i = 0; i < parts->whole->n_tables; i++) {
		const struct request request = { .op = OP_SHARD_DECLARATION,
						 .peer = parts->peer,
						 .in = &parts->whole->tables[i],
						 .out = &(struct shard_declaration){ 0 } };
		int r = 0;

		if (tables[i].mode == TABLE_SHARDED)
			r = shards_ask_first(shards, parts->call, &request);
		if (r < 0)
			return r;
	}
	return home_backups_admit(shards, parts->call, &parts->plan.new_home)
		       ?: homes_add(shards, parts->call, &parts->plan.new_home, &parts->map);
}

/* A region that is being restored has shards before it has all its rows. */
static int homes_admit(struct parts *parts)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < parts->plan.n_pieces; i++) {
		const uint32_t place = parts->plan.pieces[i].place;
		const char *home = NULL;

		if (place >= PLACE_SHARDS &&
		    place - PLACE_SHARDS < shard_map_size(&parts->map))
			home = shard_home(&parts->map, place - PLACE_SHARDS);
		if (home)
			r = home_backups_admit(parts->celldb->modes.shards, parts->call,
					       &(struct value){ .kind = VALUE_TEXT,
								.bytes = (const void *)home,
								.len = strlen(home) });
	}
	return r;
}

/* The known map will do, unless the commit has to do with homes that it lacks. */
static int parts_plan(struct parts *parts, const struct plan_table *tables, bool may_prepare)
{
	struct shards *shards = parts->celldb->modes.shards;
	struct cell_call *call = parts->call;

	for (bool is_fresh = false;; is_fresh = true) {
		int r = plan_make(&parts->plan, parts->whole, tables, &parts->map,
				  may_prepare, cell_arena(call), cell_error_slot(call));
		const bool may_be_stale = r != 0 || parts->plan.needs_all_homes;

		if (!is_fresh && may_be_stale && parts->map.n_common)
			r = shards_map(shards, call, &parts->map);
		else if (r == PLAN_NEW_HOME)
			r = home_add(parts, tables);
		else
			return r;
		if (r < 0)
			return r;
	}
}

static int parts_init(struct parts *parts, struct celldb *celldb, struct cell_call *call,
		      const struct table_commit_request *in, bool has_other_cells)
{
	struct cell_arena *arena = cell_arena(call);
	struct plan_table *tables = cell_arena_calloc(arena, in->n_tables, sizeof *tables);
	int r = 0;

	*parts = (struct parts){
		.celldb = celldb, .call = call, .peer = request_peer(call), .whole = in
	};
	if (in->n_id != LAYOUT_ID)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "a commit's id has %zu bytes, not %d", in->n_id,
				   LAYOUT_ID);
	if (!tables)
		return no_memory(cell_error_slot(call), "a commit");
	for (size_t i = 0; r == 0 && i < in->n_tables; i++)
		r = table_find(parts, &in->tables[i], &tables[i]);
	if (r == 0)
		r = parts_plan(parts, tables, has_other_cells || in->n_writes);
	if (r == 0 && parts->map.n_homes)
		r = homes_admit(parts);
	if (r == 0)
		r = fences_read(celldb->fences, call, &parts->peer, in, &parts->plan,
				&parts->tokens);
	if (r < 0)
		return r;
	parts->promises =
		cell_arena_calloc(arena, parts->plan.n_pieces, sizeof *parts->promises);
	if (!parts->promises)
		return no_memory(cell_error_slot(call), "a commit");
	return 0;
}

/* *ret_may_wait: a conflict has refused it, not its coordinator. */
static int commit_once(struct celldb *celldb, struct cell_call *call, enum table_mode mode,
		       const struct request *request, bool *ret_may_wait)
{
	struct parts parts = { 0 };
	int r;

	if (mode == TABLE_SHARDED) {
		r = parts_init(&parts, celldb, call, request->in, false);
		if (r == 0)
			r = parts_commit(&parts, request->out);
	} else {
		r = celldb_serve(celldb, mode, call, request);
	}
	*ret_may_wait = r == CELL_ABORTED && !parts.was_prepared;
	return r;
}

/*
 * Programs do not repeat a plain write, since a local table refuses it only while another
 * cell takes part. So a commit that has read nothing waits for locked rows.
 */
int split_commit(struct cell_call *call, void *self, const struct table_commit_request *in,
		 struct table_committed *out)
{
	const struct request request = {
		.op = OP_COMMIT, .peer = request_peer(call), .in = in, .out = out
	};
	uint64_t pause_ms = 0, waited_ms = 0;
	struct celldb *celldb = self;
	enum table_mode mode;
	int r = common_mode(celldb, call, in, &mode);

	if (r == 0 && mode == TABLE_LOCAL) {
		r = fences_note(celldb->fences, call, in);
		if (r < 0)
			return r;
		return celldb_serve(celldb, mode, call, &request);
	}
	while (r == 0) {
		struct cell_arena_mark mark = cell_mark(call);
		bool may_wait;

		r = commit_once(celldb, call, mode, &request, &may_wait);
		if (!may_wait || in->n_reads || in->n_ranges || waited_ms >= LOCKED_MS ||
		    cell_call_left_ns(call) <= PARTS_LEFT_NS)
			break;
		cell_rewind(call, mark);
		pause_ms = backoff_next(pause_ms, 1, PAUSE_MAX_MS);
		waited_ms += pause_ms;
		r = cell_sleep_ms(call, pause_ms);
	}
	return r;
}

int split_prepare(struct cell_call *call, void *self, const struct table_prepare_request *in,
		  struct table_prepared *out)
{
	struct table_prepare_request local = *in;
	const struct request request = {
		.op = OP_PREPARE, .peer = request_peer(call), .in = &local, .out = out
	};
	struct celldb *celldb = self;
	const struct piece *last;
	enum table_mode mode;
	struct parts parts;
	int r = common_mode(celldb, call, in->commit, &mode);

	if (r < 0)
		return r;
	if (mode == TABLE_LOCAL)
		return database_serve(celldb->modes.local, call, &request);
	r = parts_init(&parts, celldb, call, in->commit, true);
	if (r < 0)
		return r;
	last = &parts.plan.pieces[parts.plan.n_pieces - 1];
	if (last->place == PLACE_GOSSIP && last->commit.n_writes)
		return plan_refuse_gossip(last, "the tables of another cell",
					  cell_error_slot(call));
	if (last->place == PLACE_GOSSIP)
		parts.plan.n_pieces--;
	if (parts.plan.n_pieces == 0)
		return 0;
	if (parts.plan.pieces->place == PLACE_LOCAL) {
		local.commit = &parts.plan.pieces->commit;
		return database_serve(celldb->modes.local, call, &request);
	}
	if (in->n_txn != LAYOUT_ID || strcmp(in->coordinator, "txn") != 0)
		return cell_refuse(
			call, CELL_INVALID_ARGUMENT,
			"replicated tables need a transaction of the coordinator 'txn'");
	return parts_prepare(&parts, in->txn, out);
}

static int decide(struct cell_call *call, void *self, const struct split_decision *in,
		  struct table_decided *out)
{
	const struct table_decision decision = { .n_txn = in->n_txn,
						 .txn = in->txn,
						 .commit = in->commit };
	struct celldb *celldb = self;
	struct replica *replica;
	int r;

	if (strcmp(cell_call_peer(call)->cell, "txn") != 0)
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only txn decides transactions");
	r = replicas_get(celldb->modes.replicas, call, in->database, &replica);
	if (r < 0)
		return r;
	return replica_serve(replica, call,
			     &(struct request){ .op = OP_SETTLE,
						.peer = REQUEST_OWNER,
						.in = &decision,
						.out = out });
}

const struct split_databases_handlers split_handlers = { .decide = decide };
