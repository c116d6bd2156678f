/* The methods of Tables and Replicated: proto/table.proto says what each promises. */
#include "celldb.h"
#include "directory.h"
#include "dispatch.h"
#include "raft/replica.h"
#include "split/split.h"
#include "upkeep/upkeep.h"

#include <cell/cell.h>
#include <cell/internal/table/hints.h>
#include <cell/internal/table/outbox.h>

/* OUT is the handler's: a reply, or the sink of a stream. */
static int serve_aged(struct celldb *celldb, struct cell_call *call, enum op op,
		      const struct table_table_ref *ref, uint32_t max_age_ms, const void *in,
		      void *out)
{
	struct stream_sink sink = { { stream_sink_send }, out };
	const bool is_read = op == OP_GET || op == OP_SCAN || op == OP_COUNT;
	const bool is_causal =
		is_read && ref &&
		hint_is_given(call, HINT_CAUSAL, cell_call_peer(call)->cell, ref->name);
	const uint64_t came_ns = is_read && ref && !ref->version ? replica_clock_ns() : 0;
	struct request request = { .op = op,
				   .peer = request_peer(call),
				   .max_age_ms = max_age_ms,
				   .is_causal = is_causal,
				   .in = in,
				   .out = out,
				   .sink = &sink.sink };
	enum table_mode mode;
	int r = directory_find_for(celldb, call, ref, &request, &mode);

	if (r < 0)
		return r;
	/* A table without a version is searched each time. That barrier serves the read, too. */
	if (mode == TABLE_RAFT)
		request.came_ns = came_ns;
	return celldb_serve(celldb, mode, call, &request);
}

static int serve(struct celldb *celldb, struct cell_call *call, enum op op,
		 const struct table_table_ref *ref, const void *in, void *out)
{
	return serve_aged(celldb, call, op, ref, 0, in, out);
}

static int get(struct cell_call *call, void *self, const struct table_get_request *in,
	       struct table_get_reply *out)
{
	return serve(self, call, OP_GET, in->table, in, out);
}

static int scan(struct cell_call *call, void *self, const struct table_scan_request *in,
		struct table_rows_sink *out)
{
	return outbox_check_scan(call, in) ?: serve(self, call, OP_SCAN, in->table, in, out);
}

static int commit(struct cell_call *call, void *self, const struct table_commit_request *in,
		  struct table_committed *out)
{
	const struct outbox_reader reader = { .get = get, .self = self };
	const int r =
		outbox_check_commit(call, &reader, in) ?: outboxes_check_hold(self, call, in);

	return r ?: split_commit(call, self, in, out);
}

static int count(struct cell_call *call, void *self, const struct table_scan_request *in,
		 struct table_counted *out)
{
	return serve(self, call, OP_COUNT, in->table, in, out);
}

static int next(struct cell_call *call, void *self, const struct table_next_request *in,
		struct table_next_reply *out)
{
	return serve(self, call, OP_NEXT, in->table, in, out);
}

static int watch(struct cell_call *call, void *self, const struct table_watch_request *in,
		 struct table_changes_sink *out)
{
	return serve(self, call, OP_WATCH, in->table, in, out);
}

/* txn tells the other databases by their names: see proto/split.proto. */
static int decide(struct cell_call *call, void *self, const struct table_decision *in,
		  struct table_decided *out)
{
	return serve(self, call, OP_DECIDE, NULL, in, out);
}

static int query(struct cell_call *call, void *, const struct table_query_request *,
		 struct table_query_rows_sink *)
{
	return cell_refuse(call, CELL_UNIMPLEMENTED,
			   "celldb runs SQL through db::query, not through this method");
}

const struct table_tables_handlers celldb_tables_handlers = {
	.get = get,
	.scan = scan,
	.count = count,
	.commit = commit,
	.prepare = split_prepare,
	.decide = decide,
	.next = next,
	.watch = watch,
	.query = query,
};

/* ---- Replicated ---- */

static int stale_get(struct cell_call *call, void *self, const struct table_stale_get *in,
		     struct table_get_reply *out)
{
	if (!in->get)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "of which table?");
	return serve_aged(self, call, OP_GET, in->get->table, in->max_age_ms, in->get, out);
}

static int stale_range(struct cell_call *call, void *self, enum op op,
		       const struct table_stale_scan *in, void *out)
{
	if (!in->scan)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "of which table?");
	return serve_aged(self, call, op, in->scan->table, in->max_age_ms, in->scan, out);
}

static int stale_scan(struct cell_call *call, void *self, const struct table_stale_scan *in,
		      struct table_rows_sink *out)
{
	return stale_range(call, self, OP_SCAN, in, out);
}

static int stale_count(struct cell_call *call, void *self, const struct table_stale_scan *in,
		       struct table_counted *out)
{
	return stale_range(call, self, OP_COUNT, in, out);
}

static int take_turn(struct cell_call *call, void *self, const struct table_turn *in,
		     struct table_turned *out)
{
	return serve(self, call, OP_TAKE_TURN, in->table, in, out);
}

static int leave_turn(struct cell_call *call, void *self, const struct table_turn *in,
		      struct table_turned *out)
{
	return serve(self, call, OP_LEAVE_TURN, in->table, in, out);
}

const struct table_replicated_handlers celldb_replicated_handlers = {
	.get = stale_get,
	.scan = stale_scan,
	.count = stale_count,
	.take_turn = take_turn,
	.leave_turn = leave_turn,
};
