/*
 * A watch outlives the copy that serves it. All copies have the same log of changes, so
 * another one goes on where the last has stopped, even within a commit.
 */
#include "inside.h"

#include <cell/cell.h>

struct resume {
	struct sink sink;
	struct sink *out;
	struct table_watch_request in; /* `after`: all up to there was sent */
	uint64_t at;                   /* the commit after that, of which some changes were */
	size_t n_sent;
	size_t n_seen; /* of them, from the present copy */
	bool is_shard; /* shard/follow.c takes all items without changes */
};

/*
 * An item without changes says how far the copy has looked. Only the first is the client's.
 */
static int resume_send(struct sink *sink, const void *item)
{
	struct resume *resume = cell_container_of(sink, struct resume, sink);
	struct table_changes fresh = *(const struct table_changes *)item;
	bool is_first = !resume->in.has_after;
	size_t n_known;

	resume->in.has_after = true;
	if (fresh.at != resume->at || !fresh.n_changes) {
		resume->in.after = fresh.n_changes ? fresh.at - 1 : fresh.at;
		resume->at = fresh.at;
		resume->n_sent = resume->n_seen = 0;
	}
	n_known = resume->n_sent - resume->n_seen;
	resume->n_seen += fresh.n_changes;
	if (fresh.n_changes <= n_known && !is_first && (fresh.n_changes || !resume->is_shard))
		return 0;
	resume->n_sent = resume->n_seen;
	if (n_known) {
		fresh.changes += n_known;
		fresh.n_changes -= n_known;
	}
	return resume->out->send(resume->out, &fresh);
}

int watch_resumed(struct replica *replica, struct cell_call *call,
		  const struct request *request, route_fn *serve)
{
	struct resume resume = { { resume_send },
				 request->sink,
				 *(const struct table_watch_request *)request->in,
				 .is_shard = replica_is_shard(replica) };
	int r;

	/* A look is short, and its caller tries again: see rpc/watch.c. */
	if (!resume.in.has_after && resume.in.after) {
		r = serve(replica, call, request);
		if (r == REPLICA_CUT)
			return cell_refuse(call, CELL_UNAVAILABLE,
					   "this copy of the table was lost");
		return r;
	}
	do {
		const struct table_watch_request in = resume.in;
		struct cell_arena_mark mark = cell_mark(call);
		struct request next = *request;

		next.in = &in;
		next.sink = &resume.sink;
		resume.n_seen = 0;
		r = serve(replica, call, &next);
		if (r == REPLICA_CUT)
			cell_rewind(call, mark);
	} while (r == REPLICA_CUT);
	return r;
}
