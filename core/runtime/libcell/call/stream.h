/*
 * Streams as their two sides see them: cell/stream.h is for their users.
 */
#pragma once

#include "callstate.h"

#include <cell/internal/stream_poll.h>

struct served;

/* The stream of a request that is handled; ends with it. NULL without memory. */
struct cell_stream *stream_for_served(struct served *served);
/* As cell_stream_open(), on CONN and with METADATA. NULL without memory. */
struct cell_stream *stream_open_on(struct connection *conn, struct cell_call *call,
				   const struct cell_method *method, const void *in,
				   const struct frame_metadata *metadata);
void stream_free(struct cell_stream *stream);
/* Whether STREAM, which may be NULL, has sent an item. */
bool stream_has_sent(const struct cell_stream *stream);
/* All that ROOT has. */
void streams_free(struct call_root *root);
/* The call that the stream with this node of its root's list is; NULL at the serving side. */
struct pending *stream_pending(struct list *in_root);

/* The call that a client's STREAM is, even if it never opened. */
const struct pending *stream_client_pending(const struct cell_stream *stream);

/* The other side sent an item. Returns 0, -EPROTO or -ENOMEM. */
int stream_item(struct cell_stream *stream, const struct frame *frame, const uint8_t *body,
		struct cell_error *err);
/* Something else has come for the reader. */
void stream_wake_reader(struct cell_stream *stream);
/* It takes so many more bytes. */
void stream_credit(struct cell_stream *stream, uint32_t bytes);
/* It sends no more items. */
void stream_recv_end(struct cell_stream *stream);
/* It is gone, or wants no more. */
void stream_broken(struct cell_stream *stream);
