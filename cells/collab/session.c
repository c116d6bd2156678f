#include "session.h"

#include "bounds.h"
#include "job.h"

#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <cell/internal/stream_poll.h>
#include <cell/stream.h>
#include <stdlib.h>

#define READ_ONLY "you may only read this document"
/* A client with less is not the one that fills the memory. */
#define BACKLOG_BYTES_SMALL (64u << 10)

struct outgoing {
	struct list node;
	size_t len;
	uint8_t bytes[];
};

void session_end(struct session *session, int code, const char *text)
{
	if (!session->end.code)
		(void)cell_fail(&session->end, code, "%s", text);
	cell_event_set(&session->wake);
}

void sessions_wake(struct document *document)
{
	struct session *session;

	list_walk(session, &document->sessions, struct session, node)
		cell_event_set(&session->wake);
}

/* ---- to the client ---- */

static void backlog_add(struct session *session, struct cell_bytes message)
{
	struct collab *collab = session->document->collab;
	const size_t size = sizeof(struct outgoing) + message.len;
	const size_t limit = collab->backlog_bytes > BACKLOGS_BYTES_MAX ? BACKLOG_BYTES_SMALL
									: BACKLOG_BYTES_MAX;
	struct outgoing *outgoing;

	if (session->end.code)
		return;
	if (session->backlog_bytes + size > limit) {
		collab->counts.slow++;
		session_end(session, CELL_UNAVAILABLE, "the client reads too slowly");
		return;
	}
	outgoing = message.at ? malloc(size) : NULL;
	if (!outgoing) {
		session_end(session, CELL_UNAVAILABLE, "no memory for a message");
		return;
	}
	outgoing->len = message.len;
	memcpy(outgoing->bytes, message.at, message.len);
	list_append(&session->backlog, &outgoing->node);
	session->backlog_bytes += size;
	collab->backlog_bytes += size;
	cell_event_set(&session->wake);
}

static void backlog_drop(struct session *session, struct outgoing *outgoing)
{
	session->backlog_bytes -= sizeof *outgoing + outgoing->len;
	session->document->collab->backlog_bytes -= sizeof *outgoing + outgoing->len;
	list_unlink(&outgoing->node);
	free(outgoing);
}

static int backlog_send(struct session *session, struct cell_stream *stream)
{
	struct outgoing *outgoing = list_entry(session->backlog.next, struct outgoing, node);
	const struct cell_bytes message = { .at = outgoing->bytes, .len = outgoing->len };
	const int err = cell_stream_send(stream, &(struct collab_frame){ .messages = &message,
									 .n_messages = 1 });

	backlog_drop(session, outgoing);
	return err;
}

void session_send(struct session *session, struct cell_call *call, enum wire_type type,
		  struct cell_bytes body)
{
	backlog_add(session, wire_encode(cell_arena(call), type, body));
}

/* The sender gets it too: a client that hears nothing for 30 seconds hangs up. */
void sessions_send(struct document *document, struct cell_call *call, enum wire_type type,
		   struct cell_bytes body)
{
	const struct cell_bytes message = wire_encode(cell_arena(call), type, body);
	struct session *session;

	list_walk(session, &document->sessions, struct session, node)
		backlog_add(session, message);
}

static void presence_send(struct session *session, struct cell_call *call)
{
	session_send(session, call, WIRE_PRESENCE,
		     presence_encode(&session->document->presence, PRESENCE_ALL,
				     cell_arena(call)));
}

void session_resync(struct session *session)
{
	if (session->owes_difference)
		return;
	session->owes_difference = true;
	if (!job_post(session->document, session, COLLAB_ACTION_VECTOR,
		      (struct cell_bytes){ 0 }))
		session_end(session, CELL_UNAVAILABLE, "no memory for a message");
}

/* ---- from the client ---- */

/* A reader stays connected: its browser also passes on the updates of other tabs. */
static void edit_deny(struct session *session, struct cell_call *call)
{
	static const struct cell_bytes reason = { .at = (const uint8_t *)READ_ONLY,
						  .len = sizeof READ_ONLY - 1 };

	session->document->collab->counts.read_only++;
	if (!session->was_denied)
		session_send(session, call, WIRE_DENIED, reason);
	session->was_denied = true;
}

static int message_take(struct session *session, struct cell_call *call,
			struct cell_bytes bytes)
{
	struct document *document = session->document;
	struct wire_message message;
	struct job *job;
	int err;

	if (bytes.len > MESSAGE_BYTES_MAX)
		return cell_refuse(call, CELL_OUT_OF_RANGE,
				   "a message of %zu bytes, limit %u", bytes.len,
				   MESSAGE_BYTES_MAX);
	if (!wire_decode(bytes, &message))
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "this is no message of the y-websocket protocol");
	switch (message.type) {
	case WIRE_VECTOR:
		job = job_post(document, session, COLLAB_ACTION_EXPORT, message.body);
		break;
	case WIRE_DIFFERENCE:
	case WIRE_UPDATE:
		if (!session->may_write) {
			edit_deny(session, call);
			return 0;
		}
		job = job_post(document, session, COLLAB_ACTION_APPLY, bytes);
		break;
	case WIRE_PRESENCE:
		err = presence_apply(&document->presence, &session->sender, message.body,
				     clock_ms(CLOCK_MONOTONIC), cell_error_slot(call));
		if (document->presence.is_changed)
			document_wake(document);
		return err;
	case WIRE_PRESENCE_QUERY: presence_send(session, call); return 0;
	default: return 0;
	}
	if (!job)
		return no_memory(cell_error_slot(call), "a message");
	job->is_difference = message.type == WIRE_DIFFERENCE;
	return 0;
}

static int frame_take(struct session *session, struct cell_call *call,
		      const struct collab_frame *frame)
{
	const struct cell_arena_mark mark = cell_mark(call);
	int err = 0;

	if (!frame)
		return CELL_INVALID_ARGUMENT;
	for (size_t i = 0; !err && !session->end.code && i < frame->n_messages; i++) {
		err = message_take(session, call, frame->messages[i]);
		cell_rewind(call, mark);
	}
	return err;
}

static int serve(struct session *session, struct cell_call *call, struct cell_stream *stream)
{
	const struct document *document = session->document;
	int err = 0;

	while (!err) {
		const struct cell_error *end =
			document->end.code ? &document->end : &session->end;
		const unsigned state = stream_poll(stream);

		session->is_leaving = state & STREAM_AT_END;
		if (end->code)
			return cell_refuse(call, end->code, "%s", end->text);
		if ((state & STREAM_WRITABLE) && session->backlog_bytes)
			err = backlog_send(session, stream);
		else if ((state & STREAM_READABLE) &&
			 document->queued_bytes < QUEUE_BYTES_MAX)
			err = frame_take(session, call, cell_stream_recv(stream));
		else if (session->is_leaving && !session->n_jobs)
			return 0;
		else
			err = cell_event_wait(call, &session->wake);
	}
	return err;
}

static void session_deinit(struct session *session)
{
	struct document *document = session->document;
	struct outgoing *outgoing;
	struct job *job;

	list_unlink(&session->node);
	list_walk(outgoing, &session->backlog, struct outgoing, node)
		backlog_drop(session, outgoing);
	list_walk(job, &document->jobs, struct job, node)
		if (job->session == session)
			job->session = NULL;
	presence_leave(&document->presence, &session->sender, clock_ms(CLOCK_MONOTONIC));
	document_wake(document);
}

int session_run(struct document *document, struct cell_call *call, struct cell_stream *stream,
		const struct collab_frame *first)
{
	struct session session = { .document = document,
				   .may_write = first->opening->may_write,
				   .sender.user = cell_arena_strdup(cell_arena(call),
								    first->opening->user) };
	int err;

	if (!session.sender.user)
		return no_memory(cell_error_slot(call), "a session");
	list_init(&session.backlog);
	list_append(&document->sessions, &session.node);
	if (session.may_write)
		session_resync(&session);
	if (document->presence.n_entries)
		presence_send(&session, call);
	err = frame_take(&session, call, first) ?: serve(&session, call, stream);
	session_deinit(&session);
	return err;
}
