/* Backup and restore. Both run on the leader; any other node relays the stream. */
#include "../kv/rebase.h"
#include "route.h"
#include "rpc.h"

#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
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

/* A client cuts the backup anywhere. The log takes whole pieces of the rebased one. */
struct restoring {
	struct store *store;
	struct cell_call *call;
	struct kv_buffer input; /* the start of a piece */
	uint64_t sum;           /* for kv_backup_read() */
	struct kv_rebase rebase;
	struct kv_piece_out output;
	bool replace;
	struct kv_restored restored;
};

static int output_propose(struct restoring *restoring)
{
	struct cell_store_bytes bytes = kv_piece_end(&restoring->output);
	const struct kv_piece piece = { .n_data = bytes.len,
					.data = bytes.at,
					.replace = restoring->replace };
	struct cell_arena_mark mark = cell_mark(restoring->call);
	struct kv_answer answer;
	int err = store_change(restoring->store, restoring->call,
			       (struct kv_command){ KV_REPLACE, .replace = &piece }, &answer);

	if (!err)
		restoring->restored = answer.restored;
	cell_rewind(restoring->call, mark);
	kv_piece_begin(&restoring->output);
	return err;
}

/* The last item puts the backup in force. So it waits here until the input has ended. */
static int output_add(void *userdata, const struct kv_backup_item *item)
{
	struct restoring *restoring = userdata;
	int err = restoring->output.buffer.used > PIECE_BYTES ? output_propose(restoring) : 0;

	if (!err && kv_backup_write(&restoring->output, item) < 0)
		return no_memory(cell_error_slot(restoring->call), "a piece of the backup");
	return err;
}

static int piece_take(struct restoring *restoring, struct cell_store_bytes piece)
{
	struct cell_error *why = cell_error_slot(restoring->call);
	struct kv_backup_item item;
	struct cell_reader records;
	int r = kv_piece_open(piece, &records, why);

	while (!r && !(r = kv_backup_read(&records, &restoring->sum, &item, why)))
		r = kv_rebase_take(&restoring->rebase, &item, why);
	return r == CELL_STORE_ABSENT ? 0 : r;
}

static int input_take(struct restoring *restoring, const struct kv_piece *more)
{
	struct cell_error *why = cell_error_slot(restoring->call);
	struct kv_buffer *input = &restoring->input;
	size_t size;
	int err;

	if (more->n_data && !kv_buffer_add(input, more->data, more->n_data))
		return no_memory(why, "a piece of the backup");
	restoring->replace = more->replace;
	while (!(err = kv_piece_size(input->bytes, input->used, &size, why)) && size) {
		err = piece_take(restoring, (struct cell_store_bytes){ input->bytes, size });
		if (err)
			break;
		input->used -= size;
		memmove(input->bytes, input->bytes + size, input->used);
	}
	return err;
}

static int lead_restore(struct store *store, struct cell_call *call,
			struct kv_piece_source *in, struct kv_restored *out)
{
	struct restoring restoring = {
		.store = store,
		.call = call,
		.rebase = { .now_us = clock_us(CLOCK_REALTIME),
			    .emit = output_add,
			    .userdata = &restoring },
	};
	const struct kv_piece *piece;
	int err = 0;

	while (!err && (piece = kv_piece_recv(in)))
		err = input_take(&restoring, piece);
	if (!err && (!restoring.rebase.has_ended || restoring.input.used ||
		     cell_call_is_cancelled(call)))
		err = cell_refuse(call, CELL_DATA_LOSS,
				  "the backup is cut short, or has bytes after its end");
	if (!err)
		err = output_propose(&restoring);
	kv_buffer_deinit(&restoring.input);
	kv_rebase_deinit(&restoring.rebase);
	kv_piece_deinit(&restoring.output);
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
