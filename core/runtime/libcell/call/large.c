#include "large.h"

#include "callstate.h"
#include "../base/clock.h"

#include <cell/server.h>

/*
 * So long answers wait while none of those before them is taken: then who has asked for them
 * is busy with something else, and must not keep all others waiting.
 */
#define PATIENCE_NS 1000000000u

/* A handler that waits to answer. */
struct sender {
	struct list node;
	struct waiter *waiter;
};

void large_init(struct runtime *rt)
{
	list_init(&rt->large.starved);
	list_init(&rt->large.senders);
}

void cell_limit_large(struct cell_call *call, size_t bytes)
{
	struct runtime *rt = call->root->rt;

	if (!rt)
		return;
	rt->large.max = bytes;
	rt->large.is_automatic = bytes != 0;
}

static bool fits(const struct runtime *rt, size_t bytes)
{
	return rt->large.in == 0 || rt->large.in + bytes <= rt->large.max;
}

/* --- requests -------------------------------------------------------------------------- */

static void starved_set(struct connection *conn, size_t bytes)
{
	conn->starved_bytes = bytes;
	if (bytes)
		conn->pauses |= CONNECTION_STARVED;
	else
		conn->pauses &= (uint8_t)~CONNECTION_STARVED;
}

bool large_starve(struct connection *conn, const struct frame *frame)
{
	struct runtime *rt = conn->rt;

	/* What is under way would never end if nothing more of it were read. */
	if (conn->role != CONNECTION_SERVER || conn->granted_bytes || conn->n_assemblies ||
	    !frame->total || (frame->kind != FRAME_REQUEST && frame->kind != FRAME_ONE_WAY) ||
	    frame->call_id <= conn->last_request_id || frame->total > rt->message_max)
		return false;
	if (list_is_empty(&rt->large.starved) && fits(rt, frame->total))
		return false;
	starved_set(conn, frame->total);
	list_append(&rt->large.starved, &conn->starved);
	return true;
}

size_t large_charge(struct connection *conn, const struct frame *frame)
{
	size_t bytes = conn->granted_bytes;

	if (!conn->rt->large.max)
		return 0;
	conn->granted_bytes = 0;
	if (bytes)
		return bytes;
	conn->rt->large.in += frame->total;
	return frame->total;
}

void large_hand_on(struct runtime *rt, size_t bytes)
{
	rt->large.in -= bytes;
	while (!list_is_empty(&rt->large.starved)) {
		struct connection *conn =
			list_entry(rt->large.starved.next, struct connection, starved);

		if (!fits(rt, conn->starved_bytes))
			return;
		conn->granted_bytes = conn->starved_bytes;
		rt->large.in += conn->granted_bytes;
		starved_set(conn, 0);
		list_unlink(&conn->starved);
		connection_resume(conn);
	}
}

void large_leave(struct connection *conn)
{
	size_t bytes = conn->granted_bytes;

	conn->granted_bytes = 0;
	if (conn->starved_bytes)
		list_unlink(&conn->starved);
	starved_set(conn, 0);
	large_give(conn->rt, bytes);
}

/* --- answers --------------------------------------------------------------------------- */

static bool has_no_room(const struct runtime *rt, size_t bytes)
{
	return bytes > FRAME_BODY_MAX && rt->large.out > 0 &&
	       rt->large.out + bytes > rt->large.max;
}

int large_wait(struct call_root *root, size_t bytes)
{
	struct runtime *rt = root->rt;

	while (has_no_room(rt, bytes)) {
		uint64_t patience_ns = clock_now_ns() + PATIENCE_NS;
		uint64_t deadline_ns = root->call.deadline_ns;
		bool is_last = deadline_ns <= patience_ns;
		struct sender sender = { .waiter = NULL };
		uint64_t n_sent = rt->large.n_sent;
		int r;

		list_append(&rt->large.senders, &sender.node);
		r = runtime_wait(rt, root, &sender.waiter,
				 is_last ? deadline_ns : patience_ns);
		list_unlink(&sender.node);
		if (r < 0 && (is_last || r != CELL_DEADLINE_EXCEEDED))
			return r;
		if (r < 0 && n_sent == rt->large.n_sent)
			return 0;
	}
	return 0;
}

void large_sends(struct runtime *rt, size_t bytes)
{
	if (bytes > FRAME_BODY_MAX)
		rt->large.out += bytes;
}

void large_sent(struct runtime *rt, size_t bytes)
{
	if (bytes <= FRAME_BODY_MAX)
		return;
	rt->large.out -= bytes;
	rt->large.n_sent++;
	for (struct list *at = rt->large.senders.next; at != &rt->large.senders;
	     at = at->next)
		runtime_wake(rt, list_entry(at, struct sender, node)->waiter);
}
