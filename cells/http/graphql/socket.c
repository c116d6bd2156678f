#include "socket.h"

#include "../door.h"
#include "../rest/request.h"
#include "graphql.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/hook.h>
#include <cell/internal/ticket.h>
#include <errno.h>

/* The client has this long to send connection_init. */
#define INIT_MS 10000
/* Proxies close a connection that is silent for long. */
#define QUIET_MS 15000

#define OPERATIONS_MAX 100
#define ID_MAX_BYTES   256

/* ---- writing ---- */

int socket_send(struct socket *socket, struct cell_call *call, const char *type,
		const char *id, const char *payload)
{
	struct strbuf text = strbuf_new(cell_arena(call));
	struct websocket_message message = { .is_text = true };
	int r;

	strbuf_put(&text, "{\"type\":\"%s\"", type);
	if (id)
		strbuf_put(&text, ",\"id\":%s", id);
	if (payload)
		strbuf_put(&text, ",\"payload\":%s", payload);
	strbuf_add(&text, "}", 1);
	if (text.failed)
		return -ENOMEM;
	message.bytes = (const uint8_t *)text.text;
	message.len = text.len;
	r = task_lock_take(&socket->writing, call);
	if (r < 0)
		return r;
	r = websocket_write(call, socket->exchange, &message);
	task_lock_release(&socket->writing);
	return r;
}

int socket_refuse(struct socket *socket, struct cell_call *call, const char *id,
		  struct refusal failure)
{
	const char *json = refusal_json(failure, cell_arena(call));

	return json ? socket_send(socket, call, "error", id, json) : -ENOMEM;
}

int socket_close(struct socket *socket, enum close_code code, const char *why)
{
	websocket_close(socket->exchange, code, why);
	cell_task_cancel(socket->call);
	return CELL_CANCELLED;
}

/* ---- operations ---- */

/* Cancel OPERATION if it still runs, and wait for its end. */
static void operation_free(struct operation *operation)
{
	cell_branch_drop(operation->branch);
	exchange_release_stream(operation->socket->exchange);
	operation->socket->n_operations--;
	list_unlink(&operation->node);
	json_decref(operation->message);
	free(operation);
}

static struct operation *operation_find(struct socket *socket, const char *id)
{
	struct operation *it;

	list_walk(it, &socket->operations, struct operation, node)
		if (strcmp(it->id, id) == 0)
			return it;
	return NULL;
}

static int operation_start(struct socket *socket, const char *id, json_t *message, size_t len,
			   const struct params *params)
{
	struct operation *operation;

	if (socket->n_operations == OPERATIONS_MAX)
		return socket_refuse(
			socket, socket->call, id,
			(struct refusal){
				.status = CELL_RESOURCE_EXHAUSTED,
				.message = "this connection has too many operations" });
	if (exchange_admit_stream(socket->call, socket->exchange) < 0)
		return socket_refuse(socket, socket->call, id,
				     (struct refusal){
					     .status = CELL_UNAVAILABLE,
					     .message = cell_error_text(socket->call) });
	operation = malloc(sizeof *operation + strlen(id) + 1);
	if (!operation)
		return -ENOMEM;
	*operation = (struct operation){ .socket = socket,
					 .message = json_incref(message),
					 .message_len = len,
					 .params = *params };
	memcpy(operation->id, id, strlen(id) + 1);
	list_append(&socket->operations, &operation->node);
	socket->n_operations++;
	operation->branch = cell_branch_start(socket->call, operation_run, operation);
	return operation->branch ? 0 : -ENOMEM;
}

/* ---- messages ---- */

/*
 * The token or key that holds for all guarded resolvers, if there is one. A cookie, or a
 * credential that a cell checks itself, is only judged when a resolver needs it.
 */
static struct credential common_credential(const struct socket *socket)
{
	struct credential common = { 0 };

	for (size_t i = 0; i < socket->graph->n_resolvers; i++) {
		const struct route *route = &socket->graph->resolvers[i]->route;

		if (!route_needs_auth(route))
			continue;
		common = handlers_find(&route->cell->handlers, &socket->head);
		if (common.handler || common.kind == CREDENTIAL_COOKIE)
			return (struct credential){ 0 };
	}
	return common;
}

static int credential_check(struct socket *socket)
{
	const struct credential credential = common_credential(socket);
	struct cell_ticket *ticket = NULL;
	int r = CELL_UNAUTHENTICATED;

	if (!credential.kind)
		return 0;
	socket->pass = (struct pass_stream){ .task = socket->call, .credential = credential };
	if (credential_is_plain(credential))
		r = passes_ticket(&socket->door->passes, socket->call, credential, NULL,
				  &socket->pass, &ticket);
	ticket_unref(ticket);
	if (r == CELL_UNAUTHENTICATED)
		return socket_close(socket, CLOSE_FORBIDDEN, visitor_refusal_text(r));
	return r < 0 ? socket_close(socket, CLOSE_TRY_LATER, visitor_refusal_text(r)) : 0;
}

/* These return CELL_INVALID_ARGUMENT for a bad message, with the reason in the call. */

static int on_init(struct socket *socket, json_t *payload)
{
	int r;

	if (socket->is_acknowledged)
		return socket_close(socket, CLOSE_SECOND_INIT, "connection_init came twice");
	r = params_add_credential(&socket->head, payload, &socket->arena,
				  cell_error_slot(socket->call));
	if (r == 0)
		r = credential_check(socket);
	if (r < 0)
		return r;
	socket->is_acknowledged = true;
	return socket_send(socket, socket->call, "connection_ack", NULL, NULL);
}

static int id_read(struct socket *socket, const json_t *message, char id[ID_MAX_BYTES + 1])
{
	const json_t *value = json_object_get(message, "id");
	size_t len = 0;

	if (json_string_length(value))
		len = json_dumpb(value, id, ID_MAX_BYTES, JSON_ENCODE_ANY);
	if (!len || len > ID_MAX_BYTES)
		return cell_refuse(socket->call, CELL_INVALID_ARGUMENT,
				   "the message needs a short string as its id");
	id[len] = '\0';
	return 0;
}

static int on_subscribe(struct socket *socket, json_t *message, size_t len)
{
	char id[ID_MAX_BYTES + 1];
	struct params params;
	int r = id_read(socket, message, id);

	if (r == 0)
		r = params_read(&params, json_object_get(message, "payload"),
				cell_error_slot(socket->call));
	if (r < 0 && r != CELL_UNIMPLEMENTED)
		return r;
	if (!socket->is_acknowledged)
		return socket_close(socket, CLOSE_NO_INIT, "send connection_init first");
	if (operation_find(socket, id))
		return socket_close(socket, CLOSE_ID_TAKEN, "another operation has this id");
	if (r < 0)
		return socket_refuse(socket, socket->call, id,
				     (struct refusal){
					     .status = r,
					     .message = cell_error(socket->call)->text });
	return operation_start(socket, id, message, len, &params);
}

static int on_complete(struct socket *socket, const json_t *message)
{
	char id[ID_MAX_BYTES + 1];
	struct operation *operation;
	int r = id_read(socket, message, id);

	if (r < 0)
		return r;
	operation = operation_find(socket, id);
	if (operation)
		operation_free(operation);
	return 0;
}

static int on_message(struct socket *socket, struct cell_bytes text)
{
	struct cell_call *call = socket->call;
	json_auto_t *message = NULL;
	const char *type;
	json_t *payload;
	int r = params_parse_json(&message, text, "a message", cell_error_slot(call));

	if (r < 0)
		return r;
	type = json_string_value(json_object_get(message, "type")) ?: "";
	payload = json_object_get(message, "payload");
	if (payload && !json_is_null(payload) && !json_is_object(payload))
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "a payload must be an object");
	if (strcmp(type, "connection_init") == 0)
		return on_init(socket, payload);
	if (strcmp(type, "subscribe") == 0)
		return on_subscribe(socket, message, text.len);
	if (strcmp(type, "complete") == 0)
		return on_complete(socket, message);
	if (strcmp(type, "ping") == 0)
		return socket_send(socket, call, "pong", NULL, NULL);
	if (strcmp(type, "pong") == 0)
		return 0;
	return cell_refuse(call, CELL_INVALID_ARGUMENT, "the message has an unknown type");
}

/* ---- the connection ---- */

/* Take one message, or wait for it. BEFORE_INIT has the deadline for connection_init. */
static int step(struct socket *socket, struct cell_call *before_init)
{
	struct websocket_message got;
	struct operation *it;
	int r;

	list_walk(it, &socket->operations, struct operation, node)
		if (it->is_done)
			operation_free(it);
	r = websocket_read_now(socket->call, socket->exchange, &got);
	if (r == 0)
		return on_message(socket,
				  (struct cell_bytes){ .at = got.bytes, .len = got.len });
	if (r != -EAGAIN)
		return r;
	if (!socket->is_acknowledged)
		return exchange_wait(before_init, socket->exchange);
	r = exchange_wait(cell_within_ms(socket->call, QUIET_MS), socket->exchange);
	if (r == CELL_DEADLINE_EXCEEDED)
		return socket_send(socket, socket->call, "pong", NULL, NULL);
	return r;
}

static void socket_run(struct socket *socket)
{
	struct cell_call *call = socket->call, *before_init = cell_within_ms(call, INIT_MS);
	const struct cell_arena_mark mark = cell_mark(call);
	int r;

	/* The branches use nothing behind the mark. */
	while ((r = step(socket, before_init)) == 0 && !cell_call_is_cancelled(call))
		cell_rewind(call, mark);
	if (socket->pass.is_cut)
		(void)socket_close(socket, CLOSE_FORBIDDEN,
				   visitor_refusal_text(CELL_UNAUTHENTICATED));
	else if (r == CELL_INVALID_ARGUMENT)
		(void)socket_close(socket, CLOSE_BAD_MESSAGE, cell_error(call)->text);
	else if (r == CELL_DEADLINE_EXCEEDED && !socket->is_acknowledged)
		(void)socket_close(socket, CLOSE_INIT_TIMEOUT,
				   "connection_init did not come");
	else
		(void)socket_close(socket, CLOSE_TRY_LATER, "");
}

/* If this fails, it has answered. */
static int handshake(struct cell_call *call, struct exchange *exchange)
{
	if (!request_offers(exchange, GRAPHQL_PROTOCOL)) {
		exchange_refuse(call, exchange, 400,
				"offer the subprotocol " GRAPHQL_PROTOCOL
				", as the library graphql-ws does");
		return CELL_INVALID_ARGUMENT;
	}
	if (exchange_admit_stream(call, exchange) < 0) {
		exchange_refuse(call, exchange, 503, "%s", cell_error_text(call));
		return CELL_UNAVAILABLE;
	}
	exchange_add_header(exchange, "sec-websocket-protocol", GRAPHQL_PROTOCOL);
	return websocket_accept(call, exchange);
}

void socket_serve(struct cell_call *call, struct exchange *exchange, struct door *door,
		  const struct graph *graph)
{
	struct socket socket = { .call = call,
				 .exchange = exchange,
				 .door = door,
				 .graph = graph,
				 .head = *exchange };
	struct operation *it;

	if (handshake(call, exchange) < 0)
		return;
	list_init(&socket.operations);
	socket_run(&socket);
	list_walk(it, &socket.operations, struct operation, node)
		if (it->branch)
			cell_branch_cancel(it->branch);
	list_walk(it, &socket.operations, struct operation, node)
		operation_free(it);
	pass_stream_close(&socket.pass);
	cell_arena_deinit(&socket.arena);
}
