#include "plan.h"

#include "../route/route.h"
#include "fields.h"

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
	if (member->address)
		member->header = "";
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
	case REST_SENT:
	case REST_SENT_NULL:
	case REST_TEXT_FRAME: return f->type == FIELD_BOOL && is_single ? NULL : "a bool";
	case REST_ADDRESS:
	case REST_PROTOCOL:
	case REST_COOKIE: return is_text && is_single ? NULL : "a string";
	case REST_FILENAME: return is_text && (is_single || !is_reply) ? NULL : "a string";
	case REST_STATUS: return is_single && is_integer(f) ? NULL : "an integer";
	default:
		return (f->type == FIELD_BYTES && is_single) || is_pairs(f)
			       ? NULL
			       : "bytes, or a map of strings";
	}
}

/* Where SIDE keeps its only member of PLACE. NULL if it may have several. */
static const struct schema_field **only_member(struct rest_side *side, enum rest_place place)
{
	switch (place) {
	case REST_RAW: return &side->raw;
	case REST_FILENAME: return &side->filename;
	case REST_PROTOCOL: return &side->protocol;
	case REST_TEXT_FRAME: return &side->text_frame;
	default: return NULL;
	}
}

static int binding_add(struct planner *p, struct rest_side *side, struct rest_binding binding)
{
	const char *wanted = binding_wants(&binding, side == &p->plan->out);
	const struct schema_field **only = only_member(side, binding.place);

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

static const struct rest_binding *binding_of(const struct rest_side *side,
					     const struct schema_field *field)
{
	for (size_t i = 0; i < side->n_bindings; i++)
		if (side->bindings[i].field == field && !side->bindings[i].is_nested)
			return &side->bindings[i];
	return NULL;
}

static bool is_bound(const struct rest_side *side, const struct schema_field *field)
{
	return binding_of(side, field);
}

static bool is_in_head(const struct rest_side *side, const struct schema_field *field)
{
	const struct rest_binding *b = binding_of(side, field);

	return b && b->place != REST_RAW && b->place != REST_TEXT_FRAME &&
	       b->place != REST_SENT && b->place != REST_SENT_NULL;
}

/* How many places M gives its member. BINDING gets the last of them. */
static int places_count(const struct http_member *m, bool is_request,
			struct rest_binding *binding)
{
	const struct {
		bool is_marked;
		enum rest_place place;
		const char *name;
	} places[] = {
		{ *m->header, REST_HEADER, m->header },
		{ *m->cookie, REST_COOKIE, m->cookie },
		{ m->status, REST_STATUS, "" },
		{ m->filename, REST_FILENAME, "" },
		{ m->raw, is_pairs(binding->field) ? REST_ALL_HEADERS : REST_RAW, "" },
		{ m->text_frame, REST_TEXT_FRAME, "" },
		{ is_request && m->address, REST_ADDRESS, "" },
		{ is_request && m->protocol, REST_PROTOCOL, "" },
		{ is_request && *m->sent, REST_SENT, m->sent },
		{ is_request && *m->sent_null, REST_SENT_NULL, m->sent_null },
	};
	int n = 0;

	for (size_t i = 0; i < sizeof places / sizeof *places; i++) {
		if (!places[i].is_marked)
			continue;
		binding->place = places[i].place;
		binding->name = places[i].name;
		n++;
	}
	return n;
}

static int button_add(struct planner *p, const struct schema_field *field)
{
	struct rest_plan *plan = p->plan;

	if (field->type != FIELD_BOOL || field->is_repeated)
		return refuse(p, "the button '%s' must be a bool", field->name);
	if (!array_push(p->arena, plan->buttons, plan->n_buttons))
		return plan_no_memory(p);
	plan->buttons[plan->n_buttons - 1] = field->number;
	return 0;
}

static int event_id_add(struct planner *p, struct rest_side *side,
			const struct schema_field *field, bool is_time)
{
	if (side->event_id || is_time || field->is_repeated ||
	    (field->type != FIELD_STRING && !is_integer(field)))
		return refuse(p, "'%s' must be the only event id, and a string or an integer",
			      field->name);
	side->event_id = field;
	return 0;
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
	n_places = places_count(&m, side == &p->plan->in, &binding);
	if (n_places + m.button + m.event_id + is_bound(side, field) > 1)
		return refuse(p, "the member '%s' is marked for two places", field->name);
	if (m.header[token_len(m.header)] || m.cookie[token_len(m.cookie)] ||
	    !is_printable(m.cookie_attributes))
		return refuse(
			p, "the header or cookie of '%s' has a character that HTTP forbids",
			field->name);
	if (m.button && side == &p->plan->in)
		return button_add(p, field);
	if (m.event_id)
		return event_id_add(p, side, field, *m.time);
	if (!n_places)
		return 0;
	binding.name = name = cell_arena_strdup(p->arena, binding.name);
	if (!name)
		return plan_no_memory(p);
	for (; *m.header && *name; name++)
		*name = (char)tolower((unsigned char)*name);
	binding.attributes = m.cookie_attributes;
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
		const bool is_wanted =
			wants_bound ? is_in_head(side, field) : !is_bound(side, field);
		size_t at = n;

		if (only ? field != only : !is_wanted)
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

static int time_read(void *userdata, const struct schema_message *type,
		     const struct schema_field *field)
{
	struct planner *p = userdata;
	struct http_member member;
	int r = member_read(p, type, field, &member);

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
	return fields_walk(plan->method->out, time_read, p, p->arena, p->err)
		       ?: fields_walk(plan->method->in, time_read, p, p->arena, p->err);
}

static int privacy_plan(struct planner *p)
{
	struct rest_plan *plan = p->plan;
	int r = fields_have_secret(plan->method->in, p->arena, p->err)
			?: fields_have_secret(plan->method->out, p->arena, p->err);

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
		strbuf_put(&vary, "%sauthorization, x-api-key, cookie", vary.len ? ", " : "");
		mark.private_ = true;
	}
	for (size_t i = 0; i < plan->out.n_bindings; i++)
		mark.private_ |= plan->out.bindings[i].place == REST_COOKIE;
	r = fields_have_secret(plan->method->out, p->arena, p->err);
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
	out->frame = view_make(p, out, p->plan->method->out, field, false);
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

	if (!mask || !in->is_bare || !field_object(in->body->fields))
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
		if (!fields_find(plan->in.free, b->name))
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
		r = placeholder_bind(&p, route->names[i]);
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
