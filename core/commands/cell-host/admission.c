#include "admission.h"

#include "../../runtime/libcell/call/server.h"

#include <cell/defaults.h>

/* Each call has a stack that waits. The other stacks are for relays and OPS. */
#define CALLS_MAX (CELL_WAITING_HANDLERS_MAX - 2 * CELL_QUOTA_CONNECTIONS)
/* From here on each caller may add one one-way call at a time. */
#define CALLS_MANY (CALLS_MAX / 2)
/* From here on each caller may add one large request at a time. */
#define BYTES_MANY (32u * 1024 * 1024)
/*
 * Large requests get one of so many parts of the cell's memory. The host and the program copy
 * a request and its reply about eight times, and a garbage collector frees the copies late.
 */
#define MEMORY_PARTS 16

void admission_init(struct admission *admission, struct cell_call *call,
		    uint64_t memory_bytes)
{
	*admission = (struct admission){ 0 };
	list_init(&admission->holding);
	list_init(&admission->payloads);
	cell_limit_large(call, memory_bytes / MEMORY_PARTS);
	/* forward.c does it, so that a caller that does not read delays no other's stream. */
	call->root->rt->large.is_automatic = false;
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

/* libcell lets requests in fragments wait. Payloads get the same room, here. */
static void payloads_admit(struct admission *admission, size_t room_bytes)
{
	struct ticket *ticket;
	size_t ahead = 0;

	list_walk(ticket, &admission->payloads, struct ticket, payload) {
		if (ahead > 0 && ahead + ticket->bytes > room_bytes)
			break;
		ahead += ticket->bytes;
		cell_event_set(&ticket->turn);
	}
}

static int payload_wait(struct admission *admission, struct ticket *ticket,
			struct call_root *root)
{
	int r;

	list_append(&admission->payloads, &ticket->payload);
	payloads_admit(admission, root->rt->large.max);
	r = cell_event_wait(&root->call, &ticket->turn);
	if (r < 0)
		admission_leave(admission, ticket);
	return r;
}

bool admission_is_crowded(const struct admission *admission, unsigned n_more)
{
	return admission->n_calls + n_more > CALLS_MANY;
}

int admission_enter(struct admission *admission, struct ticket *ticket, struct served *served,
		    size_t len, struct cell_error *err)
{
	struct runtime *rt = served->root.rt;

	if (admission->n_calls >= CALLS_MAX) {
		rt->stats.refused++;
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "%s has %d calls in flight already", rt->cell, CALLS_MAX);
	}
	*ticket = (struct ticket){ .served = served };
	/* A stream needs its caller's credit to end, so its request must not hold the caller.
	 */
	if (len >= ADMISSION_LARGE_BYTES && !served->stream)
		ticket->bytes = len;
	admission->n_calls++;
	admission->bytes += ticket->bytes;
	if (must_hold(admission, ticket, NULL)) {
		list_append(&admission->holding, &ticket->node);
		connection_hold(served->conn);
	}
	/* A one-way call cannot wait: its caller's exit would cancel it. */
	if (served->payload && ticket->bytes && rt->large.max && !served->is_one_way)
		return payload_wait(admission, ticket, &served->root);
	return 0;
}

/* A drain ends when nothing runs. So this task runs until the loop has read what waited. */
static void linger(struct cell_call *call, void *userdata)
{
	const struct admission *admission = userdata;

	while (cell_sleep_ms(call, 1) == 0 && call->root->rt->large.in > 0 &&
	       admission->n_calls == 0)
		continue;
}

void admission_leave(struct admission *admission, struct ticket *ticket)
{
	struct runtime *rt = ticket->served->root.rt;
	bool has_unread = rt->large.in > 0;
	struct ticket *holder;

	admission->n_calls--;
	admission->bytes -= ticket->bytes;
	list_walk(holder, &admission->holding, struct ticket, node) {
		if (holder != ticket && must_hold(admission, holder, ticket->served))
			continue;
		list_unlink(&holder->node);
		connection_release(holder->served->conn);
		has_unread = true;
	}
	if (ticket->payload.next) {
		list_unlink(&ticket->payload);
		payloads_admit(admission, rt->large.max);
	}
	if (has_unread && rt->is_draining)
		(void)cell_spawn_task(&rt->root->call, linger, admission);
}
