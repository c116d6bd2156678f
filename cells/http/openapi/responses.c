/* An operation's reply and errors. */
#include "document.h"

/* The server's own refusals. Some are RFC 9457 problems in every style. */
static const struct {
	unsigned status;
	const char *why;
} refusals[] = {
	{ 400, "The request is malformed." },
	{ 403, "The page's origin is not listed." },
	{ 404, "The path has no route." },
	{ 405, "The path has only routes of other methods." },
	{ 408, "The request came too slowly." },
	{ 413, "The body is too large." },
	{ 415, "The body has an unknown type or encoding." },
	{ 426, "The request is no WebSocket." },
	{ 431, "The headers are too large." },
	{ 503, "The server is overloaded." },
};

json_t *responses_problem(void)
{
	json_t *codes = json_array();

	for (uint32_t wire = 1; wire <= 16; wire++)
		(void)json_array_append_new(codes, json_string(cell_status_name(
							   cell_status_from_wire(wire))));
	return json_pack("{s:s, s:s, s:{s:{s:s}, s:{s:s}, s:{s:s, s:o}, s:{s:s},"
			 " s:{s:s, s:s, s:{s:s, s:{s:{s:s}, s:{s:s}}, s:[s, s]}}}, s:[s, s]}",
			 "type", "object", "description", "An error, as in RFC 9457.",
			 "properties", "title", "type", "string", "status", "type", "integer",
			 "code", "type", "string", "enum", codes, "detail", "type", "string",
			 "errors", "type", "array", "description", "The bad fields.", "items",
			 "type", "object", "properties", "field", "type", "string", "detail",
			 "type", "string", "required", "field", "detail", "required", "title",
			 "status");
}

/* The schema of the bodies that TEMPLATE gives. */
static json_t *template_schema(struct document *d, json_t *template)
{
	const char *word = json_string_value(template) ?: "", *key;
	json_t *inner, *required, *value;

	if (strcmp(word, "$status") == 0)
		return json_pack("{s:s}", "type", "integer");
	if (strcmp(word, "$code") == 0 || strcmp(word, "$message") == 0)
		return json_pack("{s:s}", "type", "string");
	if (strcmp(word, "$messages") == 0)
		return json_pack("{s:s, s:{s:s}}", "type", "array", "items", "type",
				 "string");
	if (strcmp(word, "$fields") == 0)
		return json_pack("{s:s, s:{s:s, s:{s:s}}}", "type", "object",
				 "additionalProperties", "type", "array", "items", "type",
				 "string");
	if (json_array_size(template)) {
		inner = json_array();
		for (size_t i = 0; i < json_array_size(template); i++)
			document_push(d, inner,
				      template_schema(d, json_array_get(template, i)));
		return json_pack("{s:s, s:{s:o}}", "type", "array", "items", "anyOf", inner);
	}
	if (!json_is_object(template))
		return json_pack("{s:[O]}", "enum", template);
	inner = json_object();
	required = json_array();
	json_object_foreach(template, key, value)
	{
		document_put(d, inner, key, template_schema(d, value));
		document_push(d, required, json_string(key));
	}
	return json_pack("{s:s, s:o, s:o}", "type", "object", "properties", inner, "required",
			 required);
}

/* The response STATUS, or NULL if no error has it. */
static json_t *error_of(struct document *d, unsigned status, json_t *template)
{
	struct strbuf text = strbuf_new(d->arena);
	bool is_problem = !template;
	json_t *content;

	for (uint32_t wire = 1; wire <= 16; wire++)
		if (d->plan->statuses[wire] == status)
			strbuf_put(&text, "%s%s.", text.len ? " " : "",
				   cell_status_name(cell_status_from_wire(wire)));
	for (size_t i = 0; i < sizeof refusals / sizeof *refusals; i++) {
		if (refusals[i].status != status ||
		    (status == 426 && d->plan->kind != REST_SOCKET))
			continue;
		strbuf_put(&text, "%s%s", text.len ? " " : "", refusals[i].why);
		is_problem = true;
	}
	d->has_failed |= text.failed;
	if (!text.len)
		return NULL;
	content = json_object();
	if (template)
		document_put(d, content, "application/json",
			     json_pack("{s:o}", "schema", template_schema(d, template)));
	if (is_problem)
		document_put(d, content, "application/problem+json",
			     json_pack("{s:{s:s}}", "schema", "$ref",
				       "#/components/schemas/Problem"));
	return document_put(d, document_describe(d, json_object(), text.text), "content",
			    content);
}

/* Add the content of REPLY to that of the response ERROR. */
static void content_merge(struct document *d, json_t *error, const json_t *reply)
{
	json_t *content = json_object_get(error, "content"), *media, *other;
	const char *type;

	json_object_foreach(json_object_get(reply, "content"), type, media)
	{
		other = json_object_get(json_object_get(content, type), "schema");
		document_put(d, content, type,
			     other ? json_pack("{s:{s:[O, O]}}", "schema", "anyOf", other,
					       json_object_get(media, "schema"))
				   : json_incref(media));
	}
}

/* Routes share their errors, unless a REPLY may have any status. */
static void errors_add(struct document *d, json_t *responses, const json_t *reply)
{
	const char *errors = d->plan->errors, *name;
	json_t *template = NULL, *error;

	d->has_failed |=
		errors && json_parse(&template, errors, strlen(errors), "", NULL) < 0;
	for (unsigned status = 400; status <= 599; status++) {
		if (!(error = error_of(d, status, template)))
			continue;
		if (reply) {
			content_merge(d, error, reply);
		} else {
			name = document_free_name(d, d->responses,
						  document_printf(d, "%u-Error", status),
						  error);
			document_put(d, d->responses, name, error);
			error = json_pack("{s:s+}", "$ref", "#/components/responses/", name);
		}
		document_put(d, responses, document_printf(d, "%u", status), error);
	}
	json_decref(template);
}

/* ---- the reply ---- */

static bool has_place(const struct rest_side *side, enum rest_place place)
{
	for (size_t i = 0; i < side->n_bindings; i++)
		if (side->bindings[i].place == place)
			return true;
	return false;
}

static void header_put(struct document *d, json_t *headers, const char *name,
		       const char *text)
{
	document_put(d, headers, name,
		     document_describe(d, json_pack("{s:{s:s}}", "schema", "type", "string"),
				       text));
}

static json_t *headers_of(struct document *d)
{
	const struct rest_plan *plan = d->plan;
	json_t *headers = json_object();

	if (plan->cache_control)
		header_put(d, headers, "cache-control", plan->cache_control);
	if (plan->cache_control && plan->kind == REST_UNARY)
		header_put(d, headers, "etag", "");
	for (size_t i = 0; i < plan->out.n_bindings; i++) {
		const struct rest_binding *b = &plan->out.bindings[i];
		const char *name = b->place == REST_HEADER     ? b->name
				   : b->place == REST_COOKIE   ? "set-cookie"
				   : b->place == REST_FILENAME ? "content-disposition"
							       : NULL;

		if (name)
			header_put(d, headers, name, b->field->comment);
	}
	return headers;
}

static json_t *reply_of(struct document *d, json_t *operation)
{
	const struct rest_side *out = &d->plan->out;
	json_t *headers = headers_of(d), *reply = json_object(), *schema = NULL;
	const char *type = out->raw ? "application/octet-stream" : "application/json";
	const char *text = "The reply.";

	/* The handler may choose the type. */
	if (json_object_del(headers, "content-type") == 0 ||
	    (out->raw && has_place(out, REST_ALL_HEADERS)))
		type = "*/*";
	if (out->raw || out->body)
		schema = out->raw ? types_raw(d, out) : types_body(d);
	if (d->plan->kind == REST_SOCKET) {
		document_put(d, operation, "x-cell-receives", schema ?: json_object());
		schema = NULL;
		text = "A WebSocket. After an error its close code is 4000 plus the status.";
	} else if (d->plan->kind == REST_EVENTS) {
		document_put(d, operation, "x-cell-receives", schema ?: json_object());
		if (out->event_id)
			document_put(d, operation, "x-cell-event-id",
				     json_string(rest_name(d->plan, out->event_id)));
		/* Tools take this for the schema of the whole text, or of one event. */
		schema = json_object();
		type = "text/event-stream";
		text = "An event for each reply, and then the event `end` or `error`.";
	}
	document_describe(d, reply, text);
	if (json_object_size(headers))
		document_put(d, reply, "headers", json_incref(headers));
	json_decref(headers);
	return schema ? document_put(d, reply, "content",
				     json_pack("{s:{s:o}}", type, "schema", schema))
		      : reply;
}

void responses_describe(struct document *d, json_t *operation, const struct route *route)
{
	const struct rest_plan *plan = d->plan;
	const unsigned status = plan->kind == REST_SOCKET ? 101 : plan->status;
	const bool has_status = has_place(&plan->out, REST_STATUS);
	json_t *responses = json_object(), *reply, *usual;

	d->is_request = false;
	reply = reply_of(d, operation);
	usual = json_copy(reply);
	if (status == 204 || status == 205 || status == 304)
		(void)json_object_del(usual, "content");
	document_put(d, responses, document_printf(d, "%u", status), usual);
	if (strcmp(route->verb, "GET") == 0 && status == 200 &&
	    (json_object_get(json_object_get(reply, "headers"), "etag") ||
	     has_place(&plan->out, REST_ALL_HEADERS)))
		document_put(d, responses, "304",
			     document_describe(d, json_object(),
					       "If-None-Match has its ETag."));
	errors_add(d, responses, has_status ? reply : NULL);
	if (has_status)
		document_put(d, responses, "default", json_incref(reply));
	json_decref(reply);
	document_put(d, operation, "responses", responses);
}
