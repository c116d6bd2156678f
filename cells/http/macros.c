/* The tables of the macros http::. */
#include "macros.h"

#define ROUTE(member) CELL_KIT_INTO(struct route_arguments, member)
#define STYLE(member) CELL_KIT_INTO(struct http_style, member)
#define INTO(member)  CELL_KIT_INTO(struct arguments, member)
#define NEEDED        .is_positional = true, .is_required = true

static const struct cell_kit_argument route[] = {
	{ "path", CELL_KIT_TEXT, NEEDED, ROUTE(path),
	  .doc = "a placeholder fills a member of the request: \"/orders/{id}\"" },
	{ "public", CELL_KIT_FLAG, ROUTE(is_public),
	  .doc = "anybody may call it (required without a guard)" },
	{ "status", CELL_KIT_INTEGER, .min = 200, .max = 399, ROUTE(status),
	  .doc = "of a success (200, or 204 for a reply without members)" },
	{ "body", CELL_KIT_TEXT, .min = 1, ROUTE(body),
	  .doc = "the member that the request's body fills; \"*\" is all, and \"-\" none" },
	{ "response_body", CELL_KIT_TEXT, .min = 1, ROUTE(response_body),
	  .doc = "the member of the reply that is its whole body" },
	{ "envelope", CELL_KIT_TEXT, .min = 1, ROUTE(envelope),
	  .doc = "with \"user\", both bodies are {\"user\": ...}" },
	{ "form", CELL_KIT_FLAG, ROUTE(is_form),
	  .doc = "read queries and forms as a browser's; empty inputs are absent" },
	{ "protocols", CELL_KIT_TEXT, .min = 1, ROUTE(protocols),
	  .doc = "a WebSocket's subprotocols, the best first: \"chat.v2, chat.v1\"" },
	{ 0 },
};

static const struct cell_kit_argument rpc[] = {
	{ "public", CELL_KIT_FLAG, INTO(flag),
	  .doc = "anybody may call (required without a guard)" },
	{ 0 },
};

static const struct cell_kit_argument cache[] = {
	{ "max_age", CELL_KIT_SECONDS, NEEDED, .max = INT32_MAX, INTO(number),
	  .doc = "how long a copy may be used: \"5m\"" },
	{ "private", CELL_KIT_FLAG, INTO(flag),
	  .doc = "only the user's browser may keep it" },
	{ 0 },
};

static const struct cell_kit_argument style[] = {
	{ "prefix", CELL_KIT_TEXT, STYLE(prefix),
	  .doc = "before each route's path: \"/api\"" },
	{ "names_as_written", CELL_KIT_FLAG, STYLE(names_as_written),
	  .doc = "write user_id, and not userId" },
	{ "defaults", CELL_KIT_FLAG, STYLE(defaults), .doc = "write zeros and empty texts" },
	{ "nulls", CELL_KIT_FLAG, STYLE(nulls), .doc = "write null for an absent member" },
	{ "numbers", CELL_KIT_FLAG, STYLE(numbers),
	  .doc = "write 64-bit integers as numbers" },
	{ "skip_unknown", CELL_KIT_FLAG, STYLE(skip_unknown),
	  .doc = "ignore unknown members of a body" },
	{ "errors", CELL_KIT_TEXT, STYLE(errors), .doc = "a JSON template of error bodies" },
	{ "zone", CELL_KIT_TEXT, STYLE(zone),
	  .doc = "of a form's times: \"Europe/Oslo\" (UTC)" },
	{ "credential", CELL_KIT_TEXT, STYLE(credential),
	  .doc = "the field that the error for a bad credential names: \"token\"" },
	{ 0 },
};

static const struct cell_kit_argument error_status[] = {
	{ "error", CELL_KIT_NAME, NEEDED, INTO(text), .doc = "such as INVALID_ARGUMENT" },
	{ "status", CELL_KIT_INTEGER, NEEDED, .min = 400, .max = 599, INTO(number),
	  .doc = "such as 422" },
	{ 0 },
};

static const struct cell_kit_argument files[] = {
	{ "path", CELL_KIT_TEXT, NEEDED, INTO(text), .doc = "where they appear: \"/\"" },
	{ "dir", CELL_KIT_TEXT, .is_required = true, .min = 1, INTO(more),
	  .doc = "their folder, below that of the manifest" },
	{ "fallback", CELL_KIT_TEXT, .min = 1, INTO(last),
	  .doc = "the file for paths that name none" },
	{ 0 },
};

static const struct cell_kit_argument header[] = {
	{ "name", CELL_KIT_TEXT, NEEDED, .min = 1, INTO(text), .doc = "\"X-Token\"" },
	{ 0 },
};

static const struct cell_kit_argument cookie[] = {
	{ "name", CELL_KIT_TEXT, NEEDED, .min = 1, INTO(text), .doc = "\"session\"" },
	{ "attributes", CELL_KIT_TEXT, INTO(more),
	  .doc = "for Set-Cookie (\"Path=/; HttpOnly; SameSite=Lax\")" },
	{ 0 },
};

static const struct cell_kit_argument time_unit[] = {
	{ "unit", CELL_KIT_TEXT, .is_positional = true, .fallback = "us", INTO(text),
	  .choices = (const char *const[]){ "s", "ms", "us", "ns", NULL },
	  .doc = "in which the member counts since 1970" },
	{ 0 },
};

static const struct cell_kit_argument sent[] = {
	{ "member", CELL_KIT_TEXT, NEEDED, .min = 1, INTO(text),
	  .doc = "of the same request: \"note\", or \"task.note\"" },
	{ 0 },
};

#define AT(place)  CELL_MACRO_BIT(MACRO_PLACE_##place)
#define BY(fn)     .plan = (fn), .expand = (fn)
#define ON_ROUTE   route, .is_repeatable = true, BY(route_expand)
#define ON_SERVICE .places = AT(FILE) | AT(STRUCT)
#define ON_MEMBER  .places = AT(MEMBER), BY(member_expand)

static const struct cell_kit_macro macros[] = {
	{ "get", "Makes the handler answer GET and HEAD at a path.", ON_ROUTE },
	{ "post", "Makes the handler answer POST at a path.", ON_ROUTE },
	{ "put", "Makes the handler answer PUT at a path.", ON_ROUTE },
	{ "patch", "Makes the handler answer PATCH at a path.", ON_ROUTE },
	{ "delete", "Makes the handler answer DELETE at a path.", ON_ROUTE },
	{ "rpc", "Serves a handler or a whole service by gRPC, gRPC-Web and Connect.", rpc,
	  ON_SERVICE | AT(FUNCTION), BY(rpc_expand) },
	{ "cache", "Lets browsers and proxies keep the replies to GET.", cache,
	  BY(cache_expand) },
	{ "style", "Says how the service's paths, JSON and errors look.", style, ON_SERVICE,
	  BY(style_expand) },
	{ "error_status", "Gives an error another HTTP status in this service.", error_status,
	  ON_SERVICE, .is_repeatable = true, BY(error_status_expand) },
	{ "files", "Serves the files of a folder of the cell.", files, ON_SERVICE,
	  .is_repeatable = true, BY(files_expand) },
	{ "header", "Binds the member to a header.", header, ON_MEMBER },
	{ "cookie", "Binds the member to a cookie.", cookie, ON_MEMBER },
	{ "status", "Makes the member the status of the reply.", NULL, ON_MEMBER },
	{ "raw", "Makes the member the exact body, or all headers.", NULL, ON_MEMBER },
	{ "filename", "Makes the member the name of an upload or a download.", NULL,
	  ON_MEMBER },
	{ "time", "Writes the integer as a time of RFC 3339 in JSON.", time_unit, ON_MEMBER },
	{ "address", "Gives the member the client's IP address.", NULL, ON_MEMBER },
	{ "sent", "Sets the bool if the client sent a member, even as null.", sent,
	  ON_MEMBER },
	{ "sent_null", "Sets the bool if the client sent a member as null.", sent,
	  ON_MEMBER },
	{ "button", "Sets the bool if a form has its name, with any value.", NULL,
	  ON_MEMBER },
	{ "event_id", "Makes the member an event's id, or Last-Event-ID.", NULL, ON_MEMBER },
	{ "protocol", "Gives the member the subprotocol of a WebSocket.", NULL, ON_MEMBER },
	{ "text_frame", "Makes the bool say that a WebSocket's message is text.", NULL,
	  ON_MEMBER },
	{ 0 },
};

const struct cell_kit door_kit = { .ns = "http", .macros = macros };
