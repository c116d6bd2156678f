/*
 * The plan of a route: where each member of its messages travels, and how its JSON looks. It
 * is made once for each route. Serving and the OpenAPI document both follow it. Pure.
 */
#pragma once

#include <cell/internal/json/json.h>

struct route;

enum rest_kind {
	REST_UNARY,
	REST_UPLOAD,   /* the request's body becomes a stream of items */
	REST_EVENTS,   /* each reply is a server-sent event */
	REST_DOWNLOAD, /* the raw members of the replies make up the body */
	REST_SOCKET    /* items go both ways, on a WebSocket */
};

enum rest_place {
	REST_PATH,
	REST_HEADER,
	REST_COOKIE,
	REST_ALL_HEADERS, /* a map of strings, or a list of pairs */
	REST_STATUS,
	REST_FILENAME,
	REST_RAW,
	REST_ADDRESS,
	REST_PROTOCOL,
	REST_SENT, /* its name is the path of another member */
	REST_SENT_NULL,
	REST_TEXT_FRAME
};

/* How a query or form is read. */
enum rest_forms {
	REST_FORMS_STRICT,
	REST_FORMS_BROWSER, /* it may have unknown names, and times without a zone */
	REST_FORMS_DECLARED /* the same, and an empty input is absent */
};

/* A member with a place of its own. */
struct rest_binding {
	enum rest_place place;
	const struct schema_field *field; /* for "{book.id}" it is the inner one */
	const char *name; /* of a placeholder, a cookie or a header (in lower case); or "" */
	const char *attributes; /* of a cookie; "" for the default */
	bool is_nested;         /* "{book.id}" */
};

/* A request or a reply. The messages here are views: they have only some of its fields. */
struct rest_side {
	struct rest_binding *bindings; /* the placeholders come first, in their order */
	size_t n_bindings;
	const struct schema_field *raw;      /* has the exact body; or NULL */
	const struct schema_field *filename; /* or NULL */
	const struct schema_field *protocol; /* or NULL */
	const struct schema_field *text_frame; /* or NULL */
	const struct schema_field *event_id; /* has no binding, so JSON has it too; or NULL */
	const struct schema_message *frame;  /* only the event_id or text_frame; or NULL */
	const struct schema_message *free; /* has no binding; a query or a form may fill it */
	const struct schema_message *bound; /* is bound to the head of HTTP */
	const struct schema_message *body;  /* what JSON has; NULL if the body is no JSON */
	bool is_bare;                       /* JSON has the value of its only field */
};

struct rest_plan {
	enum rest_kind kind;
	const struct schema_method *method;
	struct rest_side in, out;
	unsigned status;      /* of a success, unless a member has another */
	const char *envelope; /* around both JSON bodies; or NULL */
	struct json_style style;
	uint16_t statuses[17];     /* by cell_status_to_wire() */
	const char *errors;        /* the JSON template of error bodies; NULL for RFC 9457 */
	const char *cache_control; /* NULL without http::cache */
	bool has_cdn; /* shared caches get only replies with CDN_SECONDS_HEADER */
	const char *vary;          /* the headers that a cached reply depends on; or NULL */
	const char *credential;    /* the field that a 401 of the door names; or NULL */
	bool has_secrets;          /* in its request or reply */
	bool is_personal;          /* the reply may depend on who asks */

	bool tracks_sent; /* it has a mask, or a member with REST_SENT or REST_SENT_NULL */
	const struct schema_field *mask; /* the FieldMask that a PATCH fills; or NULL */

	enum rest_forms forms;
	uint32_t *buttons; /* numbers of the request's fields */
	size_t n_buttons;
	const char *zone; /* of a form's times; "" is UTC */
	int32_t (*zone_offset)(const char *zone,
			       int64_t at_s); /* rest.c sets it, or it is UTC */

	const char **protocols; /* of a WebSocket, the best first */
	size_t n_protocols;
};

/*
 * Plan ROUTE, in ARENA. Returns 0; CELL_INVALID_ARGUMENT, which names the mark that cannot be
 * followed; -ENOMEM.
 */
int rest_plan_make(struct rest_plan **ret_plan, const struct route *route,
		   struct cell_arena *arena, struct cell_error *err);

/* The name of FIELD in JSON, in a query and in a form. */
static inline const char *rest_name(const struct rest_plan *plan,
				    const struct schema_field *field)
{
	return plan->style.flags & CELL_JSON_PROTO_NAMES ? field->name : field->json_name;
}

/* Set the bool FIELD of E's message. Returns as json_add_text() does. */
static inline int rest_flag_set(struct json_encoder *e, const struct schema_field *field)
{
	return json_add_text(e, field, field->name, "1", 1);
}

/* Whether one value of FIELD can be spelled as plain text. */
static inline bool rest_is_scalar(const struct schema_field *field)
{
	enum schema_special special =
		field->message ? field->message->special : SCHEMA_WRAPPER;

	return special == SCHEMA_WRAPPER || special == SCHEMA_TIMESTAMP ||
	       special == SCHEMA_DURATION || special == SCHEMA_FIELD_MASK;
}
