#include "route.h"

#include "bounds.h"
#include "job.h"
#include "name.h"
#include "older.h"
#include "session.h"

#include <cell/cell.h>
#include <cell/internal/facts.h>
#include <cell/internal/memory.h>
#include <cell/internal/stream_poll.h>

/* An owner that is silent for so long is replaced. That is safe even if it lives. */
#define PROBE_MS   3000
#define CLAIMS_MAX 3

/* One of the two is set. */
struct owner {
	struct document *document;
	struct cell_call *remote;
};

static bool is_forwarded(const struct cell_call *call)
{
	return facts_caller_is(call, COLLAB_CELL);
}

int name_authorize(struct cell_call *call, const struct collab_name *given,
		   struct collab_name *ret_name)
{
	const struct cell_peer *peer = cell_call_peer(call);

	if (!given)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "the document has no name");
	*ret_name = *given;
	if (peer->is_owner || is_forwarded(call))
		return 0;
	if (!*peer->cell)
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only cells and the node's owner have documents");
	ret_name->program = peer->cell;
	return 0;
}

int route_probe(struct cell_call *call, const char *node, const struct collab_name *name,
		struct cell_call **ret_remote)
{
	const char *peer = cell_arena_printf(cell_arena(call), COLLAB_CELL "@%s", node);
	int err;

	if (!peer)
		return no_memory(cell_error_slot(call), "a name");
	err = collab_peer_probe(cell_within_ms(cell_to(call, peer, 0), PROBE_MS), name);
	if (!err && ret_remote)
		*ret_remote = cell_to(call, peer, 0);
	return err;
}

/* Leaves OWNER empty if another node was quicker. */
static int owner_ask(struct collab *collab, struct cell_call *call,
		     const struct collab_name *name, const char *text, struct owner *owner)
{
	bool is_takeover;
	struct head head;
	int err = store_get(call, text, &head);

	if (err && cell_call_is_cancelled(call))
		return err;
	if (err) {
		(void)cell_wrap(cell_error_slot(call), err, "cannot read documents");
		return health_complain(collab, call);
	}
	is_takeover = *head.owner && strcmp(head.owner, collab->node) != 0;
	if (is_takeover) {
		err = route_probe(call, head.owner, name, &owner->remote);
		if (cell_call_is_cancelled(call))
			return err;
		/* An older owner is replaced, and then forwards its clients to us. */
		if (!err && !node_is_older(call, head.owner))
			return 0;
		owner->remote = NULL;
		is_takeover = !document_is_here(collab, text);
	}
	err = document_get(collab, call, text, &head, &owner->document);
	collab->counts.takeovers += is_takeover && owner->document;
	return err;
}

static int owner_find(struct collab *collab, struct cell_call *call,
		      const struct collab_name *name, struct owner *owner)
{
	const char *text;
	int err = name_join(name, cell_arena(call), &text, cell_error_slot(call))
			  ?: document_get(collab, call, text, NULL, &owner->document);

	if (err || owner->document)
		return err;
	if (is_forwarded(call))
		return cell_refuse(call, CELL_UNAVAILABLE, "the document has moved");
	for (int i = 0; i < CLAIMS_MAX; i++) {
		err = owner_ask(collab, call, name, text, owner);
		if (err || owner->document || owner->remote)
			return err;
	}
	return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE, "opening the document");
}

/* ---- requests ---- */

int route_run_trusted(struct collab *collab, struct cell_call *call,
		      const struct collab_request *request, struct collab_reply *ret_reply)
{
	struct owner owner = { 0 };
	int err;

	if (request->action < COLLAB_ACTION_READ || request->action > COLLAB_ACTION_REMOVE)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "the action is unknown");
	if (request->n_edit_id && request->n_edit_id != EDIT_ID_SIZE)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "the id of an edit has %d bytes", EDIT_ID_SIZE);
	if (request->n_input > MESSAGE_BYTES_MAX)
		return cell_refuse(call, CELL_OUT_OF_RANGE, "a change of %zu bytes, limit %u",
				   request->n_input, DOCUMENT_BYTES_MAX);
	err = owner_find(collab, call, request->name, &owner);
	if (err)
		return err;
	if (owner.remote)
		return collab_peer_run(owner.remote, request, ret_reply);
	err = job_request(owner.document, call, request, ret_reply);
	document_unref(owner.document);
	return err;
}

int route_run(struct collab *collab, struct cell_call *call,
	      const struct collab_request *request, struct collab_reply *ret_reply)
{
	struct collab_request own = *request;
	struct collab_name name;

	own.name = &name;
	return name_authorize(call, request->name, &name)
		       ?: route_run_trusted(collab, call, &own, ret_reply);
}

static int peer_check(struct cell_call *call)
{
	if (is_forwarded(call))
		return 0;
	return cell_refuse(call, CELL_PERMISSION_DENIED,
			   "this is only for the cell collab of another node");
}

static int peer_probe(struct cell_call *call, void *collab, const struct collab_name *in)
{
	const char *text;
	const int err =
		peer_check(call)
			?: name_join(in, cell_arena(call), &text, cell_error_slot(call));

	if (err || document_is_here(collab, text))
		return err;
	return cell_refuse(call, CELL_NOT_FOUND, "the document is not open here");
}

static int peer_run(struct cell_call *call, void *collab, const struct collab_request *in,
		    struct collab_reply *out)
{
	return peer_check(call) ?: route_run(collab, call, in, out);
}

static int peer_check_sealing(struct cell_call *call, void *)
{
	return peer_check(call);
}

const struct collab_peer_handlers peer_handlers = { .probe = peer_probe,
						    .run = peer_run,
						    .check_sealing = peer_check_sealing };

/* ---- clients ---- */

static int item_pass(struct cell_stream *from, struct cell_stream *to)
{
	size_t len;
	const uint8_t *bytes = cell_stream_recv_bytes(from, &len);

	return bytes ? cell_stream_send_bytes(to, bytes, len) : CELL_UNAVAILABLE;
}

static int items_relay(struct collab *collab, struct cell_call *call,
		       struct cell_stream *client, struct cell_stream *owner)
{
	int err = 0;

	while (!err) {
		const unsigned near = stream_poll(client), far = stream_poll(owner);

		if (collab->is_draining)
			return cell_refuse(call, CELL_UNAVAILABLE, "collab is stopping");
		if ((far & STREAM_READABLE) && (near & STREAM_WRITABLE))
			err = item_pass(owner, client);
		else if (far & (STREAM_AT_END | STREAM_DONE))
			return 0;
		else if ((near & STREAM_READABLE) && (far & STREAM_WRITABLE))
			err = item_pass(client, owner);
		else if ((near & STREAM_AT_END) && (far & STREAM_WRITABLE))
			err = cell_stream_close_send(owner);
		else
			err = condition_wait(&collab->drain, call);
	}
	return err;
}

static int client_forward(struct collab *collab, struct cell_call *call,
			  struct cell_stream *client, const struct collab_frame *first)
{
	struct collab_connect_stream owner = collab_connect_open(call);
	const int err = collab_connect_send(&owner, first)
				?: items_relay(collab, call, client, owner.stream);

	return cell_stream_end(owner.stream, NULL) ?: err;
}

static int client_route(struct collab *collab, struct cell_call *call,
			struct cell_stream *stream)
{
	struct collab_frame *first = cell_stream_recv(stream);
	struct collab_opening opening;
	struct owner owner = { 0 };
	struct collab_name name;
	int err;

	if (!first || !first->opening)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "the first item must name a document");
	opening = *first->opening;
	err = name_authorize(call, opening.name, &name)
		      ?: owner_find(collab, call, &name, &owner);
	if (err)
		return err;
	opening.name = &name;
	first->opening = &opening;
	if (owner.remote)
		return client_forward(collab, owner.remote, stream, first);
	err = session_run(owner.document, call, stream, first);
	document_unref(owner.document);
	return err;
}

static int client_connect(struct cell_call *call, void *self, struct collab_frame_source *in,
			  struct collab_frame_sink *)
{
	struct collab *collab = self;
	int err;

	if (collab->n_sessions >= SESSIONS_MAX) {
		(void)cell_refuse(call, CELL_UNAVAILABLE,
				  "%d clients are connected, which is the limit; add a node",
				  SESSIONS_MAX);
		return health_complain(collab, call);
	}
	collab->n_sessions++;
	err = client_route(collab, call, (struct cell_stream *)in);
	collab->n_sessions--;
	/* A client takes these for its own fault, and would never connect again. */
	if (err == -ENOMEM || err == CELL_RESOURCE_EXHAUSTED ||
	    err == CELL_FAILED_PRECONDITION || err == CELL_CANCELLED)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE, COLLAB_CELL);
	return err;
}

const struct collab_handlers client_handlers = { .connect = client_connect };
