/*
 * A document that is being written. A lack of memory sticks: any JSON value here may be NULL,
 * and putting it somewhere notes that. Results are the caller's.
 */
#pragma once

#include "../rest/plan.h"
#include "../route/route.h"

/* A message or an enum that has a name in the document. */
struct component {
	const void *type;
	const struct rest_plan *plan; /* gives a message its style; NULL for an enum */
	bool is_request;
	const char *name;
};

struct document {
	struct cell_arena *arena;
	const struct rest_plan *plan; /* of the route at hand */
	bool is_request;              /* the side at hand */
	json_t *schemas, *responses, *security;
	struct component *components;
	size_t n_components, n_written;
	bool has_failed;
};

/* These take VALUE. The first returns OBJECT. */
json_t *document_put(struct document *d, json_t *object, const char *key, json_t *value);
void document_push(struct document *d, json_t *list, json_t *value);

/* Give OBJECT the description TEXT, unless that is empty. Returns OBJECT. */
json_t *document_describe(struct document *d, json_t *object, const char *text);

const char *document_printf(struct document *d, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* NAME, or else NAME2, NAME3...: the first that OBJECT lacks, or has with the value SAME. */
const char *document_free_name(struct document *d, const json_t *object, const char *name,
			       const json_t *same);

/* ---- types.c: the JSON Schema of messages, on the side at hand ---- */

/* Of FIELD, with its comment and rules. *RET_IS_REQUIRED: it is always there, or must be. */
json_t *types_field(struct document *d, const struct schema_field *field,
		    bool *ret_is_required);

/* Of the JSON body, with its envelope. */
json_t *types_body(struct document *d);

/* Write the messages that these two have referred to. It changes the plan and side at hand.
 */
void types_finish(struct document *d);

/* Of bytes that are not JSON. */
json_t *types_binary(void);

/* The same for the raw member of SIDE, which a WebSocket may also carry as text. */
json_t *types_raw(struct document *d, const struct rest_side *side);

/* ---- request.c and responses.c: the two sides of the route's OPERATION ---- */

/* NAMES has a name for each segment of the route's path that is not literal. */
void request_describe(struct document *d, json_t *operation, const struct route *route,
		      const json_t *names);
void responses_describe(struct document *d, json_t *operation, const struct route *route);

/* Of the problems of RFC 9457. */
json_t *responses_problem(void);
