/* Readers.Look: a watch that ends when it has caught up, and the table that it is of. */
#include "../celldb.h"
#include "../directory.h"
#include "../dispatch.h"

#include <cell/cell.h>
#include <cell/internal/fnv.h>
#include <fcntl.h>
#include <reader.cell.h>
#include <replica.cell.h>
#include <sys/stat.h>

struct looking {
	struct sink sink;
	struct reader_looked *out;
	bool is_done;
};

static int on_item(struct sink *sink, const void *item)
{
	struct looking *looking = cell_container_of(sink, struct looking, sink);
	const struct table_changes *changes = item;
	struct reader_looked *out = looking->out;

	if (!changes->n_changes) {
		out->now = changes->at;
		looking->is_done = true;
		return CELL_CANCELLED;
	}
	out->changes = (out->last == changes->at ? out->changes : 0) + changes->n_changes;
	out->last = changes->at;
	return 0;
}

/*
 * A restored database uses its versions again, but it is in a new file, whoever restored it.
 * A lone node's raft and sharded files go away when their rows move into a cluster.
 */
static uint64_t history_of(struct cell_call *call, const char *dir, enum table_mode mode)
{
	static const char *const folders[TABLE_MODES] = { [TABLE_LOCAL] = ".",
							  [TABLE_GOSSIP] = "gossip",
							  [TABLE_RAFT] = "alone/raft",
							  [TABLE_SHARDED] = "alone/shard-0" };
	const char *const both[] = { folders[TABLE_LOCAL], folders[mode] };
	uint64_t hash = FNV64_BASIS + mode;

	for (size_t i = 0; i < 2; i++) {
		const char *path =
			cell_arena_printf(cell_arena(call), "%s/%s/data.mdb", dir, both[i]);
		struct statx file;

		if (path && statx(AT_FDCWD, path, 0, STATX_INO | STATX_BTIME, &file) == 0) {
			const uint64_t marks[] = { file.stx_ino, file.stx_btime.tv_sec,
						   file.stx_btime.tv_nsec };

			hash = fnv64(hash, marks, sizeof marks);
		}
	}
	return hash ?: 1;
}

static int look(struct cell_call *call, void *self, const struct reader_look_request *in,
		struct reader_looked *out)
{
	const struct table_watch_request watch = { .table = in->table,
						   .after = in->has_after ? in->after + 1
									  : 0 };
	const struct table_scan_request one = { .table = in->table, .where = "", .limit = 1 };
	struct looking looking = { { on_item }, .out = out };
	struct replica_found found = { 0 };
	struct celldb *celldb = self;
	enum table_mode mode;
	int r = directory_find(celldb, call, in->table, &mode);

	if (r < 0)
		return r;
	if (in->has_after && mode == TABLE_SHARDED)
		return cell_refuse(call, CELL_UNIMPLEMENTED,
				   "table '%s' is sharded, so nobody can wait for its reader",
				   in->table->name);
	/* Both check the caller's rights, and its version of the table. */
	if (in->only_table)
		r = celldb_serve(celldb, mode, call,
				 &(struct request){ .op = OP_COUNT,
						    .peer = request_peer(call),
						    .in = &one,
						    .out = &(struct table_counted){ 0 } });
	else
		r = celldb_serve(celldb, mode, call,
				 &(struct request){ .op = OP_WATCH,
						    .peer = request_peer(call),
						    .in = &watch,
						    .sink = &looking.sink });
	if (r < 0 && !looking.is_done)
		return r;
	r = celldb_serve(celldb, mode, call,
			 &(struct request){ .op = OP_FIND,
					    .peer = REQUEST_OWNER,
					    .in = in->table,
					    .out = &found });
	out->table = found.table;
	out->history = in->only_table ? 0 : history_of(call, celldb->context.dir, mode);
	if (r < 0 || found.table)
		return r;
	return cell_refuse(call, CELL_NOT_FOUND, "the table is gone");
}

const struct reader_readers_handlers celldb_readers_handlers = { .look = look };
