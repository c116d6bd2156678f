/* One operation of a WebSocket, from its document to its last message. */
#include "../door.h"
#include "socket.h"

#include <cell/cell.h>
#include <cell/internal/stream_poll.h>
#include <errno.h>

/* A parsed document and its variables take about so many times their text. */
#define PARSED_FACTOR 32
/* After so many events in a row, other requests get a turn. */
#define EVENTS_IN_A_ROW 256

struct running {
	struct cell_call *call; /* the branch */
	struct socket *socket;
	const char *id;
	struct gql_request *request;
	struct calls calls;
};

/* Finish RUN, and send its response. */
static int result_send(struct running *op, struct gql_run *run)
{
	struct cell_bytes json;
	int r = calls_run(&op->calls, op->call, run, &json);

	if (r < 0)
		return r;
	if (cell_call_is_cancelled(op->call))
		return CELL_CANCELLED;
	return socket_send(op->socket, op->call, "next", op->id, (const char *)json.at);
}

static int complete_send(struct running *op)
{
	return socket_send(op->socket, op->call, "complete", op->id, NULL);
}

/* ---- subscriptions ---- */

static int event_send(struct running *op, struct cell_bytes event)
{
	const struct cell_arena_mark mark = cell_mark(op->call);
	struct gql_run *run = gql_run_new(op->request, cell_arena(op->call));
	struct gql_call *first;
	int r;

	if (run && gql_run_next(run, &first))
		first->reply = event;
	r = result_send(op, run);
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
	unsigned n_in_a_row = 0;
	int r = 0;

	while (r == 0) {
		const unsigned state = stream_poll(stream);
		struct cell_bytes event;

		if ((state & STREAM_LEAVING) && !(state & STREAM_DONE))
			return socket_close(op->socket, CLOSE_GOING_AWAY, "");
		if (!(state & (STREAM_READABLE | STREAM_AT_END))) {
			/* Any change of the stream ends this wait. */
			r = cell_event_wait(op->call, &(struct cell_event){ 0 });
			n_in_a_row = 0;
			continue;
		}
		event.at = cell_stream_recv_bytes(stream, &event.len);
		if (!event.at)
			break;
		r = event_send(op, event);
		if (r == 0 && ++n_in_a_row % EVENTS_IN_A_ROW == 0)
			r = cell_sleep_ms(op->call, 0);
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

static int subscribe(struct running *op, const struct gql_call *wanted)
{
	const uint64_t began_ns = figures_now();
	struct gql_failure failure = { 0 };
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
	struct gql_run *run = gql_run_new(op->request, cell_arena(op->call));
	struct gql_call *first;

	if (run && gql_request_kind(op->request) == GQL_SUBSCRIPTION &&
	    gql_run_next(run, &first))
		return subscribe(op, first);
	return result_send(op, run) ?: complete_send(op);
}

static int answer(struct running *op, struct operation *operation, const struct graph *graph)
{
	struct gql_errors errors = { .arena = cell_arena(op->call) };
	const char *json;
	int r;

	if (!graph || graph->fault.code)
		return socket_close(op->socket, CLOSE_GOING_AWAY, "");
	op->calls.request_bytes = operation->message_len * PARSED_FACTOR;
	if (!calls_charge(&op->calls, 0))
		return -ENOMEM;
	r = gql_request_new(&op->request, graph->cache, &operation->params, &errors);
	json_decref(cell_steal(&operation->message));
	if (r == 0)
		return execute(op);
	json = r == -ENOMEM ? NULL : gql_errors_json(&errors, r);
	return json ? socket_send(op->socket, op->call, "error", op->id, json) : -ENOMEM;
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
			   .exchange = socket->exchange,
			   .head = &socket->head },
	};
	int r;

	table->n_refs++;
	r = answer(&op, operation, graph_find(table, socket->graph->host));
	if (r < 0 && !cell_call_is_cancelled(call))
		(void)socket_close(socket, CLOSE_TRY_LATER, "");
	calls_deinit(&op.calls);
	gql_request_free(op.request);
	route_table_unref(table);
	cell_rewind(call, mark);
	cell_arena_trim(cell_arena(call));
	operation->is_done = true;
	return 0;
}
