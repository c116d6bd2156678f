/* Backup and restore. Both run on the leader; any other node relays the stream. */
#include "route.h"
#include "rpc.h"

#include <cell/internal/memory.h>
#include <stdlib.h>
#include <string.h>

#define PIECE_BYTES ((size_t)128 << 10)

/* A read first: it waits out an election, and leaves this node with the right leader. */
static int find_leader(struct consensus *consensus, struct cell_call *call,
		       struct cell_call **ret_to)
{
	static const struct kv_range_request any = { .prefix = true,
						     .limit = 1,
						     .keys_only = true };
	struct kv_range_reply reply;
	int err = rpc_check_owner(call);

	if (!err)
		err = rpc_range(call, consensus, &any, &reply);
	return err ? err : route_find(consensus, call, ret_to);
}

/* ---- backup ---- */

static int send_backup(struct store *store, struct cell_call *call, struct kv_piece_sink *out)
{
	struct kv_snapshot *snapshot = NULL;
	int err = kv_backup_begin(store->kv, &snapshot, cell_error_slot(call));

	while (!err) {
		const void *data;
		size_t len;

		err = kv_snapshot_read(snapshot, PIECE_BYTES, &data, &len,
				       cell_error_slot(call));
		if (err || !len)
			break;
		err = kv_piece_send(out, &(struct kv_piece){ .n_data = len, .data = data });
	}
	kv_snapshot_end(snapshot);
	return err;
}

int rpc_backup(struct cell_call *call, void *self, const struct kv_backup_request *in,
	       struct kv_piece_sink *out)
{
	struct consensus *consensus = self;
	struct kv_cluster_backup_cursor cursor;
	const struct kv_piece *piece;
	struct cell_call *to = NULL;
	int err = in->stale && consensus->groups ? rpc_check_owner(call)
						 : find_leader(consensus, call, &to);

	if (err || !to)
		return err ? err : send_backup(&consensus->store, call, out);
	cursor = kv_cluster_backup(to, in);
	while (!err && (piece = kv_cluster_backup_next(&cursor)))
		err = kv_piece_send(out, piece);
	return err ? err : kv_cluster_backup_end(&cursor);
}

/* ---- restore ---- */

/* A client cuts the backup anywhere. The log takes its pieces whole. */
struct restoring {
	struct store *store;
	struct cell_call *call;
	uint8_t *bytes;
	size_t len;
	bool replace;
	struct kv_restored restored;
};

/* Whether a whole piece begins at byte AT: *ret_size is its length, or 0. */
static int piece_at(const struct restoring *restoring, size_t at, size_t *ret_size)
{
	return kv_piece_size(restoring->bytes + at, restoring->len - at, ret_size,
			     cell_error_slot(restoring->call));
}

static int restore_first(struct restoring *restoring, size_t size)
{
	const struct kv_piece piece = { .n_data = size,
					.data = restoring->bytes,
					.replace = restoring->replace };
	struct cell_arena_mark mark = cell_mark(restoring->call);
	struct kv_answer answer;
	int err = store_change(restoring->store, restoring->call,
			       (struct kv_command){ KV_REPLACE, .replace = &piece }, &answer);

	if (!err)
		restoring->restored = answer.restored;
	cell_rewind(restoring->call, mark);
	restoring->len -= size;
	memmove(restoring->bytes, restoring->bytes + size, restoring->len);
	return err;
}

/* The last piece puts the backup in force. So each one waits until the next one is there. */
static int restore_more(struct restoring *restoring, const struct kv_piece *more)
{
	uint8_t *bytes = realloc(restoring->bytes, restoring->len + more->n_data + 1);
	int err = 0;

	if (!bytes)
		return no_memory(cell_error_slot(restoring->call), "a piece of the backup");
	if (more->n_data)
		memcpy(bytes + restoring->len, more->data, more->n_data);
	restoring->bytes = bytes;
	restoring->len += more->n_data;
	restoring->replace = more->replace;
	while (!err && !restoring->restored.revision) {
		size_t size = 0, next = 0;

		err = piece_at(restoring, 0, &size);
		if (!err && size)
			err = piece_at(restoring, size, &next);
		if (err || !next)
			break;
		err = restore_first(restoring, size);
	}
	return err;
}

static int restore_last(struct restoring *restoring)
{
	size_t size = 0;
	int err = restoring->len ? piece_at(restoring, 0, &size) : 0;

	if (!err && size && size == restoring->len &&
	    !cell_call_is_cancelled(restoring->call))
		err = restore_first(restoring, size);
	if (!err && !restoring->restored.revision)
		return cell_refuse(restoring->call, CELL_DATA_LOSS,
				   "the backup is cut short, or has bytes after its end");
	return err;
}

static int lead_restore(struct store *store, struct cell_call *call,
			struct kv_piece_source *in, struct kv_restored *out)
{
	struct restoring restoring = { .store = store, .call = call };
	const struct kv_piece *piece;
	int err = 0;

	while (!err && !restoring.restored.revision && (piece = kv_piece_recv(in)))
		err = restore_more(&restoring, piece);
	if (!err && !restoring.restored.revision)
		err = restore_last(&restoring);
	free(restoring.bytes);
	*out = restoring.restored;
	return err;
}

int rpc_restore(struct cell_call *call, void *self, struct kv_piece_source *in,
		struct kv_restored *out)
{
	struct consensus *consensus = self;
	struct kv_cluster_restore_stream stream;
	const struct kv_piece *piece;
	struct cell_call *to;
	int err = find_leader(consensus, call, &to);

	if (err || !to)
		return err ? err : lead_restore(&consensus->store, call, in, out);
	stream = kv_cluster_restore_open(to);
	while ((piece = kv_piece_recv(in)) && kv_cluster_restore_send(&stream, piece) == 0)
		;
	return kv_cluster_restore_close(&stream, out);
}
