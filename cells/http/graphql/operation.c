/* One operation of a WebSocket, from its document to its last message. */
#include "../door.h"
#include "run.h"
#include "socket.h"

#include <cell/cell.h>
#include <cell/internal/stream_poll.h>
#include <errno.h>

/* In the cell graphql, a parsed document and its variables take about so many times their
 * text. */
#define PARSED_FACTOR 32

struct running {
	struct cell_call *call; /* the branch */
	struct socket *socket;
	const char *id;
	struct graphql_request request;
	struct calls calls;
};

static int response_send(struct running *op, const struct run_result *result)
{
	if (cell_call_is_cancelled(op->call))
		return CELL_CANCELLED;
	return socket_send(op->socket, op->call, "next", op->id,
			   (const char *)result->json.at);
}

static int complete_send(struct running *op)
{
	return socket_send(op->socket, op->call, "complete", op->id, NULL);
}

/* ---- subscriptions ---- */

/* Each event is a run of its own. So a subscription that waits needs nothing of the cell. */
static int event_send(struct running *op, struct cell_bytes event)
{
	const struct cell_arena_mark mark = cell_mark(op->call);
	struct run_result result;
	int r;

	op->request.has_event = true;
	r = run_request(&op->calls, op->call, &op->request, &event, &result);
	if (r == 0)
		r = response_send(op, &result);
	else if (r == CELL_UNAVAILABLE)
		r = socket_close(op->socket, CLOSE_GOING_AWAY, RUN_OUTAGE_TEXT);
	cell_rewind(op->call, mark);
	cell_arena_trim(cell_arena(op->call));
	(void)calls_charge(&op->calls, cell_arena(op->call)->held_bytes);
	return r;
}

/*
 * Send the events of STREAM until it ends. An event is read only when the last one has been
 * written, so a slow client makes the handler wait.
 */
static int events_send(struct running *op, struct cell_stream *stream)
{
	int r = 0;

	while (r == 0) {
		const unsigned state = stream_poll(stream);
		struct cell_bytes event;

		if ((state & STREAM_LEAVING) && !(state & STREAM_DONE))
			return socket_close(op->socket, CLOSE_GOING_AWAY, "");
		if (!(state & (STREAM_READABLE | STREAM_AT_END))) {
			/* Any change of the stream ends this wait. */
			r = cell_event_wait(op->call, &(struct cell_event){ 0 });
			continue;
		}
		event.at = cell_stream_recv_bytes(stream, &event.len);
		if (!event.at)
			break;
		r = event_send(op, event);
	}
	return r;
}

/* Returns the status of IT's stream. If the user's ticket has ended, the socket closes. */
static int stream_follow(struct running *op, struct resolving *it)
{
	struct cell_stream *stream = visitor_stream(&it->visitor, it->call, it->request);
	int r = events_send(op, stream);
	const int end = cell_stream_end_bytes(stream, NULL, NULL);

	if (r == 0 && end == 0)
		return 0;
	r = visitor_verdict(&it->visitor, op->call, r ?: end);
	if (it->visitor.code)
		return socket_close(op->socket, CLOSE_FORBIDDEN, it->visitor.why);
	return r;
}

static int subscribe(struct running *op, const struct resolver_call *wanted)
{
	const uint64_t began_ns = figures_now();
	struct refusal failure = { 0 };
	struct resolving it;
	int r = resolving_begin(&it, &op->calls, op->call, wanted);

	if (r == 0)
		r = stream_follow(op, &it);
	if (r < 0 && !cell_call_is_cancelled(op->call))
		failure = resolving_failure(&it, r);
	resolving_count(&it, began_ns, failure.status);
	visitor_deinit(&it.visitor);
	if (!failure.status)
		return r ?: complete_send(op);
	/* An instance that ends says so, too. After an error no client would subscribe again.
	 */
	if (failure.status == CELL_UNAVAILABLE)
		return socket_close(op->socket, CLOSE_GOING_AWAY, failure.message ?: "");
	return socket_refuse(op->socket, op->call, op->id, failure);
}

/* ---- any operation ---- */

static int execute(struct running *op)
{
	const struct refusal outage = { .status = CELL_UNAVAILABLE,
					.message = RUN_OUTAGE_TEXT };
	struct run_result result;
	int r = run_request(&op->calls, op->call, &op->request, NULL, &result);

	if (r == -ENOMEM || r == CELL_CANCELLED)
		return r;
	/* After a close, the client sends the operation again. No mutation may run twice. */
	if (r < 0 && op->calls.has_mutated)
		return socket_refuse(op->socket, op->call, op->id, outage);
	if (r < 0)
		return socket_close(op->socket, CLOSE_GOING_AWAY, RUN_OUTAGE_TEXT);
	if (result.ending == GRAPHQL_ENDING_SUBSCRIBE)
		return subscribe(op, &result.subscription);
	if (result.ending == GRAPHQL_ENDING_RESPONSE)
		return response_send(op, &result) ?: complete_send(op);
	return socket_send(op->socket, op->call, "error", op->id,
			   (const char *)result.json.at);
}

static int answer(struct running *op, struct operation *operation)
{
	struct graph *graph = op->calls.graph;
	int r;

	if (!graph)
		return socket_close(op->socket, CLOSE_GOING_AWAY, "");
	r = executor_judge(op->socket->door, op->call, graph);
	if (cell_call_is_cancelled(op->call))
		return CELL_CANCELLED;
	if (r < 0 || graph_fault(graph))
		return socket_close(op->socket, CLOSE_GOING_AWAY, "");
	op->calls.request_bytes = operation->message_len * PARSED_FACTOR;
	if (!calls_charge(&op->calls, 0))
		return -ENOMEM;
	r = params_encode(&op->request, &operation->params, cell_arena(op->call));
	json_decref(cell_steal(&operation->message));
	op->request.highest = GRAPHQL_KIND_SUBSCRIPTION;
	return r ?: execute(op);
}

int operation_run(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct operation *operation = userdata;
	struct socket *socket = operation->socket;
	/* A socket outlasts deployments, so each operation takes the newest schema. */
	struct route_table *table = socket->door->table;
	struct running op = {
		.call = call,
		.socket = socket,
		.id = operation->id,
		.calls = { .door = socket->door,
			   .graph = graph_find(table, socket->graph->host),
			   .exchange = socket->exchange,
			   .head = &socket->head },
	};
	int r;

	table->n_refs++;
	r = answer(&op, operation);
	if (r < 0 && !cell_call_is_cancelled(call))
		(void)socket_close(socket, CLOSE_TRY_LATER, "");
	calls_deinit(&op.calls);
	route_table_unref(table);
	cell_rewind(call, mark);
	cell_arena_trim(cell_arena(call));
	operation->is_done = true;
	return 0;
}
