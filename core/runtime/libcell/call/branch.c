/*
 * A branch has a root of its own, and a task only lends it a stack. So what it made is still
 * there when the task has ended.
 */
#include "branch.h"

#include "../base/arena_private.h"
#include "../wire/entries.h"
#include "outcome.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/memo.h>
#include <stdlib.h>
#include <string.h>

static void branch_free(struct cell_branch *branch)
{
	call_root_deinit(&branch->root);
	free(branch);
}

static void branch_run(struct cell_call *, void *userdata)
{
	struct cell_branch *branch = userdata;
	struct call_root *root = &branch->root;

	branch->has_begun = true;
	task_set_trace(root->rt->tasks, cell_call_trace(&root->call));
	branch->result = root->is_cancelled ? root->cancel_status
					    : branch->fn(&root->call, branch->userdata);
	task_set_trace(root->rt->tasks, NULL);
	branch->has_ended = true;
	runtime_wake(root->rt, branch->joiner);
	if (branch->is_orphan)
		branch_free(branch);
}

static void inherit(struct cell_branch *branch, const struct cell_call *call)
{
	const struct call_root *parent = call->root;
	struct call_root *root = &branch->root;

	cell_arena_init(&root->arena, 0);
	call_root_init(root, parent->rt, parent->peer, call->deadline_ns);
	root->call = *call;
	root->call.root = root;
	if (call->context) {
		branch->context = *call->context;
		branch->context.metadata = NULL; /* two branches would both write it */
		root->call.context = &branch->context;
	}
	memcpy(root->trace, parent->trace, sizeof root->trace);
	root->has_trace = parent->has_trace;
	root->is_cancelled = parent->is_cancelled;
	root->cancel_status = parent->cancel_status;
	root->idempotency_key = parent->idempotency_key;
	root->idempotency_key_len = parent->idempotency_key_len;
	root->raw = parent->raw;
	root->ticket = parent->ticket;
	root->user = parent->user;
	root->is_branch = true;
}

bool cell_call_is_branch(const struct cell_call *call)
{
	return call->root->is_branch;
}

struct cell_branch *cell_branch_start(struct cell_call *call,
				      int (*fn)(struct cell_call *, void *), void *userdata)
{
	struct cell_branch *branch = call->root->rt ? calloc(1, sizeof *branch) : NULL;
	int r = branch ? cell_spawn_task(call, branch_run, branch) : -ENOMEM;

	if (r < 0) {
		free(branch);
		(void)call_refuse(call, r, "starting a branch: %s", cell_status_name(r));
		return NULL;
	}
	inherit(branch, call);
	branch->fn = fn;
	branch->userdata = userdata;
	return branch;
}

static const void *copy_of(struct cell_arena *arena, const void *bytes, size_t len,
			   bool *has_failed)
{
	void *copy = bytes ? cell_arena_alloc(arena, len) : NULL;

	*has_failed |= bytes && !copy;
	return copy ? memcpy(copy, bytes, len) : NULL;
}

int branch_set_free(struct cell_branch *branch)
{
	struct call_context *context = &branch->context, old = *context;
	struct call_root *root = &branch->root;
	struct cell_arena *arena = &root->arena;
	struct cell_call *call = &root->call;
	bool has_failed = false;

	branch->is_orphan = true;
	root->peer = &root->rt->self;
	root->idempotency_key_len = 0;
	root->idempotency_key = NULL;
	root->raw = NULL;
	root->ticket = NULL;
	root->user = NULL;
	call->page = NULL;
	if (call->to_cell)
		call->to_cell =
			copy_of(arena, call->to_cell, strlen(call->to_cell) + 1, &has_failed);
	if (call->ticket) {
		root->sent_ticket.len = call->ticket->len;
		root->sent_ticket.at =
			copy_of(arena, call->ticket->at, call->ticket->len, &has_failed);
		call->ticket = &root->sent_ticket;
	}
	context->key.at = copy_of(arena, old.key.at, old.key.len, &has_failed);
	context->encoded.at = copy_of(arena, old.encoded.at, old.encoded.len, &has_failed);
	context->fault = copy_of(arena, old.fault, sizeof *old.fault, &has_failed);
	return has_failed ? -ENOMEM
			  : entries_decode(&context->values, context->encoded, arena, NULL);
}

void cell_branch_cancel(struct cell_branch *branch)
{
	call_root_cancel(&branch->root, CELL_CANCELLED);
}

/*
 * A branch that has begun borrows from its parent, so nothing may end this wait. Only a
 * stack's first wait can be refused, and then the branch has not begun: it is left alone, and
 * the error returned.
 */
static int await_end(struct cell_branch *branch, struct call_root *parent)
{
	struct runtime *rt = branch->root.rt;
	struct call_root patient = { .rt = rt };

	while (!branch->has_ended) {
		int r;

		if (parent && parent->is_cancelled) {
			call_root_cancel(&branch->root, parent->cancel_status);
			parent = NULL;
		}
		r = runtime_wait(rt, parent ?: &patient, &branch->joiner, UINT64_MAX);
		if (r < 0 && !(parent && parent->is_cancelled) && !branch->has_ended) {
			cell_assert(!branch->has_begun);
			cell_branch_cancel(branch);
			branch->is_orphan = true;
			return r;
		}
	}
	return 0;
}

int cell_branch_join(struct cell_call *call, struct cell_branch *branch)
{
	struct call_root *root = &branch->root;
	int r = await_end(branch, call->root);

	if (r < 0)
		return call_refuse(call, r, "waiting for a branch: %s", runtime_why(r));
	r = outcome_move(call, root, branch->result);
	while (!list_is_empty(&root->payloads))
		list_move(&call->root->payloads, root->payloads.next);
	call_root_end_children(root);
	arena_move(&call->root->arena, &root->arena);
	branch_free(branch);
	return r;
}

void cell_branch_drop(struct cell_branch *branch)
{
	if (!branch)
		return;
	cell_branch_cancel(branch);
	if (await_end(branch, NULL) == 0)
		branch_free(branch);
}
