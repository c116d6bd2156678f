/* A copy that the log cannot bring up to date is replaced by that of another holder. */
#include "inside.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/timer.h>
#include <stdio.h>
#include <string.h>

/* A sender that brings nothing for so long is given up. */
#define SILENCE_S 30

static void on_silence(struct ev_loop *, ev_timer *timer, int)
{
	cell_container_of(timer, struct follower, silence)->is_abandoned = true;
	cell_task_cancel(timer->data);
}

/* The time for writing a piece is not the sender's. */
void *follower_receive(struct follower *follower, struct cell_stream *stream)
{
	struct ev_loop *loop = cell_loop_ev(follower->root);
	void *piece;

	timer_start_after(loop, &follower->silence, SILENCE_S);
	piece = cell_stream_recv(stream);
	ev_timer_stop(loop, &follower->silence);
	return piece;
}

/* A sender may hang before it takes the connection, so the timer starts here. */
static int source_ask(struct follower *follower, struct cell_call *call, const char *node,
		      uint64_t index)
{
	struct ev_loop *loop = cell_loop_ev(follower->root);
	int r;

	(void)snprintf(follower->source, sizeof follower->source, "%s", node);
	ev_timer_init(&follower->silence, on_silence, 0., 0.);
	follower->silence.data = call;
	timer_start_after(loop, &follower->silence, SILENCE_S);
	r = follower->ops->fetch(follower, call, node, index);
	ev_timer_stop(loop, &follower->silence);
	if (follower->is_abandoned)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "%s has sent nothing of its copy for %d seconds", node,
				   SILENCE_S);
	return r;
}

/* Ask each other holder once, until one sends its copy. */
static int sources_try(struct follower *follower, struct cell_call *call, uint64_t index)
{
	const struct follower_place place = follower->place;
	const char *node = follower_next_source(&place, follower->self, follower->source);
	int r;

	if (!node)
		return cell_refuse(call, CELL_DATA_LOSS,
				   "the copy needs a snapshot, and no other node has one; "
				   "restore a backup (see: man cell-replication)");
	for (size_t n_asked = 1;; n_asked++) {
		r = source_ask(follower, call, node, index);
		if (r == 0 || n_asked + 1 >= place.n_holders || cell_call_is_cancelled(call))
			return r;
		node = follower_next_source(&place, follower->self, node);
	}
}

static int snapshot_end(struct follower *follower, struct cell_call *call)
{
	int r;

	*follower->source = '\0';
	r = follower_release_all(follower, call);
	return r < 0 ? r : FOLLOWER_AGAIN;
}

int follower_fetch(struct follower *follower, struct cell_call *call, uint64_t index)
{
	int r;

	follower_stop(follower);
	follower->cause = FOLLOWER_CAUSE_SNAPSHOT;
	r = sources_try(follower, call, index);
	if (r < 0)
		return r;
	r = follower->ops->install(follower, call);
	if (r < 0)
		return r;
	return snapshot_end(follower, call);
}

int follower_cross_gap(struct follower *follower, struct cell_call *call, uint64_t index)
{
	const uint64_t stored = follower->ops->stored(follower);

	if (follower_gap_needs_snapshot(index, stored, follower->last_hash != 0))
		return follower_fetch(follower, call, index);
	/* The copy has come further than consensus has heard. */
	follower_stop(follower);
	return snapshot_end(follower, call);
}
