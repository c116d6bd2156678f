#include "admission.h"

#include "../libcell/server.h"

#include <cell/defaults.h>

/* Each call has a stack that waits. The other stacks are for relays and OPS. */
#define CALLS_MAX (CELL_WAITING_HANDLERS_MAX - 2 * CELL_QUOTA_CONNECTIONS)
/* From here on each caller may add one one-way call at a time. */
#define CALLS_MANY (CALLS_MAX / 2)
/* From here on each caller may add one large request at a time. */
#define BYTES_MANY (32u * 1024 * 1024)
/* CALLS_MAX bounds the memory of smaller requests. */
#define LARGE_BYTES 4096u

void admission_init(struct admission *admission)
{
	*admission = (struct admission){ 0 };
	list_init(&admission->holding);
}

/*
 * Whether CONN is at its limit of calls, and the caller cannot know: it never hears when a
 * one-way call ends. LEAVING, which may be NULL, does not count.
 */
static bool is_full_of_posts(const struct connection *conn, const struct served *leaving)
{
	if (conn->n_served - (leaving && leaving->conn == conn) < conn->rt->calls_max)
		return false;
	for (size_t i = 0; i < CONNECTION_SERVED_BUCKETS; i++)
		for (const struct served *at = conn->served[i]; at; at = at->next)
			if (at->is_one_way && at->is_running && at != leaving)
				return true;
	return false;
}

static bool must_hold(const struct admission *admission, const struct ticket *ticket,
		      const struct served *leaving)
{
	return (ticket->bytes > 0 && admission->bytes > BYTES_MANY) ||
	       (ticket->served->is_one_way && admission->n_calls > CALLS_MANY) ||
	       is_full_of_posts(ticket->served->conn, leaving);
}

int admission_enter(struct admission *admission, struct ticket *ticket,
		    const struct served *served, size_t len, struct cell_error *err)
{
	struct runtime *rt = served->root.rt;

	if (admission->n_calls == CALLS_MAX) {
		rt->stats.refused++;
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "%s has %d calls in flight already", rt->cell, CALLS_MAX);
	}
	*ticket = (struct ticket){ .served = served };
	/* A stream needs its caller's credit to end, so its request must not hold the caller.
	 */
	if (len >= LARGE_BYTES && !served->stream)
		ticket->bytes = len;
	admission->n_calls++;
	admission->bytes += ticket->bytes;
	if (must_hold(admission, ticket, NULL)) {
		list_append(&admission->holding, &ticket->node);
		connection_hold(served->conn);
	}
	return 0;
}

static void linger(struct cell_call *call, void *)
{
	(void)cell_sleep_ms(call, 1);
}

/* A drain ends when nothing runs. So a task runs until the loop has read from CONN again. */
static void release(struct connection *conn)
{
	connection_release(conn);
	if (conn->rt->is_draining)
		(void)cell_spawn_task(&conn->rt->root->call, linger, NULL);
}

void admission_leave(struct admission *admission, struct ticket *ticket)
{
	struct ticket *holder;

	admission->n_calls--;
	admission->bytes -= ticket->bytes;
	list_walk(holder, &admission->holding, struct ticket, node) {
		if (holder != ticket && must_hold(admission, holder, ticket->served))
			continue;
		list_unlink(&holder->node);
		release(holder->served->conn);
	}
}
