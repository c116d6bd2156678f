/* What people and tools ask: proto/celldb.proto says what each method promises. */
#include "../celldb.h"
#include "../directory.h"
#include "../shard/shards.h"
#include "tools.h"

#include "celldb.cell.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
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

/* ---- tables ----------------------------------------------------------------------------- */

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

static int list_tables(struct cell_call *call, void *self, const struct celldb_tables_query *in,
		       struct celldb_table_list *out)
{
	const struct request request = { OP_LIST, request_peer(call), .in = in, .out = out };
	int r = celldb_serve(self, TABLE_LOCAL, call, &request);

	for (enum table_mode mode = TABLE_RAFT; r == 0 && mode < TABLE_MODES; mode++) {
		struct celldb_table_list more = { 0 };

		r = celldb_has(self, mode, call);
		if (r > 0)
			r = celldb_serve(self, mode, call,
					 &(struct request){ OP_LIST, request.peer, 0, in,
							    &more, NULL });
		if (r == 0 && more.n_tables)
			r = list_add(call, out, &more);
	}
	return r;
}

static int describe_table(struct cell_call *call, void *self, const struct celldb_table_name *in,
			  struct celldb_table_description *out)
{
	const struct request request = { OP_DESCRIBE, request_peer(call), in->max_age_ms,
					 .in = in, .out = out };
	int r = celldb_serve(self, TABLE_LOCAL, call, &request);
	const struct cell_error absent = *cell_error(call);

	for (size_t i = 1; r == CELL_NOT_FOUND && i < TABLE_MODES; i++) {
		enum table_mode mode = directory_order[i];

		r = celldb_has(self, mode, call);
		if (r >= 0)
			r = r ? celldb_serve(self, mode, call, &request) : CELL_NOT_FOUND;
	}
	if (r == CELL_NOT_FOUND)
		*cell_error_slot(call) = absent;
	return r;
}

static int drop(struct cell_call *call, void *self, const struct celldb_drop_request *in,
		struct celldb_dropped *out)
{
	const struct table_table_ref ref = { in->store, in->name, 0 };
	const struct request request = { OP_DROP, request_peer(call), .in = in, .out = out };
	enum table_mode mode;
	int r = only_owner(call);

	if (r == 0)
		r = directory_find(self, call, &ref, &mode);
	return r < 0 ? r : celldb_serve(self, mode, call, &request);
}

/* ---- all of it -------------------------------------------------------------------------- */

static struct database *local_of(const struct celldb *celldb)
{
	return celldb->local;
}

static uint64_t uptime_us(const struct celldb *db)
{
	uint64_t now_us = clock_us(CLOCK_MONOTONIC);

	return now_us > db->started_us ? now_us - db->started_us : 0;
}

static int stats(struct cell_call *call, void *self, struct celldb_database_stats *out)
{
	struct celldb_stats s;
	int r = only_owner(call);

	if (r == 0)
		r = celldb_stats(local_of(self), call, &s);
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
	return 0;
}

static int verify(struct cell_call *call, void *self, struct celldb_verified *out)
{
	int r = only_owner(call);

	return r < 0 ? r : celldb_verify(local_of(self), call, &out->entries);
}

static int rotate_key(struct cell_call *call, void *self, struct celldb_rotated *out)
{
	struct celldb_stats s;
	uint64_t rows;
	int r = only_owner(call);

	if (r == 0)
		r = celldb_rotate(local_of(self), call, &rows);
	if (r == 0)
		r = celldb_stats(local_of(self), call, &s);
	if (r < 0)
		return r;
	*out = (struct celldb_rotated){ .rows = rows, .key = s.seal_key };
	return 0;
}

struct chunks {
	struct sink sink;
	struct celldb_chunk_sink *out;
};

static int chunk_send(struct sink *sink, const void *item)
{
	const struct cell_bytes *bytes = item;

	return celldb_chunk_send(cell_container_of(sink, struct chunks, sink)->out,
				 &(struct celldb_chunk){ .n_data = bytes->len,
							 .data = bytes->at });
}

static int backup(struct cell_call *call, void *self, struct celldb_chunk_sink *out)
{
	struct chunks chunks = { { chunk_send }, out };
	int r = only_owner(call);

	return r < 0 ? r : backup_stream(local_of(self), call, &chunks.sink);
}

static int choose_shards(struct cell_call *call, void *self,
			 const struct celldb_shard_choice *in, struct celldb_shards *out)
{
	const struct celldb *celldb = self;
	int r = only_owner(call);

	return r < 0 ? r : shards_choose(celldb->shards, call, in->count, out);
}

const struct celldb_admin_handlers celldb_admin_handlers = {
	.list_tables = list_tables,
	.describe_table = describe_table,
	.drop_table = drop,
	.stats = stats,
	.backup = backup,
	.verify = verify,
	.rotate_key = rotate_key,
	.choose_shards = choose_shards,
};
