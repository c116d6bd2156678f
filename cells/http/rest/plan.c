#include "plan.h"

#include "fields.h"
#include "planner.h"

#include <cell/internal/array.h>
#include <cell/internal/text.h>

/* ---- the style ---- */

static int time_add(struct planner *p, const struct schema_field *field, const char *unit)
{
	struct json_style *style = &p->plan->style;
	int digits, r = members_time_digits(field, unit, &digits, p->err);

	if (r < 0)
		return r;
	if (!array_push(p->arena, style->times, style->n_times))
		return plan_no_memory(p);
	style->times[style->n_times - 1] = (struct json_time){ field, digits };
	return 0;
}

static int time_read(void *userdata, const struct schema_message *type,
		     const struct schema_field *field)
{
	struct planner *p = userdata;
	struct http_member member;
	int r = side_member_read(p, type, field, &member);

	return r < 0 ? r : *member.time ? time_add(p, field, member.time) : 0;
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
	plan->zone = mark.zone;
	plan->credential = *mark.credential ? mark.credential : NULL;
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
	if (r < 0)
		return r;
	r = fields_walk(plan->method->out, time_read, p, p->arena, p->err);
	if (r < 0)
		return r;
	return fields_walk(plan->method->in, time_read, p, p->arena, p->err);
}

static int privacy_plan(struct planner *p)
{
	struct rest_plan *plan = p->plan;
	int r = fields_have_secret(plan->method->in, p->arena, p->err);

	if (r == 0)
		r = fields_have_secret(plan->method->out, p->arena, p->err);
	if (r < 0)
		return r;
	plan->has_secrets = r > 0 || p->route->is_of_auth;
	plan->is_personal = p->route->guard.text;
	for (size_t i = 0; i < plan->in.n_bindings; i++) {
		const struct rest_binding *b = &plan->in.bindings[i];

		if (b->place == REST_HEADER)
			plan->is_personal |= strcmp(b->name, "cookie") == 0 ||
					     strcmp(b->name, "authorization") == 0;
		plan->is_personal |= b->place == REST_COOKIE ||
				     b->place == REST_ALL_HEADERS || b->place == REST_ADDRESS;
	}
	return 0;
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
	}
	/* Several CDNs ignore Vary, and would give one user's reply to the next. */
	mark.private_ |= plan->is_personal;
	if (p->route->guard.text) {
		const struct handlers *handlers = &p->route->cell->handlers;

		strbuf_put(&vary, "%sauthorization, x-api-key, cookie", vary.len ? ", " : "");
		for (size_t i = 0; i < handlers->n_own; i++)
			strbuf_put(&vary, ", %s", handlers->own[i].header);
		mark.private_ = true;
	}
	for (size_t i = 0; i < plan->out.n_bindings; i++)
		mark.private_ |= plan->out.bindings[i].place == REST_COOKIE;
	r = fields_have_secret(plan->method->out, p->arena, p->err);
	if (r < 0)
		return r;
	mark.private_ |= r > 0;
	if (mark.cdn && mark.private_)
		return refuse(p, "its replies are private, so cache::cdn cannot share them; "
				 "remove that attribute");
	plan->has_cdn = mark.cdn;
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

/* A member of each reply may go into the event or message that carries it. */
static int frame_plan(struct planner *p)
{
	struct rest_side *in = &p->plan->in, *out = &p->plan->out;
	const struct schema_field *field;

	if ((in->text_frame && !in->raw) || (out->text_frame && !out->raw))
		return refuse(p,
			      "text_frame needs a raw member beside it; JSON is always text");
	if (p->plan->kind != REST_EVENTS)
		in->event_id = out->event_id = NULL;
	field = p->plan->kind == REST_SOCKET ? out->text_frame : out->event_id;
	if (!field)
		return 0;
	out->frame = side_view_make(p, out, p->plan->method->out, field, false);
	return out->frame ? 0 : plan_no_memory(p);
}

static int protocols_plan(struct planner *p)
{
	struct rest_plan *plan = p->plan;
	char *words = cell_arena_strdup(p->arena, p->route->mark.protocols ?: ""), *word;

	if (!words)
		return plan_no_memory(p);
	if (*words && plan->kind != REST_SOCKET)
		return refuse(
			p,
			"it has protocols, but only a method that streams both ways is a WebSocket");
	while ((word = strsep(&words, ", "))) {
		if (!*word)
			continue;
		if (word[token_len(word)])
			return refuse(
				p, "the protocol '%.40s' has a character that HTTP forbids",
				word);
		if (!array_push(p->arena, plan->protocols, plan->n_protocols))
			return plan_no_memory(p);
		plan->protocols[plan->n_protocols - 1] = word;
	}
	return 0;
}

/* An update in the style of Google's APIs has its resource as the body, and an update_mask.
 */
static const struct schema_field *mask_find(const struct rest_side *in)
{
	const struct schema_field *mask = schema_field_named(in->free, "update_mask");

	if (!mask || !in->is_bare || !members_object(in->body->fields))
		return NULL;
	if (mask->is_repeated || !mask->message ||
	    mask->message->special != SCHEMA_FIELD_MASK)
		return NULL;
	return mask;
}

static int sent_plan(struct planner *p)
{
	struct rest_plan *plan = p->plan;

	if (plan->kind == REST_UNARY && strcmp(p->route->verb, "PATCH") == 0)
		plan->mask = mask_find(&plan->in);
	plan->tracks_sent = plan->mask;
	for (size_t i = 0; i < plan->in.n_bindings; i++) {
		const struct rest_binding *b = &plan->in.bindings[i];

		if (b->place != REST_SENT && b->place != REST_SENT_NULL)
			continue;
		if (!members_find(plan->in.free, b->name))
			return refuse(
				p,
				"'%s' asks about '%s', which is no member of the query or body",
				b->field->name, b->name);
		plan->tracks_sent = true;
	}
	return 0;
}

int rest_plan_make(struct rest_plan **ret_plan, const struct route *route,
		   struct cell_arena *arena, struct cell_error *err)
{
	static int (*const steps[])(
		struct planner *) = { kind_plan,  frame_plan,   protocols_plan, sent_plan,
				      style_plan, privacy_plan, cache_plan };
	struct rest_plan *plan = cell_arena_calloc(arena, 1, sizeof *plan);
	struct planner p = { route, plan, arena, err };
	const struct schema_method *method = route->method;
	const struct http_route *mark = &route->mark;
	bool is_socket = method->client_streams && method->server_streams;
	int r = 0;

	if (!plan)
		return plan_no_memory(&p);
	plan->method = method;
	plan->forms = mark->form ? REST_FORMS_DECLARED : REST_FORMS_STRICT;
	plan->envelope = *mark->envelope ? mark->envelope : NULL;
	if (!is_printable(mark->envelope) || strpbrk(mark->envelope, "\"\\"))
		r = refuse(&p, "its envelope must be a plain name");
	for (size_t i = 0; r == 0 && i < route->n_names; i++)
		r = side_placeholder_bind(&p, route->names[i]);
	r = r ? r
	      : side_plan(&p, &plan->in, method->in,
			  is_socket && strcmp(mark->body, "-") == 0 ? "*" : mark->body);
	r = r ? r
	      : side_plan(&p, &plan->out, method->out,
			  *mark->response_body ? mark->response_body : "*");
	for (size_t i = 0; r == 0 && i < sizeof steps / sizeof *steps; i++)
		r = steps[i](&p);
	if (r == 0)
		*ret_plan = plan;
	return r;
}
