/* One request on its way, as rest.c, body.c and streams.c share it. */
#pragma once

#include "../guard/visitor.h"
#include "../gzip.h"
#include "../route/route.h"
#include "problem.h"
#include "reply.h"
#include "request.h"

#include <cell/cell.h>
#include <errno.h>

struct serving {
	struct cell_call *call;
	struct exchange *exchange;
	struct visitor *visitor;
	struct cell_metadata metadata; /* of the reply */
	const struct match *match;
	const struct rest_plan *plan;
	struct json_encoder e;      /* the request, or its next item */
	struct cell_stream *stream; /* NULL until it is opened; it ends with the call */
	struct problem problem;     /* its status is 0 until `http` itself refuses */
	uint64_t leaves_ms;         /* when a stream to a draining cell ends; or 0 */
	bool has_path;              /* the first item has got the path's values */
	bool has_credential;        /* only known on a route with a CDN */
	bool is_compressed;         /* the body of the reply */
	struct gzip gzip;
};

/* Functions that fail leave the reason in the call, in the faults, or in the problem. */

/* Refuse the request with STATUS, and DETAIL for the client. Returns CODE. */
int serving_refuse(struct serving *s, int code, unsigned status, const char *detail);

/* Complete S's problem for the failure R, and return its body. */
const char *serving_problem(struct serving *s, int r);

/* Set the headers of the reply MESSAGE, and fill *HEAD. */
int serving_head(struct serving *s, struct cell_bytes message, struct reply_head *head);

/* Set is_compressed and Vary, for a body or a first piece of LEN bytes. */
void serving_choose_coding(struct serving *s, const struct reply_head *head, size_t len);

/* Replace *PIECE of the body with its compressed form, in ARENA. May wait. */
int serving_compress(struct serving *s, struct cell_bytes *piece, bool is_last,
		     struct cell_arena *arena);

/* Set HEAD's ETag, which it must have. Its status becomes 304 if the client has that one. */
int serving_tag(struct serving *s, struct reply_head *head);

/* Add the request's body. Of an upload, all but the last item is sent. Waits. */
int body_read(struct serving *s);

/* The request or item is whole: add the path to the first one. Fails if it has faults. */
int serving_complete(struct serving *s);

#define STREAM_OVER 1

/*
 * Send the encoder's message as an item, and empty it. The first item opens the stream.
 * Waits. Returns STREAM_OVER if the handler takes no more: the stream's end says why.
 */
int stream_item_send(struct serving *s);

/* Send the last item of an upload, and wait for the reply. */
int stream_upload_end(struct serving *s, struct cell_bytes *ret_reply);

/* Answer with events or a download; or on a WebSocket. They fail only before the head. */
int stream_replies(struct serving *s);
int stream_socket(struct serving *s);
