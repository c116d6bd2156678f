/* Requests for the copy of another node. service.c is the other end. */
#include "inside.h"

#include "../peers.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/encode.h>
#include <cell/internal/node.h>
#include <string.h>

/* While a node is silent, one without a copy asks so often who leads. */
#define LOOK_MS 250
/* A stale read waits so long for one node, and then tries the next. */
#define STALE_MS 500

/* A watch begins anew so often. Else it would stay with a node that hangs. */
#define WATCH_MS 10000

enum { METHOD_CALL };

struct forward {
	struct replica *replica;
	struct cell_call *call, *to;
	const char *node;
	struct replica_forward message;
};

static void on_answer(void *event)
{
	cell_event_set(event);
}

/* A leader that hangs never answers: the wait ends when it leads no more. */
static int answer_await(struct forward *forward, struct cell_future *future)
{
	struct replica *replica = forward->replica;
	uint64_t look_ms = clock_ms(CLOCK_MONOTONIC) +
			   (forward->message.max_age_ms ? STALE_MS : LOOK_MS);
	struct condition_waiter waiter = { 0 };
	int r = 0;

	cell_future_notify(future, on_answer, &waiter.event);
	while (r == 0 && !cell_future_is_ready(future) &&
	       (forward->message.max_age_ms ||
		strcmp(replica->follower.place.leader, forward->node) == 0)) {
		r = condition_wait_as(&replica->news, cell_within_ms(forward->call, LOOK_MS),
				      &waiter);
		if (r == CELL_DEADLINE_EXCEEDED && !cell_call_is_cancelled(forward->call))
			r = 0;
		if (r < 0 || cell_future_is_ready(future) ||
		    clock_ms(CLOCK_MONOTONIC) < look_ms)
			continue;
		if (forward->message.max_age_ms)
			break;
		if (!replica->follower.is_following && replica->located_ms < look_ms)
			r = replica_locate(replica, forward->call);
		look_ms = clock_ms(CLOCK_MONOTONIC) + LOOK_MS;
	}
	return r;
}

/* STATUS is of the way to the node, or says that the node cannot answer now. */
static int lost(const struct forward *forward, int status)
{
	if (cell_call_is_cancelled(forward->call))
		return status;
	if (status != CELL_PERMISSION_DENIED && status != CELL_RESOURCE_EXHAUSTED &&
	    status != CELL_UNIMPLEMENTED)
		return REPLICA_ELSEWHERE;
	return cell_wrap(cell_error_slot(forward->call), status, "the copy of '%s' on %s",
			 forward->replica->name, forward->node);
}

static int answer_read(struct cell_call *call, const struct replica_answer *answer,
		       const struct cell_message_type *type, struct cell_arena *arena,
		       void *out)
{
	int r;

	if (!answer->status)
		return type->decode(out, answer->body, answer->n_body, CELL_DECODE_BYTES_STAY,
				    arena, cell_error_slot(call));
	r = cell_refuse(call, answer->status < 0 ? answer->status : CELL_INTERNAL, "%s",
			answer->text);
	if (answer->violation)
		(void)cell_error_add_detail(call, &table_violation_type, answer->violation);
	return r;
}

static int unary(struct forward *forward, const struct operation *operation, void *out)
{
	struct cell_future future =
		cell_invoke_start(forward->to, &replica_ref, &replica_methods[METHOD_CALL],
				  &forward->message);
	int waited = answer_await(forward, &future), r;
	const struct cell_error why = *cell_error(forward->call);
	struct replica_answer answer;
	bool was_sent;

	r = cell_future_take(&future, &answer, &was_sent);
	if (r == 0)
		return answer_read(forward->call, &answer, operation->out,
				   cell_arena(forward->call), out);
	if (waited < 0)
		*cell_error_slot(forward->call) = why;
	return waited < 0 ? waited : lost(forward, r);
}

static int stream(struct forward *forward, const struct request *request)
{
	const struct operation *operation = &operations[request->op];
	struct replica_stream_cursor cursor = replica_stream(forward->to, &forward->message);
	const struct replica_answer *answer;
	struct cell_error why;
	struct cell_arena arena;
	bool has_begun = false;
	int r = 0, end;

	cell_arena_init(&arena, 0);
	while (r == 0 && (answer = replica_stream_next(&cursor))) {
		void *item = cell_arena_alloc(&arena, operation->out->size);

		if (item)
			r = answer_read(forward->call, answer, operation->out, &arena, item);
		else
			r = no_memory(cell_error_slot(forward->call), "an item");
		route_note_relayed(forward->replica, request, r);
		if (r == 0)
			r = request->sink->send(request->sink, item);
		has_begun = true;
		cell_arena_reset(&arena);
	}
	cell_arena_deinit(&arena);
	why = *cell_error(forward->call);
	end = replica_stream_end(&cursor);
	route_note_relayed(forward->replica, request, end);
	if (r < 0)
		*cell_error_slot(forward->call) = why;
	if (r < 0 || end == 0)
		return r;
	r = lost(forward, end);
	return r == REPLICA_ELSEWHERE && has_begun ? REPLICA_CUT : r;
}

/* Nothing ends the wait for a stream's item, so the node must first show that it answers. */
static int probe(const struct forward *forward)
{
	struct forward probe = *forward;
	struct replica_head head;

	probe.message.operation = operations[OP_HEAD].name;
	probe.message.n_body = 0;
	return unary(&probe, &operations[OP_HEAD], &head);
}

int forward_to(struct replica *replica, struct cell_call *call, const char *node,
	       const struct request *request)
{
	const struct operation *operation = &operations[request->op];
	struct cell_bytes body = message_encode(cell_arena(call), operation->in, request->in);
	struct forward forward = {
		.replica = replica,
		.call = call,
		.node = cell_arena_strdup(cell_arena(call), node),
		.message = { .database = replica->name,
			     .operation = request_name(request),
			     .cell = request->peer.cell,
			     .is_owner = request->peer.is_owner,
			     .has_no_grants = request->peer.has_no_grants,
			     .max_age_ms = operation->is_write ? 0 : request->max_age_ms,
			     .n_body = body.len,
			     .body = body.at },
	};
	int r = 0;

	if (!body.at || !forward.node)
		r = no_memory(cell_error_slot(call), "a request");
	if (r == 0)
		r = peers_to(replica->context->peers, call, forward.node, &forward.to);
	if (r < 0)
		return r;
	if (!operation->is_stream) {
		r = unary(&forward, operation, request->out);
		route_note_relayed(replica, request, r);
		return r;
	}
	r = probe(&forward);
	if (r)
		return r;
	if (request->op != OP_WATCH)
		return stream(&forward, request);
	forward.to = cell_within_ms(forward.to, WATCH_MS);
	r = stream(&forward, request);
	return r == REPLICA_ELSEWHERE && cell_call_is_cancelled(forward.to) ? REPLICA_CUT : r;
}
