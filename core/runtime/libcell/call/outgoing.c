/*
 * Hooks around outgoing calls: see cell/hook.h.
 *
 * A runtime with hooks has no references in its quick table. So call_connect() takes its slow
 * path, which says CALL_IS_HOOKED, and the calls of other programs test nothing.
 */
#include "branch.h"
#include "hooks.h"
#include "invoke.h"
#include "outcome.h"
#include "pool_inside.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/facts.h>
#include <cell/internal/array.h>
#include <cell/internal/condition.h>
#include <cell/internal/encode.h>
#include <cell/internal/facts.h>
#include <stdlib.h>
#include <string.h>

struct hook_link {
	struct hook_link *next; /* further inside */
	const struct cell_hook *hook;
};

/* The instances of a cell, for calls that avoid one of them. */
struct spread {
	struct spread *next;
	struct cell_pool *pool; /* NULL: none yet */
	bool is_settled;        /* nobody need open it: it is open, or of no use */
	struct task_lock opening;
	char cell[];
};

struct hooks {
	struct hook_link *first;
	struct spread *spreads;
};

static void hooks_end(void *state)
{
	struct hooks *hooks = state;

	for (struct hook_link *link; (link = hooks->first); free(link))
		hooks->first = link->next;
	for (struct spread *spread; (spread = hooks->spreads); free(spread)) {
		hooks->spreads = spread->next;
		cell_pool_close(spread->pool);
	}
}

static const struct cell_slot hooks_slot = { sizeof(struct hooks), .is_shared = true,
					     .on_end = hooks_end };

static struct hooks *hooks_of(const struct cell_call *call)
{
	return cell_slot_find(call, &hooks_slot);
}

int cell_hook_add(struct cell_call *call, const struct cell_hook *hook)
{
	struct hooks *hooks = cell_slot_get(call, &hooks_slot);
	struct hook_link **at, *link;

	if (!hooks)
		return cell_error(call)->code;
	for (at = &hooks->first; *at && (*at)->hook->order <= hook->order; at = &(*at)->next)
		if ((*at)->hook == hook)
			return 0;
	link = malloc(sizeof *link);
	if (!link)
		return no_memory(cell_error_slot(call), "a hook");
	*link = (struct hook_link){ *at, hook };
	*at = link;
	if (hook->wants) {
		call->root->rt->is_hooked = true;
		call->root->rt->n_quick_slots = 0;
	}
	return 0;
}

static int add_linked(struct cell_call *call, const struct cell_ref *ref)
{
	int r = 0;

	for (const struct cell_linked *const *at = ref->linked; !r && at < ref->linked_end;
	     at++)
		if ((*at)->kind == CELL_LINKED_HOOK)
			r = cell_hook_add(call, cell_container_of(*at, const struct cell_hook,
								  linked));
	return r;
}

static struct cell_bytes report(struct cell_call *call)
{
	const struct hooks *hooks = hooks_of(call);
	struct cell_bytes all = { 0 };

	for (const struct hook_link *at = hooks ? hooks->first : NULL; at; at = at->next) {
		struct cell_bytes more = { 0 };

		if (at->hook->report)
			more = at->hook->report(call);
		if (more.len && (more.at = arena_extend(cell_arena(call), all.at, all.len,
							more.at, more.len)))
			all = (struct cell_bytes){ .at = more.at, .len = all.len + more.len };
	}
	return all;
}

/* --- the last step --------------------------------------------------------------------- */

static void spread_open(struct spread *spread, struct cell_call *call,
			const struct cell_outgoing *outgoing)
{
	struct connection *conn;

	if (call_connect_unhooked(call, outgoing->ref, outgoing->method,
				  call_deadline(call).at_ns, &conn) < 0)
		return;
	spread->is_settled = conn->is_stand_in;
	if (spread->is_settled)
		return;
	spread->pool = cell_pool_open(call, spread->cell, CELL_POOL_ROUND_ROBIN);
	spread->is_settled = spread->pool || cell_error(call)->code == CELL_PERMISSION_DENIED;
}

/* NULL if there is none now. The call that follows meets the same trouble, and reports it. */
static struct cell_pool *pool_of(struct cell_call *call, const struct cell_outgoing *outgoing)
{
	struct hooks *hooks = hooks_of(call);
	struct spread *spread = hooks->spreads;

	/* A pool goes by the name alone, which a user's cell may have on another node. */
	if (outgoing->method->flags & CELL_METHOD_SHIPPED &&
	    facts_give_way(facts_shipped(outgoing->cell)))
		return NULL;
	while (spread && strcmp(spread->cell, outgoing->cell) != 0)
		spread = spread->next;
	if (!spread && (spread = calloc(1, sizeof *spread + strlen(outgoing->cell) + 1))) {
		memcpy(spread->cell, outgoing->cell, strlen(outgoing->cell));
		spread->next = hooks->spreads;
		hooks->spreads = spread;
	}
	/* A hedge that went on without the pool could meet the first attempt's instance. */
	if (!spread || task_lock_take(&spread->opening, call) < 0)
		return NULL;
	if (!spread->is_settled)
		spread_open(spread, call, outgoing);
	task_lock_release(&spread->opening);
	return spread->pool;
}

/* CALL for another instance than the one that OUTGOING names, if there is one. */
static struct cell_call *elsewhere(struct cell_call *call,
				   const struct cell_outgoing *outgoing)
{
	struct cell_pool *pool = call->pool;
	struct cell_call *next = NULL;
	unsigned n_turns = 0;

	if (!pool && !call->to_instance && !strchr(outgoing->cell, '@'))
		pool = pool_of(call, outgoing);
	for (size_t n = pool && pool->n_near > 1 ? pool->n_near : 0; n > 0; n--) {
		next = cell_pool_next(pool, call);
		n_turns++;
		if (!next || next->preferred != *outgoing->instance)
			break;
	}
	/* Else the first attempts would come back to a slow instance too soon. */
	if (next && *outgoing->instance && pool->policy == CELL_POOL_ROUND_ROBIN)
		pool->turns -= n_turns;
	if (next)
		*outgoing->instance = next->preferred;
	return next ?: call;
}

static int send_out(struct cell_call *call, struct cell_outgoing *outgoing)
{
	struct call_context context =
		call->context ? *call->context : (struct call_context){ 0 };
	struct connection *conn;
	struct cell_call own;
	int r;

	if (outgoing->kind == CELL_OUTGOING_CALL) {
		own = outgoing->instance ? *elsewhere(call, outgoing) : *call;
		context.metadata = &outgoing->metadata;
		own.context = &context;
		return invoke_unhooked(&own, outgoing, NULL);
	}
	r = outgoing->kind == CELL_OUTGOING_POST
		    ? post_unhooked(call, outgoing->ref, outgoing->method, outgoing->in)
		    : call_connect_unhooked(call, outgoing->ref, outgoing->method,
					    call_deadline(call).at_ns, &conn);
	outgoing->may_have_arrived = r == 0;
	return r;
}

/* --- the chain ------------------------------------------------------------------------- */

/* The first hook behind OUTGOING's position that wants it, or NULL. */
static const struct hook_link *hook_next(struct cell_call *call,
					 const struct cell_outgoing *outgoing)
{
	const struct hook_link *at = outgoing->position;
	const uint8_t channel = outgoing->method->channel;

	if ((channel != CELL_CHANNEL_APP && channel < 0x80) ||
	    strcmp(outgoing->cell, "core") == 0)
		return NULL;
	for (at = at ? at->next : hooks_of(call)->first; at; at = at->next)
		if (at->hook->wants && at->hook->wants(at->hook, call, outgoing))
			break;
	return at;
}

int cell_outgoing_next(struct cell_call *call, struct cell_outgoing *outgoing)
{
	const struct hook_link *before = outgoing->position, *at = hook_next(call, outgoing);
	int r;

	outgoing->may_have_arrived = false;
	outgoing->n_repeats = 0;
	outgoing->metadata = (struct cell_metadata){ 0 };
	if (!at)
		return send_out(call, outgoing);
	outgoing->position = at;
	r = at->hook->around(at->hook, call, outgoing);
	outgoing->position = before;
	return r;
}

static struct cell_outgoing outgoing_of(const struct cell_call *call, struct cell_ref *ref,
					const struct cell_method *method,
					enum cell_outgoing_kind kind)
{
	return (struct cell_outgoing){
		.kind = kind,
		.cell = call->pool ? call->pool->cell : call->to_cell ?: ref->cell,
		.method = method,
		.key = call->context ? call->context->key : (struct cell_bytes){ 0 },
		.ref = ref,
	};
}

static int run(struct cell_call *call, struct cell_ref *ref, const struct cell_method *method,
	       enum cell_outgoing_kind kind, const void *in, void *out)
{
	struct cell_outgoing outgoing = outgoing_of(call, ref, method, kind);
	int r;

	if (call->context && call->context->fault)
		return call_refuse(call, call->context->fault->code, "%s",
				   call->context->fault->text);
	outgoing.in = in;
	outgoing.out = out;
	r = cell_outgoing_next(call, &outgoing);
	if (call_metadata(call))
		*call_metadata(call) = outgoing.metadata;
	return r;
}

/* --- futures --------------------------------------------------------------------------- */

/* A future that a hook wants. It lives in its branch, which may outlive the future's call. */
struct detour {
	struct cell_branch *branch;
	struct pending *pending; /* NULL: it was dropped */
	struct cell_ref *ref, unused_ref;
	struct cell_method method;
	struct cell_bytes request;
};

static int detour_call(struct cell_call *call, struct detour *detour, void **ret_out)
{
	const struct cell_method *method = &detour->method;
	struct cell_arena *arena = cell_arena(call);
	void *in = cell_arena_alloc(arena, method->in->size);

	*ret_out = cell_arena_calloc(arena, 1, method->out->size);
	if (!in || !*ret_out)
		return no_memory(cell_error_slot(call), "a call");
	return message_decode(arena, method->in, detour->request, in, cell_error_slot(call))
		       ?: run(call, detour->ref, method, CELL_OUTGOING_CALL, in, *ret_out);
}

static int detour_run(struct cell_call *call, void *userdata)
{
	struct detour *detour = userdata;
	struct cell_metadata metadata;
	struct cell_bytes reply;
	struct pending *pending;
	void *out;
	int r = detour_call(cell_with_metadata(call, &metadata), detour, &out);

	pending = detour->pending;
	if (!pending)
		return r;
	if (r == 0) {
		reply = message_encode(&pending->root->arena, detour->method.out, out);
		pending->body = (uint8_t *)(uintptr_t)reply.at;
		pending->len = reply.len;
		r = reply.at ? 0 : no_memory(cell_error_slot(call), "a reply");
	}
	pending->parts = parts_of_call(call, r, &metadata);
	pending_end(pending, r,
		    cell_error(call)->code == r ? cell_error(call)->text
						: cell_status_name(r));
	return r;
}

static int start(struct pending *pending, struct cell_call *call, struct cell_ref *ref,
		 struct cell_bytes request)
{
	struct cell_outgoing outgoing =
		outgoing_of(call, ref, pending->method, CELL_OUTGOING_FUTURE);
	struct cell_branch *branch;
	struct detour *detour;

	if (!hook_next(call, &outgoing))
		return CALL_IS_HOOKED;
	branch = cell_branch_start(call, detour_run, NULL);
	if (!branch)
		return cell_error(call)->code;
	detour = cell_arena_alloc(&branch->root.arena, sizeof *detour + request.len);
	if (branch_set_free(branch) < 0 || !detour) {
		cell_branch_cancel(branch);
		return no_memory(cell_error_slot(call), "a call");
	}
	request.at = memcpy(detour + 1, request.at, request.len);
	/* With another target, REF need not be static. */
	*detour = (struct detour){
		branch, pending,          call->to_cell ? &detour->unused_ref : ref,
		*ref,   *pending->method, request
	};
	branch->userdata = detour;
	pending->root = call->root;
	pending->deadline_ns = UINT64_MAX; /* the branch keeps the time */
	pending->timed_at_ns = 0;
	pending->in = NULL;
	pending->detour = detour;
	return 0;
}

static void drop(struct pending *pending)
{
	pending->detour->pending = NULL;
	cell_branch_cancel(pending->detour->branch);
	pending->done = true;
	pending->status = CELL_CANCELLED;
}

const struct outgoing_hook outgoing_hook = { add_linked, run, start, drop, report };
