/*
 * A stream may outlive its ticket. The front door then trades the credential again, and
 * `auth` keeps the new ticket as the successor of the old. One task for each ticket fetches
 * it for all the streams here.
 */
#include "guard.h"
#include "stream.h"
#include "ticket.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/memory.h>

#include <ticket.cell.h>

#define PAUSE_MIN_MS 20

struct hold {
	struct ticket_listener listener;
	struct served *served;
	struct cell_ticket *first; /* referenced: auth_user() points into it */
	bool has_ended;
};

static void on_ticket_end(struct ticket_listener *listener)
{
	struct hold *hold = list_entry(listener, struct hold, listener);
	struct served *served = hold->served;

	hold->has_ended = true;
	call_root_cancel(&served->root, served->root.ticket->end_status);
	stream_broken(served->stream);
}

static struct hold *first_hold(struct cell_ticket *ticket)
{
	struct ticket_listener *listener;

	list_walk(listener, &ticket->listeners, struct ticket_listener, node)
		if (listener->on_end == on_ticket_end)
			return list_entry(listener, struct hold, listener);
	return NULL;
}

/* The guard does not run again, so the successor must say the same. */
static bool says_the_same(const struct cell_ticket *a, const struct cell_ticket *b)
{
	size_t i = 0;

	while (a->grants[i] && b->grants[i] && strcmp(a->grants[i], b->grants[i]) == 0)
		i++;
	return !a->grants[i] && !b->grants[i] && strcmp(a->user, b->user) == 0 &&
	       strcmp(user_name(a->user), user_name(b->user)) == 0 &&
	       strcmp(user_email(a->user), user_email(b->user)) == 0;
}

static void renew(struct cell_call *call, void *userdata);

static int hold_ticket(struct hold *hold, struct cell_ticket *ticket)
{
	ticket_listen(ticket, &hold->listener);
	if (ticket->has_renewer)
		return 0;
	if (cell_spawn_task(&hold->served->root.call, renew, ticket) < 0)
		return no_memory(&hold->served->root.error, "a task that renews a ticket");
	ticket_ref(ticket)->has_renewer = true;
	return 0;
}

static void try_renewal(struct cell_call *call, struct cell_ticket *old)
{
	const struct ticket_ticket in = { .n_signed = old->bytes.len,
					  .signed_ = old->bytes.at };
	struct cell_ticket *successor = NULL;
	struct ticket_ticket out;
	struct hold *hold;

	if (ticket_tickets_renew(signer_call(old->signer, call), &in, &out) < 0 ||
	    ticket_verify(call, (struct cell_bytes){ .at = out.signed_, .len = out.n_signed },
			  &successor) < 0)
		return;
	while (successor->expires_ns > old->expires_ns && says_the_same(old, successor) &&
	       (hold = first_hold(old))) {
		struct call_root *root = &hold->served->root;

		list_unlink(&hold->listener.node);
		ticket_unref(root->ticket);
		root->ticket = ticket_ref(successor);
		root->sent_ticket = successor->bytes;
		(void)hold_ticket(hold, successor); /* else the stream ends with that one */
	}
	ticket_unref(successor);
}

/* The front door trades at 3/5 of a ticket's life. So we ask at 3/4, and then ever more
 * often. */
static void renew(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct cell_ticket *ticket = userdata;
	uint64_t pause_ms = ticket_left_ms(ticket) * 3 / 4;

	cell_idle_begin(call);
	while (first_hold(ticket) && cell_sleep_ms(call, pause_ms) == 0 &&
	       first_hold(ticket)) {
		try_renewal(call, ticket);
		cell_rewind(call, mark);
		pause_ms = ticket_left_ms(ticket) / 4 + PAUSE_MIN_MS;
	}
	cell_idle_end(call);
	ticket->has_renewer = false;
	ticket_unref(ticket);
}

int hold_begin(struct served *served)
{
	struct call_root *root = &served->root;
	struct hold *hold = cell_arena_calloc(&root->arena, 1, sizeof *hold);

	if (!hold)
		return no_memory(&root->error, "a stream's ticket");
	*hold = (struct hold){ .listener.on_end = on_ticket_end,
			       .served = served,
			       .first = ticket_ref(root->ticket) };
	served->hold = hold;
	return hold_ticket(hold, root->ticket);
}

int hold_check(struct served *served)
{
	if (!served->hold)
		return 0;
	return hold_status(served, ticket_catch_up(&served->root.call, served->root.ticket));
}

int hold_status(struct served *served, int status)
{
	const struct cell_ticket *ticket = served->root.ticket;

	if (!served->hold->has_ended)
		return status;
	return cell_refuse(&served->root.call, ticket->end_status, "%s", ticket->end_text);
}

void hold_end(struct served *served)
{
	struct hold *hold = cell_steal(&served->hold);

	list_unlink(&hold->listener.node);
	ticket_unref(hold->first);
}
