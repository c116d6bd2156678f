/* A hook answers a call itself, in a branch that looks like a handler's call. */
#include "branch.h"
#include "outcome.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>

struct answer {
	struct cell_outgoing *outgoing;
	const struct cell_method *method;
	int (*fn)(struct cell_call *, const void *, void *, void *);
	void *userdata;
};

/* The two sides may have different structs for one message. */
static int convert(struct cell_call *call, const struct cell_message_type *from_type,
		   const void *from, const struct cell_message_type *to_type, void *to)
{
	struct cell_bytes bytes = message_encode(cell_arena(call), from_type, from);

	if (!bytes.at)
		return call_refuse(call, CELL_RESOURCE_EXHAUSTED, "a %s cannot be encoded",
				   from_type->name);
	return message_decode(cell_arena(call), to_type, bytes, to, cell_error_slot(call));
}

static int answer_run(struct cell_call *call, void *userdata)
{
	struct cell_branch *branch = cell_container_of(call->root, struct cell_branch, root);
	const struct answer *answer = userdata;
	struct cell_outgoing *outgoing = answer->outgoing;
	const struct cell_method *ours = answer->method, *theirs = outgoing->method;
	void *in = cell_arena_alloc(cell_arena(call), ours->in->size);
	void *out = cell_arena_calloc(cell_arena(call), 1, ours->out->size);
	int r;

	if (!in || !out)
		return no_memory(cell_error_slot(call), "a call");
	call->root->idempotency_key = outgoing->key.at;
	call->root->idempotency_key_len = outgoing->key.len;
	branch->context.key = (struct cell_bytes){ 0 };
	call->to_cell = NULL;
	call->to_instance = 0;
	call->pool = NULL;
	r = convert(call, theirs->in, outgoing->in, ours->in, in)
		    ?: answer->fn(call, in, out, answer->userdata);
	if (r > 0)
		r = call_refuse(call, CELL_INTERNAL, "%s returned %d", ours->full_name, r);
	r = outcome_take_metadata(call->root, &outgoing->metadata) ?: r;
	if (r == 0 && outgoing->out)
		r = convert(call, ours->out, out, theirs->out, outgoing->out);
	return r;
}

int cell_outgoing_answer(struct cell_call *call, struct cell_outgoing *outgoing,
			 const struct cell_method *method,
			 int (*fn)(struct cell_call *, const void *, void *, void *),
			 void *userdata)
{
	struct answer answer = { outgoing, method, fn, userdata };
	struct cell_branch *branch = cell_branch_start(call, answer_run, &answer);
	int r;

	if (!branch)
		return cell_error(call)->code;
	outgoing->may_have_arrived = true;
	r = cell_branch_join(call, branch);
	return outgoing->kind == CELL_OUTGOING_POST ? 0 : r;
}
