/* A copy that the log cannot bring up to date gets the store of another. */
#include "inside.h"

#include "../peers.h"
#include "../rpc/serve.h"
#include "../rpc/tools.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <cell/internal/thread.h>
#include <fcntl.h>
#include <stdio.h>

/* ---- sending ---- */

struct pieces {
	struct sink sink;
	struct replica_piece_sink *out;
};

static int piece_send(struct sink *sink, const void *item)
{
	const struct cell_bytes *bytes = item;

	return replica_piece_send(cell_container_of(sink, struct pieces, sink)->out,
				  &(struct replica_piece){ bytes->len, bytes->at });
}

/*
 * A store's position is that of its last transaction. A gap may end at a later entry, such as
 * a change of members. Only a new transaction takes the store past it, and an audit is one.
 */
static int position_advance(struct replica *replica, struct cell_call *call,
			    const struct replica_snapshot_request *in)
{
	if (replica->follower.is_following && replica->follower.log.log == in->log &&
	    replica->follower.applied >= in->index &&
	    atomic_load(&replica->stored) < in->index)
		return audit_begin(replica, call);
	return 0;
}

/* An older celldb would take such a store for damaged, set it aside, and ask again. */
static int check_no_hashes(struct database *db, struct cell_call *call)
{
	struct record_meta head;
	const struct view *view;
	int r = reader_view(db->reader, &view, cell_error_slot(call));

	if (r == 0)
		r = serve_head(view, &head, cell_error_slot(call));
	if (r || !head.has_hashes)
		return r;
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "its store has format %d: upgrade this node",
			   RECORD_FORMAT_HASHES);
}

int snapshot_send(struct replica *replica, struct cell_call *call,
		  const struct replica_snapshot_request *in, struct replica_piece_sink *out)
{
	cell_cleanup(database_unrefp) struct database *db = NULL;
	struct pieces pieces = { { piece_send }, out };
	int r = position_advance(replica, call, in);

	if (r < 0)
		return r;
	if (replica->audit.differs)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "its copy differs from the majority");
	if (!replica->follower.is_following || replica->follower.log.log != in->log ||
	    atomic_load(&replica->stored) < in->index)
		return cell_refuse(call, CELL_UNAVAILABLE, "its copy has not come that far");
	db = database_ref(replica->copy);
	if (!in->knows_hashes)
		r = check_no_hashes(db, call);
	return r ?: backup_stream(db, call, &pieces.sink);
}

/* ---- fetching ---- */

static int pieces_write(struct replica *replica, struct cell_stream *stream, int fd)
{
	const struct replica_piece *piece;
	off_t at = 0;
	int r = 0;

	while (r == 0 && (piece = follower_receive(&replica->follower, stream))) {
		r = fd_write_all(fd, piece->data, piece->n_data);
		/* The kernel begins to write, so the sync at the end has little to do. */
		(void)sync_file_range(fd, at, (off_t)piece->n_data, SYNC_FILE_RANGE_WRITE);
		at += (off_t)piece->n_data;
	}
	return r;
}

static int run_sync(void *fd)
{
	return fsync(*(int *)fd) < 0 ? -errno : 0;
}

static int fetch_from(struct replica *replica, struct cell_call *call, const char *node,
		      uint64_t index, const char *path)
{
	const struct replica_snapshot_request request = { replica->name,
							  replica->follower.log.log, index,
							  true };
	cell_cleanup(fd_close) int fd =
		open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	struct replica_snapshot_cursor cursor;
	struct cell_call *to = NULL;
	int end, r = fd < 0 ? path_fail(cell_error_slot(call), -errno, "create", path)
			    : peers_to(replica->context->peers, call, node, &to);

	if (r < 0)
		return r;
	cursor = replica_snapshot(to, &request);
	r = pieces_write(replica, cursor.stream, fd);
	end = replica_snapshot_end(&cursor);
	if (r == 0 && end < 0)
		return cell_wrap(cell_error_slot(call), end, "a snapshot from %s", node);
	if (r == 0)
		r = thread_run(call, run_sync, &fd);
	if (r == 0)
		r = folder_flush_above(path);
	if (r < 0)
		return path_fail(cell_error_slot(call), r, "write", path);
	return 0;
}

static const char *incoming_path(const struct replica *replica, char out[static PATH_BYTES])
{
	(void)snprintf(out, PATH_BYTES, "%s/incoming/data.mdb", replica->dir);
	return out;
}

int snapshot_fetch(struct follower *follower, struct cell_call *call, const char *node,
		   uint64_t index)
{
	struct replica *replica = replica_of_follower(follower);
	char path[PATH_BYTES];
	int r;

	(void)snprintf(path, sizeof path, "%s/incoming", replica->dir);
	r = folder_create(path, cell_error_slot(call));
	if (r < 0)
		return r;
	r = fetch_from(replica, call, node, index, incoming_path(replica, path));
	if (r < 0)
		(void)unlink(path);
	return r;
}

int snapshot_install(struct follower *follower, struct cell_call *call)
{
	struct replica *replica = replica_of_follower(follower);
	char path[PATH_BYTES];
	int r = copy_install(replica, call);

	if (r < 0) {
		(void)unlink(incoming_path(replica, path));
		return r;
	}
	cell_log(CELL_LOG_INFO, "raft", "snapshot_installed",
		 "database=%s from=%s index=%" PRIu64, replica->name, follower->source,
		 follower->applied);
	return 0;
}
