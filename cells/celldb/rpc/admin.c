/* What people and tools ask: proto/celldb.proto says what each method promises. */
#include "../celldb.h"
#include "../directory.h"
#include "../dispatch.h"
#include "../shard/homes.h"
#include "../shard/shards.h"
#include "../upkeep/upkeep.h"
#include "tools.h"

#include "celldb.cell.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/clock.h>
#include <cell/internal/facts.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

static int only_owner(struct cell_call *call)
{
	if (cell_call_peer(call)->is_owner)
		return 0;
	return cell_refuse(call, CELL_PERMISSION_DENIED,
			   "only the node's owner may access the whole database; name a "
			   "single table");
}

/* The node's telemetry may read figures, which show no rows. */
static int only_watcher(struct cell_call *call)
{
	const struct cell_peer *peer = cell_call_peer(call);

	return !peer->is_outside && strcmp(peer->cell, "telemetry") == 0 ? 0
									 : only_owner(call);
}

/* ---- tables ---- */

static int by_store_and_name(const void *a, const void *b)
{
	const struct celldb_table_info *left = a, *right = b;

	return strcmp(left->store, right->store) ?: strcmp(left->name, right->name);
}

static int list_add(struct cell_call *call, struct celldb_table_list *all,
		    const struct celldb_table_list *more)
{
	struct celldb_table_info *tables =
		array_copy(cell_arena(call), all->tables, all->n_tables, more->n_tables,
			   sizeof *tables);

	if (!tables)
		return no_memory(cell_error_slot(call), "a list of tables");
	for (size_t i = 0; i < more->n_tables; i++)
		tables[all->n_tables++] = more->tables[i];
	qsort(tables, all->n_tables, sizeof *tables, by_store_and_name);
	all->tables = tables;
	return 0;
}

static int list_tables(struct cell_call *call, void *self,
		       const struct celldb_tables_query *in, struct celldb_table_list *out)
{
	struct celldb *celldb = self;
	const struct request request = {
		.op = OP_LIST, .peer = request_peer(call), .in = in, .out = out
	};
	int r = celldb_serve(celldb, TABLE_LOCAL, call, &request);

	for (enum table_mode mode = TABLE_RAFT; r == 0 && mode < TABLE_MODES; mode++) {
		struct celldb_table_list more = { 0 };

		r = modes_has(&celldb->modes, mode, call);
		if (r > 0)
			r = celldb_serve(celldb, mode, call,
					 &(struct request){ .op = OP_LIST,
							    .peer = request.peer,
							    .in = in,
							    .out = &more });
		if (r == 0 && more.n_tables)
			r = list_add(call, out, &more);
	}
	/* The owner may see a part, but an export or a forget must not. */
	if (r == 0 && facts_caller_is(call, "security"))
		return homes_check_moved(celldb->modes.shards, call);
	return r;
}

static int describe_table(struct cell_call *call, void *self,
			  const struct celldb_table_name *in,
			  struct celldb_table_description *out)
{
	struct celldb *celldb = self;
	const struct request request = { .op = OP_DESCRIBE,
					 .peer = request_peer(call),
					 .max_age_ms = in->max_age_ms,
					 .in = in,
					 .out = out };
	int r = celldb_serve(celldb, TABLE_LOCAL, call, &request);
	const struct cell_error absent = *cell_error(call);

	for (size_t i = 1; r == CELL_NOT_FOUND && i < TABLE_MODES; i++) {
		enum table_mode mode = directory_order[i];

		r = modes_has(&celldb->modes, mode, call);
		if (r > 0)
			r = celldb_serve(celldb, mode, call, &request);
		else if (r == 0)
			r = CELL_NOT_FOUND;
	}
	if (r == CELL_NOT_FOUND)
		*cell_error_slot(call) = absent;
	return r;
}

static int drop(struct cell_call *call, void *self, const struct celldb_drop_request *in,
		struct celldb_dropped *out)
{
	const struct table_table_ref ref = { .store = in->store, .name = in->name };
	const struct request request = {
		.op = OP_DROP, .peer = request_peer(call), .in = in, .out = out
	};
	enum table_mode mode;
	int r = only_owner(call);

	if (r == 0)
		r = directory_find(self, call, &ref, &mode);
	if (r < 0)
		return r;
	return celldb_serve(self, mode, call, &request);
}

static int backfill(struct cell_call *call, void *self,
		    const struct celldb_backfill_request *in,
		    struct celldb_backfill_reply *out)
{
	struct celldb *celldb = self;
	const struct request request = {
		.op = OP_BACKFILL, .peer = request_peer(call), .in = in, .out = out
	};
	struct table_table table;
	enum table_mode mode;
	int r = only_owner(call);

	if (r == 0)
		r = table_table_type.decode(&table, in->table, in->n_table, 0,
					    cell_arena(call), cell_error_slot(call));
	if (r < 0)
		return r;
	mode = table_mode_of(&table);
	if (mode != TABLE_LOCAL && mode != TABLE_RAFT)
		return 0;
	r = modes_has(&celldb->modes, mode, call);
	if (r <= 0)
		return r;
	return celldb_serve(celldb, mode, call, &request);
}

/* ---- all of it ---- */

/* "STATE/alone/raft" and "STATE/raft/store.2" are both "raft". */
static const char *name_of(const struct database *db, struct cell_call *call)
{
	const char *name = db->dir + strlen(db->context->dir) + 1;

	name = text_after(name, "alone/") ?: name;
	return cell_arena_strndup(cell_arena(call), name, strcspn(name, "/")) ?: "";
}

static int by_database(const void *a, const void *b)
{
	const struct celldb_copy_stats *left = a, *right = b;

	return strverscmp(left->database, right->database);
}

static int copies_stats(struct celldb *celldb, struct cell_call *call,
			struct celldb_database_stats *out)
{
	struct celldb_copy_stats *copies = NULL, *copy;
	struct celldb_stats s;
	struct database *db;

	list_walk(db, &celldb->context.databases, struct database, link) {
		if (db == celldb->modes.local || db->is_retired)
			continue;
		if (celldb_stats(db, call, &s) < 0)
			return cell_error(call)->code;
		copy = array_push(cell_arena(call), copies, out->n_copies);
		if (!copy)
			return no_memory(cell_error_slot(call), "statistics");
		*copy = (struct celldb_copy_stats){ .database = name_of(db, call),
						    .tables = s.tables,
						    .rows = s.rows,
						    .file_bytes = s.store.file_bytes,
						    .version = s.version,
						    .key = s.encrypted ? s.seal_key : 0 };
	}
	if (copies)
		qsort(copies, out->n_copies, sizeof *copies, by_database);
	out->copies = copies;
	return 0;
}

static uint64_t uptime_us(const struct celldb *db)
{
	uint64_t now_us = clock_us(CLOCK_MONOTONIC);

	return now_us > db->started_us ? now_us - db->started_us : 0;
}

static int stats(struct cell_call *call, void *self, struct celldb_database_stats *out)
{
	struct celldb *celldb = self;
	struct celldb_stats s;
	int r = only_watcher(call);

	if (r == 0)
		r = celldb_stats(celldb->modes.local, call, &s);
	if (r < 0)
		return r;
	*out = (struct celldb_database_stats){
		.encrypted = s.encrypted,
		.tables = s.tables,
		.versions = s.versions,
		.rows = s.rows,
		.file_bytes = s.store.file_bytes,
		.max_bytes = s.store.max_bytes,
		.free_bytes = s.store.free_bytes,
		.entries = s.store.entries,
		.version = s.version,
		.changes = s.log_entries,
		.changes_from = s.log_from,
		.commits = s.commits,
		.refused = s.refused,
		.batches = s.batches,
		.sync_ns = s.sync_ns,
		.gets = s.gets,
		.scans = s.scans,
		.queued = s.queued,
		.prepared = s.prepared,
		.watches = s.watches,
		.readers = s.store.readers,
		.oldest_reader = s.store.oldest_reader,
		.key = s.seal_key,
		.uptime_us = uptime_us(self),
		.trouble = s.trouble,
	};
	return copies_stats(celldb, call, out);
}

static int replicas(struct cell_call *call, void *self, struct celldb_copy_list *out)
{
	return only_watcher(call) ?: survey_all(self, call, out);
}

static int verify(struct cell_call *call, void *self, struct celldb_verified *out)
{
	return only_owner(call) ?: sites_verify(self, call, out);
}

static int compact(struct cell_call *call, void *self, struct celldb_compacted *out)
{
	return only_owner(call) ?: compact_all(self, call, out);
}

static int rotate_key(struct cell_call *call, void *self, struct celldb_rotated *out)
{
	const struct celldb *celldb = self;
	struct celldb_stats s;
	int r = only_owner(call);

	if (r)
		return r;
	r = sites_rotate(self, call, out);
	if (r)
		return r;
	r = celldb_stats(celldb->modes.local, call, &s);
	if (r == 0)
		out->key = s.seal_key;
	return r;
}

static int backup(struct cell_call *call, void *self, struct celldb_chunk_sink *out)
{
	return only_owner(call) ?: export_all(self, call, EXPORT_TABLES, out);
}

static int backup_with_keys(struct cell_call *call, void *self, struct celldb_chunk_sink *out)
{
	return only_owner(call) ?: export_all(self, call, EXPORT_WITH_KEYS, out);
}

static int backup_own(struct cell_call *call, void *self, struct celldb_chunk_sink *out)
{
	return only_owner(call) ?: export_all(self, call, EXPORT_OWN, out);
}

static int choose_shards(struct cell_call *call, void *self,
			 const struct celldb_shard_choice *in, struct celldb_shards *out)
{
	const struct celldb *celldb = self;
	int r = only_owner(call);

	if (r < 0)
		return r;
	return shards_choose(celldb->modes.shards, call, in->count, out);
}

/* ---- the change log ---- */

/* Each shard has its own commits, and each node of a gossip table its own log. */
static int logged_mode_find(struct celldb *celldb, struct cell_call *call,
			    const struct table_table_ref *tables, size_t n,
			    enum table_mode *ret)
{
	int r = only_owner(call);

	if (r == 0 && n == 0)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "of which table?");
	for (size_t i = 0; r == 0 && i < n; i++) {
		enum table_mode mode;

		r = directory_find(celldb, call, &tables[i], &mode);
		if (r < 0)
			return r;
		if (mode != TABLE_LOCAL && mode != TABLE_RAFT)
			return cell_refuse(
				call, CELL_FAILED_PRECONDITION,
				"%s is a %s table; only local and raft tables have "
				"one change log",
				tables[i].name, table_mode_name(mode));
		if (i > 0 && mode != *ret)
			return cell_refuse(
				call, CELL_FAILED_PRECONDITION,
				"%s and %s have different change logs; name one at "
				"a time",
				tables[0].name, tables[i].name);
		*ret = mode;
	}
	return r;
}

static int history(struct cell_call *call, void *self,
		   const struct celldb_history_request *in,
		   struct celldb_history_item_sink *out)
{
	struct stream_sink sink = { { stream_sink_send }, (void *)out };
	const struct request request = {
		.op = OP_HISTORY, .peer = request_peer(call), .in = in, .sink = &sink.sink
	};
	enum table_mode mode = TABLE_LOCAL;

	return logged_mode_find(self, call, in->tables, in->n_tables, &mode)
		       ?: celldb_serve(self, mode, call, &request);
}

static int commit_restricted(struct cell_call *call, void *self,
			     const struct table_commit_request *in,
			     struct table_committed *out)
{
	const struct request request = {
		.op = OP_COMMIT_RESTRICTED, .peer = request_peer(call), .in = in, .out = out
	};
	enum table_mode mode = TABLE_LOCAL;

	return logged_mode_find(self, call, in->tables, in->n_tables, &mode)
		       ?: celldb_serve(self, mode, call, &request);
}

const struct celldb_admin_handlers celldb_admin_handlers = {
	.list_tables = list_tables,
	.describe_table = describe_table,
	.drop_table = drop,
	.backfill = backfill,
	.stats = stats,
	.replicas = replicas,
	.backup = backup,
	.backup_with_keys = backup_with_keys,
	.backup_own = backup_own,
	.verify = verify,
	.compact = compact,
	.rotate_key = rotate_key,
	.choose_shards = choose_shards,
	.history = history,
	.commit_restricted = commit_restricted,
};
