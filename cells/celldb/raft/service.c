/* The service Replica: what the celldbs of other nodes ask of this node's copies. */
#include "inside.h"

#include "../peers.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>

static int replica_of(struct replicas *all, struct cell_call *call, const char *name,
		      struct replica **ret)
{
	int r = peers_check(all->context->peers, call);

	if (r == 0)
		r = replicas_get(all, call, name, ret);
	if (r == 0)
		follow_start(*ret);
	return r;
}

static int request_decode(struct cell_call *call, const struct replica_forward *in,
			  bool is_stream, struct request *ret)
{
	enum op op = op_by_name(in->operation);
	void *message;

	if (op == OP_END || operations[op].is_stream != is_stream)
		return cell_refuse(call, CELL_UNIMPLEMENTED,
				   "this celldb has no operation '%s': upgrade its node",
				   in->operation);
	message = cell_arena_alloc(cell_arena(call), operations[op].in->size);
	*ret = (struct request){
		.op = op,
		.peer = { .cell = in->cell,
			  .is_owner = in->is_owner,
			  .has_no_grants = in->has_no_grants },
		.max_age_ms = in->max_age_ms,
		.forwarder = cell_call_peer(call)->node,
		.in = message,
		.out = cell_arena_calloc(cell_arena(call), 1, operations[op].out->size),
	};
	if (!message || !ret->out)
		return no_memory(cell_error_slot(call), "a request");
	return operations[op].in->decode(message, in->body, in->n_body,
					 CELL_DECODE_BYTES_STAY, cell_arena(call),
					 cell_error_slot(call));
}

/* Returns an error if the caller should try elsewhere; else a refusal is in ANSWER. */
static int serve(struct replica *replica, struct cell_call *call,
		 const struct request *request, struct replica_answer *answer)
{
	struct table_violation *violation;
	int r = route_here(replica, call, request);

	if (r > 0)
		return cell_refuse(call, CELL_UNAVAILABLE, "this copy cannot answer now");
	if (r == CELL_UNAVAILABLE || (r < 0 && cell_call_is_cancelled(call)))
		return r;
	answer->status = r;
	answer->text = r ? cell_arena_strdup(cell_arena(call), cell_error(call)->text) : "";
	violation = r ? cell_arena_alloc(cell_arena(call), sizeof *violation) : NULL;
	if (violation && cell_error_detail(call, &table_violation_type, violation))
		answer->violation = violation;
	return 0;
}

static int answer_fill(struct cell_call *call, struct cell_arena *arena, enum op op,
		       const void *message, struct replica_answer *answer)
{
	struct cell_bytes body = message_encode(arena, operations[op].out, message);

	answer->body = body.at;
	answer->n_body = body.len;
	if (!body.at)
		return no_memory(cell_error_slot(call), "an answer");
	return 0;
}

static int call_copy(struct cell_call *call, void *self, const struct replica_forward *in,
		     struct replica_answer *out)
{
	struct replica *replica = NULL;
	struct request request = { 0 };
	int r = replica_of(self, call, in->database, &replica);

	if (r == 0)
		r = request_decode(call, in, false, &request);
	if (r == 0)
		r = serve(replica, call, &request, out);
	if (r < 0 || out->status)
		return r;
	return answer_fill(call, cell_arena(call), request.op, request.out, out);
}

struct relay {
	struct sink sink;
	struct peers *peers;
	struct cell_call *call;
	struct replica_answer_sink *out;
	enum op op;
	struct cell_arena arena;
};

static int relay_send(struct sink *sink, const void *item)
{
	struct relay *relay = cell_container_of(sink, struct relay, sink);
	struct replica_answer answer = { 0 };
	/* ITEM may point into the store: it is copied before anything waits. */
	int r = answer_fill(relay->call, &relay->arena, relay->op, item, &answer);

	if (r == 0)
		r = peers_check(relay->peers, relay->call);
	if (r == 0)
		r = replica_answer_send(relay->out, &answer);
	cell_arena_reset(&relay->arena);
	return r;
}

static int stream_copy(struct cell_call *call, void *self, const struct replica_forward *in,
		       struct replica_answer_sink *out)
{
	struct replicas *all = self;
	struct relay relay = { { relay_send }, all->context->peers, call, .out = out };
	struct replica_answer last = { 0 };
	struct replica *replica = NULL;
	struct request request = { 0 };
	int r = replica_of(all, call, in->database, &replica);

	if (r == 0)
		r = request_decode(call, in, true, &request);
	if (r < 0)
		return r;
	relay.op = request.op;
	request.sink = &relay.sink;
	cell_arena_init(&relay.arena, 0);
	r = serve(replica, call, &request, &last);
	cell_arena_deinit(&relay.arena);
	if (r < 0 || !last.status)
		return r;
	return replica_answer_send(out, &last);
}

static int wake(struct cell_call *call, void *self, const struct replica_database *in,
		struct replica_awake *out)
{
	struct replica *replica;

	out->knows_pieces = true;
	return replica_of(self, call, in->name, &replica);
}

static int snapshot(struct cell_call *call, void *self,
		    const struct replica_snapshot_request *in, struct replica_piece_sink *out)
{
	struct replica *replica = NULL;
	int r = replica_of(self, call, in->database, &replica);

	if (r < 0)
		return r;
	return snapshot_send(replica, call, in, out);
}

const struct replica_handlers replicas_handlers = {
	.call = call_copy,
	.stream = stream_copy,
	.wake = wake,
	.snapshot = snapshot,
};
