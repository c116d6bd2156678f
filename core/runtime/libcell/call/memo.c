#include <cell/memo.h>

#include "../base/clock.h"
#include "ticket.h"

#include <cell/cell.h>
#include <sodium.h>
#include <stdlib.h>

/* What one cell_poll() takes at most. */
#define POLL_CONNECTIONS_MAX 64
#define POLL_FRAMES_MAX      4096

void cell_digest(const uint8_t key[CELL_DIGEST_BYTES], const void *bytes, size_t len,
		 uint8_t ret_digest[CELL_DIGEST_BYTES])
{
	(void)crypto_shorthash_siphashx24(ret_digest, bytes, len, key);
}

uint64_t cell_coarse_ns(void)
{
	return clock_coarse_ns();
}

static __attribute__((noinline)) bool verify(struct cell_call *call)
{
	struct call_root *root = call->root;
	const struct cell_error before = root->error;
	int r = ticket_verify(call, root->sent_ticket, &root->ticket);

	root->error = before;
	return r == 0;
}

int cell_call_user(struct cell_call *call, const char **ret_user,
		   const char *const **ret_grants)
{
	struct call_root *root = call->root;

	if (CELL_UNLIKELY(call->ticket && call->ticket != &root->sent_ticket))
		return CELL_FAILED_PRECONDITION;
	if (CELL_UNLIKELY(call->ticket && !root->ticket) && !verify(call))
		return CELL_UNAUTHENTICATED;
	*ret_user = root->ticket ? root->ticket->user : root->user;
	*ret_grants = root->ticket ? root->ticket->grants : NULL;
	return 0;
}

struct user_task {
	void (*fn)(struct cell_call *, void *);
	void *userdata;
	struct cell_ticket *ticket; /* referenced, or NULL */
	const char *user;           /* in the ticket, or static */
	bool passes_ticket;
};

static void user_task_run(struct cell_call *call, void *userdata)
{
	struct call_root *root = call->root;
	const struct user_task task = *(struct user_task *)userdata;

	free(userdata);
	root->ticket = task.ticket;
	root->user = task.user;
	if (task.passes_ticket) {
		root->sent_ticket = task.ticket->bytes;
		call->ticket = &root->sent_ticket;
	}
	task.fn(call, task.userdata);
	root->user = NULL;
	call->ticket = NULL;
	ticket_unref(cell_steal(&root->ticket));
}

int cell_spawn_for_user(struct cell_call *call, void (*fn)(struct cell_call *, void *),
			void *userdata)
{
	struct call_root *root = call->root;
	struct user_task *task = malloc(sizeof *task);
	int r = task ? cell_spawn_task(call, user_task_run, task) : CELL_RESOURCE_EXHAUSTED;

	if (r < 0) {
		free(task);
		return r;
	}
	*task = (struct user_task){
		.fn = fn,
		.userdata = userdata,
		.ticket = root->ticket ? ticket_ref(root->ticket) : NULL,
		.user = root->user,
		.passes_ticket = root->ticket && call->ticket,
	};
	return 0;
}

/* It leaves the connections of callers alone: their frames would start handlers here. */
bool cell_poll(struct cell_call *call)
{
	struct runtime *rt = call->root->rt;
	struct connection *taken[POLL_CONNECTIONS_MAX], *conn;
	size_t n = 0;

	if (!rt || task_is_forbidden(rt->tasks))
		return false;
	runtime_take_events(rt, false);
	list_walk(conn, &rt->hot, struct connection, hot)
		if (conn->role == CONNECTION_CLIENT && n < POLL_CONNECTIONS_MAX) {
			connection_ref(conn);
			taken[n++] = conn;
		}
	for (size_t i = 0; i < n; i++) {
		if (!taken[i]->is_broken)
			(void)connection_drain(taken[i], POLL_FRAMES_MAX);
		connection_unref(taken[i]);
	}
	return task_has_ready(rt->tasks);
}
