/*
 * The plan of a route: where each member of its messages travels, and how its JSON looks. It
 * is made once for each route. Serving and the OpenAPI document both follow it. Pure.
 */
#pragma once

#include "../../../core/libcell-json/json.h"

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
	REST_RAW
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
	const struct schema_message *free; /* has no binding; a query or a form may fill it */
	const struct schema_message *bound; /* has a binding, and is not the body */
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
	const char *vary;          /* the headers that a cached reply depends on; or NULL */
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

/* Whether one value of FIELD can be spelled as plain text. */
static inline bool rest_is_scalar(const struct schema_field *field)
{
	enum schema_special special =
		field->message ? field->message->special : SCHEMA_WRAPPER;

	return special == SCHEMA_WRAPPER || special == SCHEMA_TIMESTAMP ||
	       special == SCHEMA_DURATION || special == SCHEMA_FIELD_MASK;
}
