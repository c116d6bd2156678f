/* Gives each member of a request or reply its place. */
#include "planner.h"

#include <cell/internal/array.h>
#include <cell/internal/text.h>
#include <ctype.h>

/* ---- members ---- */

int side_member_read(struct planner *p, const struct schema_message *type,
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

int side_placeholder_bind(struct planner *p, const char *name)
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
	int r = side_member_read(p, type, field, &m), n_places;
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

const struct schema_message *side_view_make(struct planner *p, const struct rest_side *side,
					    const struct schema_message *type,
					    const struct schema_field *only, bool wants_bound)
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

int side_plan(struct planner *p, struct rest_side *side, const struct schema_message *type,
	      const char *body)
{
	const struct schema_field *only;
	int r = 0;

	for (size_t i = 0; r == 0 && i < type->n_fields; i++)
		r = member_bind(p, side, type, &type->fields[i]);
	if (r < 0)
		return r;
	side->free = side_view_make(p, side, type, NULL, false);
	side->bound = side_view_make(p, side, type, NULL, true);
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
	side->body = side_view_make(p, side, type, only, false);
	return side->body ? 0 : plan_no_memory(p);
}
