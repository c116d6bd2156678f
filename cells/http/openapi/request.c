/* An operation's parameters and request body. */
#include "document.h"

#include "../guard/credential.h"

#include <cell/internal/text.h>
#include <ctype.h>

/* A query or a form names inner members as "page.size". A message may contain itself. */
#define FLAT_NESTING_MAX 3
#define FLAT_FIELDS_MAX  1000

/* Members as plain texts, by name. */
struct flat {
	json_t *schemas, *required;
	bool has_files; /* bytes are parts of their own */
	size_t n_seen;
};

static const struct rest_binding *binding_named(const struct rest_side *side,
						enum rest_place place, const char *name)
{
	for (size_t i = 0; i < side->n_bindings; i++)
		if (side->bindings[i].place == place &&
		    strcmp(side->bindings[i].name, name) == 0)
			return &side->bindings[i];
	return NULL;
}

/* Add FIELD, which is DEPTH messages deep. PREFIX and PATH name its message in JSON and in
 * the schema. */
static void flat_add(struct document *d, struct flat *flat, const struct schema_field *field,
		     const char *prefix, const char *path, unsigned depth)
{
	const char *name = document_printf(d, "%s%s", prefix, rest_name(d->plan, field));
	const struct schema_message *inner = field->message;
	bool is_required;
	json_t *schema;

	path = document_printf(d, "%s%s%s", path, depth ? "." : "", field->name);
	if (flat->n_seen++ >= FLAT_FIELDS_MAX || binding_named(&d->plan->in, REST_PATH, path))
		return;
	if (!rest_is_scalar(field)) {
		if (field->is_repeated || inner->special || depth + 1 == FLAT_NESTING_MAX)
			return;
		prefix = document_printf(d, "%s.", name);
		for (size_t i = 0; i < inner->n_fields; i++)
			flat_add(d, flat, &inner->fields[i], prefix, path, depth + 1);
		return;
	}
	schema = types_field(d, field, &is_required);
	if (flat->has_files && field->type == FIELD_BYTES && !depth) {
		json_decref(schema);
		schema = types_binary();
		if (field->is_repeated)
			schema = json_pack("{s:s, s:o}", "type", "array", "items", schema);
		document_describe(d, schema, field->comment);
	}
	document_put(d, flat->schemas, name, schema);
	if (is_required && !depth)
		document_push(d, flat->required, json_string(name));
}

/* The free members, but for SKIPPED, as the schema of an object. */
static json_t *flat_schema(struct document *d, const struct schema_field *skipped,
			   bool has_files)
{
	const struct schema_message *type = d->plan->in.free;
	struct flat flat = { json_object(), json_array(), has_files, 0 };

	for (size_t i = 0; i < type->n_fields; i++)
		if (!skipped || type->fields[i].number != skipped->number)
			flat_add(d, &flat, &type->fields[i], "", "", 0);
	return json_pack("{s:s, s:o, s:o}", "type", "object", "properties", flat.schemas,
			 "required", flat.required);
}

/* ---- parameters ---- */

/* Takes SCHEMA, whose description becomes the parameter's. */
static json_t *parameter_add(struct document *d, json_t *list, const char *name,
			     const char *place, bool is_required, json_t *schema)
{
	json_t *parameter =
		json_pack("{s:s, s:s, s:O*, s:b}", "name", name, "in", place, "description",
			  json_object_get(schema, "description"), "required", is_required);

	(void)json_object_del(schema, "description");
	document_push(d, list, document_put(d, parameter, "schema", schema));
	return json_array_get(list, json_array_size(list) - 1);
}

static void path_add(struct document *d, json_t *list, const struct pattern *pattern,
		     const json_t *names)
{
	for (size_t i = 0, n = 0; i < pattern->n_segments; i++) {
		const bool is_rest = strcmp(pattern->segments[i], SEGMENT_REST) == 0;
		json_t *schema = NULL, *parameter;
		bool is_required;

		if (*pattern->segments[i] != '*')
			continue;
		/* The rules of a member that has several segments say nothing of one. */
		for (size_t k = 0; k < pattern->n_names; k++)
			if (pattern->spans[k].first == i && pattern->spans[k].last == i)
				schema = types_field(d, d->plan->in.bindings[k].field,
						     &is_required);
		parameter =
			parameter_add(d, list, json_string_value(json_array_get(names, n++)),
				      "path", true,
				      schema ?: json_pack("{s:s}", "type", "string"));
		if (is_rest)
			document_put(d, parameter, "x-cell-segments", json_true());
	}
}

static void query_add(struct document *d, json_t *list)
{
	const struct rest_side *in = &d->plan->in;
	json_t *flat = flat_schema(d, in->is_bare ? in->body->fields : NULL, false), *schema;
	const json_t *required = json_object_get(flat, "required");
	const char *name;
	size_t n = 0;

	d->has_failed |= !flat;
	/* Both are in the order of the members. */
	json_object_foreach(json_object_get(flat, "properties"), name, schema)
	{
		const char *next = json_string_value(json_array_get(required, n));
		const bool is_required = next && strcmp(next, name) == 0;

		n += is_required;
		parameter_add(d, list, name, "query", is_required, json_incref(schema));
	}
	json_decref(flat);
}

/* OpenAPI ignores the parameters Accept, Content-Type and Authorization. */
static void header_add(struct document *d, json_t *operation, json_t *list,
		       const struct rest_binding *b)
{
	struct schema_field one = *b->field;
	bool is_required;
	json_t *schema;

	if (b->place == REST_HEADER && strcmp(b->name, "authorization") == 0) {
		document_put(d, d->security, b->name,
			     json_pack("{s:s, s:s, s:s}", "type", "apiKey", "in", "header",
				       "name", "Authorization"));
		document_put(d, operation, "security", json_pack("[{s:[]}, {}]", b->name));
	} else if (b->place == REST_COOKIE ||
		   !strings_have((const char *[]){ "accept", "content-type" }, 2, b->name)) {
		/* A list has an item for each line of the header, and OpenAPI sends one line.
		 */
		if (one.is_repeated)
			one.options = (struct schema_options){ 0 };
		one.is_repeated = false;
		schema = types_field(d, &one, &is_required);
		parameter_add(d, list, b->name, b->place == REST_COOKIE ? "cookie" : "header",
			      is_required, schema);
	}
}

static void handler_describe(struct document *d, json_t *choices,
			     const struct handler *handler)
{
	const bool is_scheme =
		*handler->scheme && handler_has_scheme(handler, handler->scheme);
	char name[sizeof *handler], *word;

	word = name + sprintf(name, "%s.", handler->cell);
	(void)strcpy(word, is_scheme ? handler->scheme : handler->header);
	/* Generators of clients know "basic" and "bearer" only in lower case. */
	for (char *at = word; *at; at++)
		*at = (char)tolower((uint8_t)*at);
	if (is_scheme)
		document_put(d, d->security, name,
			     json_pack("{s:s, s:s}", "type", "http", "scheme", word));
	else
		document_put(d, d->security, name,
			     json_pack("{s:s, s:s, s:s}", "type", "apiKey", "in", "header",
				       "name", handler->header));
	document_push(d, choices, json_pack("{s:[]}", name));
}

/* Any one of the credentials will do. */
static void guard_describe(struct document *d, json_t *operation,
			   const struct route_guard *guard, const struct handlers *handlers)
{
	json_t *choices =
		json_pack("[{s:[]}, {s:[]}, {s:[]}]", "bearer", "apiKey", "session");

	document_put(d, d->security, "bearer",
		     json_pack("{s:s, s:s}", "type", "http", "scheme", "bearer"));
	document_put(d, d->security, "apiKey",
		     json_pack("{s:s, s:s, s:s}", "type", "apiKey", "in", "header", "name",
			       "X-API-Key"));
	document_put(d, d->security, "session",
		     json_pack("{s:s, s:s, s:s}", "type", "apiKey", "in", "cookie", "name",
			       SESSION_COOKIE));
	for (size_t i = 0; i < handlers->n_own; i++)
		handler_describe(d, choices, &handlers->own[i]);
	if (guard->is_optional)
		document_push(d, choices, json_object());
	document_put(d, operation, "security", choices);
	document_put(d, operation, "x-cell-guard", json_string(guard->text));
}

/* ---- the body ---- */

/* The form that suits the route best comes first. */
static json_t *content_of(struct document *d)
{
	const struct rest_plan *plan = d->plan;
	const struct rest_side *in = &plan->in;
	bool has_bytes = false, is_flat = !in->is_bare && !plan->envelope;
	json_t *content = json_object();

	if (in->raw)
		return document_put(d, content, "application/octet-stream",
				    json_pack("{s:o}", "schema", types_binary()));
	for (size_t i = 0; i < in->body->n_fields; i++) {
		has_bytes |= in->body->fields[i].type == FIELD_BYTES;
		is_flat &= rest_is_scalar(&in->body->fields[i]);
	}
	/* Setting a key again leaves it in its place. */
	if (plan->kind != REST_UPLOAD && !in->filename)
		document_put(d, content, "application/json", json_null());
	if (has_bytes && !in->is_bare)
		document_put(d, content, "multipart/form-data",
			     json_pack("{s:o}", "schema", flat_schema(d, NULL, true)));
	document_put(d, content, "application/json",
		     json_pack("{s:o}", "schema", types_body(d)));
	if (is_flat && !has_bytes && !in->body->special)
		document_put(d, content, "application/x-www-form-urlencoded",
			     json_pack("{s:o}", "schema", types_body(d)));
	else if (plan->forms == REST_FORMS_DECLARED && !has_bytes)
		document_put(d, content, "application/x-www-form-urlencoded",
			     json_pack("{s:o}", "schema", flat_schema(d, NULL, false)));
	return content;
}

static void socket_describe(struct document *d, json_t *operation)
{
	const struct rest_plan *plan = d->plan;
	json_t *protocols;

	document_put(d, operation, "x-cell-sends",
		     plan->in.raw ? types_raw(d, &plan->in) : types_body(d));
	if (!plan->n_protocols)
		return;
	protocols = json_array();
	for (size_t i = 0; i < plan->n_protocols; i++)
		document_push(d, protocols, json_string(plan->protocols[i]));
	document_put(d, operation, "x-cell-protocols", protocols);
}

void request_describe(struct document *d, json_t *operation, const struct route *route,
		      const json_t *names)
{
	const struct rest_side *in = &d->plan->in;
	json_t *list = json_array();

	d->is_request = true;
	path_add(d, list, &route->pattern, names);
	if (!in->body || in->is_bare)
		query_add(d, list);
	for (size_t i = 0; i < in->n_bindings; i++) {
		const struct rest_binding *b = &in->bindings[i];

		/* Two members may have one header. */
		if ((b->place == REST_HEADER || b->place == REST_COOKIE) &&
		    binding_named(in, b->place, b->name) == b)
			header_add(d, operation, list, b);
	}
	if (in->event_id && !binding_named(in, REST_HEADER, "last-event-id"))
		parameter_add(d, list, "last-event-id", "header", false,
			      json_pack("{s:s}", "type", "string"));
	document_put(d, operation, "parameters", list);
	if (route->guard.text)
		guard_describe(d, operation, &route->guard, &route->cell->handlers);
	if (d->plan->kind == REST_SOCKET)
		socket_describe(d, operation);
	else if (in->raw || (in->body && in->body->n_fields))
		document_put(d, operation, "requestBody",
			     json_pack("{s:b, s:o}", "required", true, "content",
				       content_of(d)));
}
