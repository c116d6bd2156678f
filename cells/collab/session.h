/* One client of the y-websocket protocol, on the owner of its document. */
#pragma once

#include "document.h"

struct session {
	struct list node;
	struct document *document;
	struct presence_sender sender;
	bool may_write;
	bool was_denied;
	bool is_leaving;      /* it only waits for its jobs */
	bool owes_difference; /* it was asked for all that the document lacks */
	struct list backlog;  /* the messages that wait for it */
	size_t backlog_bytes, n_jobs;
	struct cell_error end;
	struct cell_event wake;
};

/* Serve the client on STREAM, from its FIRST item to its end. */
int session_run(struct document *document, struct cell_call *call, struct cell_stream *stream,
		const struct collab_frame *first);

/* These never wait. A session that cannot get a message ends, and its client syncs anew. */
void session_send(struct session *session, struct cell_call *call, enum wire_type type,
		  struct cell_bytes body);
void sessions_send(struct document *document, struct cell_call *call, enum wire_type type,
		   struct cell_bytes body);
void session_end(struct session *session, int code, const char *text);
/* Ask the client for all that the document lacks. */
void session_resync(struct session *session);
void sessions_wake(struct document *document);
