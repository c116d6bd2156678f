#include "plan.h"

#include "../route/route.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <ctype.h>

struct planner {
	const struct route *route;
	struct rest_plan *plan;
	struct cell_arena *arena;
	struct cell_error *err;
};

#define refuse(p, ...) cell_fail((p)->err, CELL_INVALID_ARGUMENT, __VA_ARGS__)

static int plan_no_memory(struct planner *p)
{
	return no_memory(p->err, "the plan of a route");
}

/* ---- members ---- */

static int member_read(struct planner *p, const struct schema_message *type,
		       const struct schema_field *field, struct http_member *member)
{
	int r = schema_mark(&field->options, MARK_MEMBER, &http_member_type, member, p->arena,
			    p->err);

	if (strcmp(type->name, "google.api.HttpBody") == 0) {
		member->header = field->number == 1 ? "content-type" : "";
		member->raw = field->number == 2;
	}
	return r;
}

static bool is_printable(const char *text)
{
	while (*text >= ' ' && *text <= '~')
		text++;
	return !*text;
}

static bool is_integer(const struct schema_field *field)
{
	return !field->message && !field->enumeration &&
	       strpbrk(schema_type_name(field), "36");
}

static bool is_pairs(const struct schema_field *field)
{
	const struct schema_message *pair = field->message;

	return field->is_repeated && pair && pair->n_fields == 2 &&
	       pair->fields[0].type == FIELD_STRING && !pair->fields[0].is_repeated &&
	       pair->fields[1].type == FIELD_STRING && !pair->fields[1].is_repeated;
}

/* The type that B's member should have, or NULL if it has it. */
static const char *binding_wants(const struct rest_binding *b, bool is_reply)
{
	const struct schema_field *f = b->field;
	bool is_single = !f->is_repeated, is_text = f->type == FIELD_STRING;

	switch (b->place) {
	case REST_PATH: return rest_is_scalar(f) && is_single ? NULL : "one number or text";
	case REST_HEADER:
		return rest_is_scalar(f) ? NULL : "a number or a text, or a list of them";
	case REST_COOKIE: return is_text && is_single ? NULL : "a string";
	case REST_FILENAME: return is_text && (is_single || !is_reply) ? NULL : "a string";
	case REST_STATUS: return is_single && is_integer(f) ? NULL : "an integer";
	default:
		return (f->type == FIELD_BYTES && is_single) || is_pairs(f)
			       ? NULL
			       : "bytes, or a map of strings";
	}
}

static int binding_add(struct planner *p, struct rest_side *side, struct rest_binding binding)
{
	const char *wanted = binding_wants(&binding, side == &p->plan->out);
	const struct schema_field **only = binding.place == REST_RAW        ? &side->raw
					   : binding.place == REST_FILENAME ? &side->filename
									    : NULL;

	if (wanted)
		return refuse(p, "the member '%s' must be %s", binding.field->name, wanted);
	if (only && *only)
		return refuse(p, "the members '%s' and '%s' have the same mark",
			      (*only)->name, binding.field->name);
	if (only)
		*only = binding.field;
	if (!array_push(p->arena, side->bindings, side->n_bindings))
		return plan_no_memory(p);
	side->bindings[side->n_bindings - 1] = binding;
	return 0;
}

static int placeholder_bind(struct planner *p, const char *name)
{
	const struct schema_message *type = p->plan->method->in;
	struct rest_binding binding = { REST_PATH, NULL, name, "",
					strchr(name, '.') != NULL };
	char *words = cell_arena_strdup(p->arena, name), *word;

	if (!words)
		return plan_no_memory(p);
	while ((word = strsep(&words, "."))) {
		binding.field = type ? schema_field_named(type, word) : NULL;
		if (!binding.field)
			return refuse(p, "{%s} names no member of %s", name,
				      p->plan->method->in->short_name);
		type = binding.field->is_repeated ? NULL : binding.field->message;
	}
	return binding_add(p, &p->plan->in, binding);
}

static bool is_bound(const struct rest_side *side, const struct schema_field *field)
{
	for (size_t i = 0; i < side->n_bindings; i++)
		if (side->bindings[i].field == field && !side->bindings[i].is_nested)
			return true;
	return false;
}

/* Bind FIELD as its mark says. */
static int member_bind(struct planner *p, struct rest_side *side,
		       const struct schema_message *type, const struct schema_field *field)
{
	struct rest_binding binding = { .field = field };
	struct http_member m;
	int r = member_read(p, type, field, &m), n_places;
	char *name;

	if (r < 0)
		return r;
	n_places = !!*m.header + !!*m.cookie + m.status + m.raw + m.filename;
	if (n_places + is_bound(side, field) > 1)
		return refuse(p, "the member '%s' is marked for two places", field->name);
	if (m.header[token_len(m.header)] || m.cookie[token_len(m.cookie)] ||
	    !is_printable(m.cookie_attributes))
		return refuse(
			p, "the header or cookie of '%s' has a character that HTTP forbids",
			field->name);
	if (!n_places)
		return 0;
	binding.name = name = cell_arena_strdup(p->arena, *m.header ? m.header : m.cookie);
	if (!name)
		return plan_no_memory(p);
	for (; *m.header && *name; name++)
		*name = (char)tolower((unsigned char)*name);
	binding.attributes = m.cookie_attributes;
	binding.place = *m.header         ? REST_HEADER
			: *m.cookie       ? REST_COOKIE
			: m.status        ? REST_STATUS
			: m.filename      ? REST_FILENAME
			: is_pairs(field) ? REST_ALL_HEADERS
					  : REST_RAW;
	return binding_add(p, side, binding);
}

/* ---- views ---- */

/* TYPE with ONLY one field; or else with those that are bound, or are not. NULL: no memory.
 */
static const struct schema_message *view_make(struct planner *p, const struct rest_side *side,
					      const struct schema_message *type,
					      const struct schema_field *only,
					      bool wants_bound)
{
	struct schema_message *view = arena_copy(p->arena, type, sizeof *type);
	struct schema_field *fields =
		cell_arena_calloc(p->arena, type->n_fields, sizeof *fields);
	struct schema_field **by_number =
		cell_arena_calloc(p->arena, type->n_fields, sizeof(struct schema_field *));
	size_t n = 0;

	if (!view || !fields || !by_number)
		return NULL;
	for (size_t i = 0; i < type->n_fields; i++) {
		const struct schema_field *field = &type->fields[i];
		size_t at = n;

		if (only ? field != only
			 : is_bound(side, field) != wants_bound || field == side->raw)
			continue;
		fields[n] = *field;
		for (; at && by_number[at - 1]->number > field->number; at--)
			by_number[at] = by_number[at - 1];
		by_number[at] = &fields[n++];
	}
	view->fields = fields;
	view->by_number = by_number;
	view->n_fields = n;
	if (n != type->n_fields)
		view->special = SCHEMA_ORDINARY;
	return view;
}

/* BODY is "*" for all free members, "-" for none, or the name of one. */
static int side_plan(struct planner *p, struct rest_side *side,
		     const struct schema_message *type, const char *body)
{
	const struct schema_field *only;
	int r = 0;

	for (size_t i = 0; r == 0 && i < type->n_fields; i++)
		r = member_bind(p, side, type, &type->fields[i]);
	if (r < 0)
		return r;
	side->free = view_make(p, side, type, NULL, false);
	side->bound = view_make(p, side, type, NULL, true);
	if (!side->free || !side->bound)
		return plan_no_memory(p);
	if (strcmp(body, "*") == 0 && !side->raw)
		side->body = side->free;
	if (strcmp(body, "*") == 0 || strcmp(body, "-") == 0)
		return 0;
	only = schema_field_named(type, body);
	if (!only || side->raw || is_bound(side, only))
		return refuse(p, "the body cannot be '%s': %s", body,
			      !only ? "there is no such member" : "a mark says otherwise");
	side->is_bare = true;
	side->body = view_make(p, side, type, only, false);
	return side->body ? 0 : plan_no_memory(p);
}

/* ---- the style ---- */

static int time_add(struct planner *p, const struct schema_field *field, const char *unit)
{
	static const char *const units[] = { "s", "ms", "us", "ns" };
	struct json_style *style = &p->plan->style;
	int i = 0;

	while (i < 4 && strcmp(unit, units[i]) != 0)
		i++;
	if (i == 4 || !is_integer(field) || !strstr(schema_type_name(field), "64"))
		return refuse(
			p, "the time '%s' must be an integer of 64 bits, in s, ms, us or ns",
			field->name);
	if (!array_push(p->arena, style->times, style->n_times))
		return plan_no_memory(p);
	style->times[style->n_times - 1] = (struct json_time){ field, 3 * i };
	return 0;
}

static int time_read(struct planner *p, const struct schema_message *type,
		     const struct schema_field *field)
{
	struct http_member member;
	int r = member_read(p, type, field, &member);

	return r < 0 ? r : *member.time ? time_add(p, field, member.time) : 0;
}

static int secret_find(struct planner *, const struct schema_message *,
		       const struct schema_field *field)
{
	return field->is_secret;
}

/* VISIT the fields of the reply, maybe of the request, and all below, until it is not 0. */
static int fields_walk(struct planner *p, bool with_request, typeof(time_read) *visit)
{
	const struct schema_message *first[4] = { p->plan->method->out, p->plan->method->in };
	const struct schema_message **types = first;
	size_t n = with_request ? 2 : 1;

	for (size_t t = 0; t < n; t++) {
		for (size_t i = 0; i < types[t]->n_fields; i++) {
			const struct schema_field *field = &types[t]->fields[i];
			int r = visit(p, types[t], field);
			size_t seen = 0;

			if (r)
				return r;
			while (field->message && seen < n && types[seen] != field->message)
				seen++;
			if (seen < n)
				continue;
			if (!array_push(p->arena, types, n))
				return plan_no_memory(p);
			types[n - 1] = field->message;
		}
	}
	return 0;
}

static int status_set(struct planner *p, const char *name, uint32_t status)
{
	uint32_t wire = 16;

	while (wire && strcmp(name, cell_status_name(cell_status_from_wire(wire))) != 0)
		wire--;
	if (!wire || status < 400 || status > 599)
		return refuse(
			p,
			"'%.40s' = %u: the style needs a status such as NOT_FOUND, and a "
			"number from 400 to 599",
			name, status);
	p->plan->statuses[wire] = (uint16_t)status;
	return 0;
}

static int style_plan(struct planner *p)
{
	/* As google/rpc/code.proto has them. */
	static const uint16_t statuses[17] = { 200, 499, 500, 400, 504, 404, 409, 403, 429,
					       400, 409, 400, 501, 500, 503, 500, 401 };
	struct rest_plan *plan = p->plan;
	json_t *template = NULL;
	struct http_style mark;
	int r = schema_mark(&plan->method->service->options, MARK_STYLE, &http_style_type,
			    &mark, p->arena, p->err);

	if (r < 0)
		return r;
	plan->style.flags = (mark.names_as_written ? CELL_JSON_PROTO_NAMES : 0u) |
			    (mark.defaults ? CELL_JSON_DEFAULTS : 0u) |
			    (mark.skip_unknown ? CELL_JSON_SKIP_UNKNOWN : 0u);
	plan->style.has_nulls = mark.nulls;
	plan->style.has_numbers = mark.numbers;
	plan->errors = *mark.errors ? mark.errors : NULL;
	r = plan->errors ? json_parse(&template, mark.errors, strlen(mark.errors),
				      "the style's errors", p->err)
			 : 0;
	json_decref(template);
	memcpy(plan->statuses, statuses, sizeof statuses);
	for (size_t i = 0; r == 0 && i < mark.n_statuses; i++)
		r = status_set(p, mark.statuses[i].key, mark.statuses[i].value);
	return r ? r : fields_walk(p, true, time_read);
}

static int cache_plan(struct planner *p)
{
	struct rest_plan *plan = p->plan;
	struct strbuf vary = { .arena = p->arena };
	struct http_cache mark;
	int r = schema_mark(&plan->method->options, MARK_CACHE, &http_cache_type, &mark,
			    p->arena, p->err);

	/* The method may have other routes besides its GET. */
	if (r <= 0 || strcmp(p->route->verb, "GET") != 0)
		return r < 0 ? r : 0;
	if (plan->kind != REST_UNARY && plan->kind != REST_DOWNLOAD)
		return refuse(p, "events and WebSockets cannot be cached");
	for (size_t i = 0; i < plan->in.n_bindings; i++) {
		const struct rest_binding *b = &plan->in.bindings[i];
		const char *name = b->place == REST_HEADER        ? b->name
				   : b->place == REST_COOKIE      ? "cookie"
				   : b->place == REST_ALL_HEADERS ? "*"
								  : NULL;

		if (name)
			strbuf_put(&vary, "%s%s", vary.len ? ", " : "", name);
		/* Several CDNs ignore Vary, and would give one user's reply to the next. */
		mark.private_ |=
			name &&
			strings_have((const char *[]){ "cookie", "authorization", "*" }, 3,
				     name);
	}
	if (p->route->guard.text) {
		strbuf_put(&vary, "%sauthorization, x-api-key, cookie", vary.len ? ", " : "");
		mark.private_ = true;
	}
	for (size_t i = 0; i < plan->out.n_bindings; i++)
		mark.private_ |= plan->out.bindings[i].place == REST_COOKIE;
	r = fields_walk(p, false, secret_find);
	if (r < 0)
		return r;
	mark.private_ |= r > 0;
	plan->vary = vary.text;
	plan->cache_control =
		cell_arena_printf(p->arena, "%s, max-age=%u",
				  mark.private_ ? "private" : "public", mark.max_age_s);
	return plan->cache_control && !vary.failed ? 0 : plan_no_memory(p);
}

/* ---- the route ---- */

static int kind_plan(struct planner *p)
{
	struct rest_plan *plan = p->plan;
	const struct schema_method *method = plan->method;

	if (method->server_streams)
		plan->kind = method->client_streams ? REST_SOCKET
			     : plan->out.raw        ? REST_DOWNLOAD
						    : REST_EVENTS;
	else
		plan->kind = method->client_streams ? REST_UPLOAD : REST_UNARY;
	if (!method->server_streams && plan->out.body && !plan->out.body->n_fields)
		plan->out.body = NULL;
	plan->status = p->route->mark.status ?: plan->out.body || plan->out.raw ? 200 : 204;
	if (plan->kind == REST_SOCKET && strcmp(p->route->verb, "GET") != 0)
		return refuse(p, "it streams both ways, so it is a WebSocket, and needs GET");
	if (plan->kind == REST_SOCKET && plan->out.bound->n_fields)
		return refuse(p, "a WebSocket has no place for the reply's member '%s'",
			      plan->out.bound->fields[0].name);
	if (plan->kind == REST_UPLOAD && !plan->in.body && !plan->in.raw)
		return refuse(p, "its requests stream, so it needs a body: use POST or PUT");
	return 0;
}

int rest_plan_make(struct rest_plan **ret_plan, const struct route *route,
		   struct cell_arena *arena, struct cell_error *err)
{
	struct rest_plan *plan = cell_arena_calloc(arena, 1, sizeof *plan);
	struct planner p = { route, plan, arena, err };
	const struct schema_method *method = route->method;
	const struct http_route *mark = &route->mark;
	bool is_socket = method->client_streams && method->server_streams;
	int r = 0;

	if (!plan)
		return plan_no_memory(&p);
	plan->method = method;
	plan->envelope = *mark->envelope ? mark->envelope : NULL;
	if (!is_printable(mark->envelope) || strpbrk(mark->envelope, "\"\\"))
		r = refuse(&p, "its envelope must be a plain name");
	for (size_t i = 0; r == 0 && i < route->n_names; i++)
		r = placeholder_bind(&p, route->names[i]);
	r = r ? r
	      : side_plan(&p, &plan->in, method->in,
			  is_socket && strcmp(mark->body, "-") == 0 ? "*" : mark->body);
	r = r ? r
	      : side_plan(&p, &plan->out, method->out,
			  *mark->response_body ? mark->response_body : "*");
	r = r ? r : kind_plan(&p) ?: style_plan(&p) ?: cache_plan(&p);
	if (r == 0)
		*ret_plan = plan;
	return r;
}
