/*
 * From the parts of an HTTP request to the message that its plan describes. Pure.
 *
 * Each function adds to the message of E, and returns as json_add_value() does: what is wrong
 * with the request is noted in E's faults. E's arena has their scratch, too.
 */
#pragma once

#include <cell/internal/http/exchange.h>
#include "multipart.h"
#include "plan.h"

/* The query, the headers, the cookies and the client's address. */
int request_add_head(struct json_encoder *e, const struct rest_plan *plan,
		     const struct exchange *exchange);

/*
 * Last-Event-ID, if the plan has a member for it. A client connects again with its first
 * query and body, so add this after them.
 */
int request_add_event_id(struct json_encoder *e, const struct rest_plan *plan,
			 const struct exchange *exchange);

/* As json_parse(), for a client's TEXT: its depth has a limit, and no error quotes it. */
int request_parse_json(json_t **ret_value, struct cell_bytes text, struct cell_error *err);

/* Whether the handshake of a WebSocket offers the subprotocol PROTOCOL. */
bool request_offers(const struct exchange *exchange, const char *protocol);

/* The best of the plan's subprotocols that EXCHANGE offers; or NULL. */
const char *request_protocol(const struct rest_plan *plan, const struct exchange *exchange);

/* The VALUES of the placeholders. They go last, so that nothing replaces them. */
int request_add_path(struct json_encoder *e, const struct rest_plan *plan,
		     const char *const *values);

/* A body, or a message of a WebSocket. */
int request_add_json(struct json_encoder *e, const struct rest_plan *plan,
		     struct cell_bytes text);

/* "a=1&b=two+words" */
int request_add_form(struct json_encoder *e, const struct rest_plan *plan,
		     struct cell_bytes text);

/*
 * Take parts from the front of *BYTES. Returns MULTIPART_MORE, MULTIPART_END or a failure.
 * For an upload it also returns MULTIPART_PIECE, after each piece of a file.
 */
int request_add_parts(struct json_encoder *e, const struct rest_plan *plan,
		      struct multipart *m, struct cell_bytes *bytes);
