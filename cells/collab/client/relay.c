/* The handler of a document's WebSocket. It decides on access, and reads no message. */
#include "collab.h"
#include "retry.h"

#include <cell/auth.h>
#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/origin.h>
#include <cell/ready.h>
#include <collab.cell.h>
#include <string.h>

#define NO_ACCESS "no access to this document"

struct relay {
	struct cell_call *call;
	const struct cell_collab_route *route;
	const char *id;
	struct cell_stream *socket, *document;
	enum collab_access access;
	uint64_t recheck_at_ns;
	bool has_left;  /* the visitor sends no more */
	bool has_ended; /* the document sends no more */
};

/* A client gives up only after the handler's own refusal. These errors become one. */
static int refusal_adopt(struct cell_call *call, int err, const char *text)
{
	const bool is_final = err == CELL_INVALID_ARGUMENT || err == CELL_OUT_OF_RANGE ||
			      err == CELL_NOT_FOUND || err == CELL_PERMISSION_DENIED;

	if (!is_final || cell_error_origin(call, err) != CELL_ORIGIN_OTHER)
		return err;
	return cell_refuse(call, err, "%s", text);
}

/* The front door has decoded all of PATH but "%2F" and "%25". NULL without memory. */
static const char *id_decode(struct cell_call *call, const char *path)
{
	char *id = cell_arena_calloc(cell_arena(call), strlen(path) + 1, 1);

	for (char *to = id; id && *path; to++) {
		const bool is_slash = strncasecmp(path, "%2F", 3) == 0;

		*to = *path;
		if (is_slash)
			*to = '/';
		path += is_slash || strncmp(path, "%25", 3) == 0 ? 3 : 1;
	}
	return id;
}

static enum collab_access access_of_roles(const struct cell_call *call,
					  const struct cell_collab_route *route)
{
	if (!route->write && !route->read)
		return COLLAB_WRITE;
	if (route->write && auth_may(call, route->write))
		return COLLAB_WRITE;
	if (route->is_public || (route->read && auth_may(call, route->read)))
		return COLLAB_READ;
	return COLLAB_NONE;
}

/* The program's function can only lower what the roles give. */
static int access_decide(struct relay *relay)
{
	const struct cell_collab_route *route = relay->route;
	enum collab_access given = COLLAB_NONE;
	struct cell_call *call = relay->call;
	int err;

	relay->access = access_of_roles(call, route);
	if (relay->access == COLLAB_NONE)
		return cell_refuse(call, CELL_PERMISSION_DENIED, "the user lacks '%s'",
				   route->read ?: route->write);
	if (!route->access)
		return 0;
	relay->recheck_at_ns = cell_now_ns() + route->recheck_ms * 1000000;
	err = route->access(call, relay->id, &given);
	if (err)
		return refusal_adopt(call, err, NO_ACCESS);
	if (given == COLLAB_READ)
		relay->access = COLLAB_READ;
	else if (given != COLLAB_WRITE)
		return cell_refuse(call, CELL_PERMISSION_DENIED, NO_ACCESS);
	return 0;
}

/* A change of the user's roles needs no check: it ends the ticket, and so this call. */
static int access_recheck(struct relay *relay)
{
	const enum collab_access before = relay->access;
	struct cell_arena_mark mark;
	int err;

	if (!relay->route->access || cell_now_ns() < relay->recheck_at_ns)
		return 0;
	mark = cell_mark(relay->call);
	err = access_decide(relay);
	if (err)
		return err;
	cell_rewind(relay->call, mark);
	if (relay->access != before)
		return cell_refuse(relay->call, CELL_UNAVAILABLE,
				   "the access has changed; reconnect");
	return 0;
}

/* If a send to the document fails, its stream has ended, and says why. */
static void document_open(struct relay *relay)
{
	const struct collab_name name = { .program = cell_own_name(relay->call),
					  .kind = relay->route->kind,
					  .id = relay->id };
	const struct collab_opening opening = { .name = &name,
						.may_write = relay->access == COLLAB_WRITE,
						.user = auth_user(relay->call) };

	relay->document = collab_connect_open(relay->call).stream;
	(void)cell_stream_send(relay->document,
			       &(struct collab_frame){ .opening = &opening });
}

static int pass_to_document(struct relay *relay)
{
	const struct collab_socket_request *in = cell_stream_recv(relay->socket);
	struct cell_bytes message;

	/* The document ends its stream when it has the visitor's last edits. */
	if (!in) {
		relay->has_left = true;
		return cell_stream_close_send(relay->document);
	}
	message = (struct cell_bytes){ .len = in->n_data, .at = in->data };
	return cell_stream_send(relay->document,
				&(struct collab_frame){ .n_messages = 1,
							.messages = &message });
}

static int pass_to_socket(struct relay *relay)
{
	const struct collab_frame *frame = cell_stream_recv(relay->document);

	relay->has_ended = !frame;
	for (size_t i = 0; frame && i < frame->n_messages; i++) {
		const struct collab_socket_reply out = { .n_data = frame->messages[i].len,
							 .data = frame->messages[i].at };
		const int err = cell_stream_send(relay->socket, &out);

		if (err)
			return err;
	}
	return 0;
}

/* The visitor's items go first. Credit limits them, so the document's get their turn. */
static int relay_step(struct relay *relay)
{
	const int err = access_recheck(relay);

	if (err)
		return err;
	if (!relay->has_left && cell_stream_can_recv(relay->socket) &&
	    cell_stream_can_send(relay->document))
		return pass_to_document(relay);
	if (cell_stream_can_recv(relay->document))
		return pass_to_socket(relay);
	return cell_event_wait(relay->call, &(struct cell_event){ 0 });
}

int cell_collab_relay(struct cell_call *call, const struct cell_collab_route *route,
		      struct cell_stream *socket)
{
	const struct collab_socket_request *first = cell_stream_recv(socket);
	struct relay relay = { .call = call, .route = route, .socket = socket };
	int err;

	if (!first || !first->id || !*first->id)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "the path lacks a document's id");
	relay.id = id_decode(call, first->id);
	if (!relay.id)
		return -ENOMEM;
	err = access_decide(&relay);
	if (err)
		return err;
	document_open(&relay);
	while (!err && !relay.has_ended)
		err = relay_step(&relay);
	if (!err)
		err = cell_stream_end(relay.document, NULL);
	err = denial_explain(call, err);
	return refusal_adopt(call, err, cell_error(call)->text);
}
