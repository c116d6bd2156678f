#include "request.h"

#include "form.h"
#include "sent.h"

#include <cell/internal/array.h>
#include <cell/internal/json_depth.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>

/* ---- queries and forms ---- */

/*
 * Undo the percent escapes of LEN bytes at TEXT into OUT, and add a NUL. In a form '+' is a
 * blank, and a bad escape gives SIZE_MAX. Returns the new length.
 */
static size_t unescape(char *out, const char *text, size_t len, bool is_form)
{
	size_t n = 0;

	for (size_t i = 0; i < len; i++) {
		if (text[i] == '%' && len - i > 2 && hex_digit(text[i + 1]) >= 0 &&
		    hex_digit(text[i + 2]) >= 0) {
			out[n++] =
				(char)(hex_digit(text[i + 1]) * 16 + hex_digit(text[i + 2]));
			i += 2;
		} else if (text[i] == '%' && is_form) {
			return SIZE_MAX;
		} else {
			out[n++] = text[i] == '+' && is_form ? ' ' : text[i];
		}
	}
	out[n] = '\0';
	return n;
}

static int inputs_add(struct json_encoder *e, const struct rest_plan *plan,
		      struct cell_bytes text, bool is_body)
{
	const char *at = (const char *)text.at, *end = at + text.len;
	char *name = cell_arena_alloc(e->arena, text.len + 2), *value;
	int r = name ? 0 : no_memory(e->err, "a form");
	struct form form;

	form_init(&form, e, plan);
	e->style.flags |= JSON_QUERY_TIMES;
	while (r == 0 && at < end) {
		const char *stop = memchr(at, '&', (size_t)(end - at)) ?: end;
		const char *sign = memchr(at, '=', (size_t)(stop - at)) ?: stop;
		size_t len = unescape(name, at, (size_t)(sign - at), true);

		if (len == SIZE_MAX || strlen(name) != len) {
			r = json_add_fault(e, "", "a name has a bad % escape");
		} else if (stop > at) {
			value = name + len + 1;
			sign += sign < stop;
			len = unescape(value, sign, (size_t)(stop - sign), true);
			r = len == SIZE_MAX ? json_add_fault(e, name, "has a bad % escape")
					    : form_add(&form, name, value, len);
		}
		at = stop + (stop < end);
	}
	if (r == 0)
		r = form_finish(&form, is_body);
	e->style.flags &= ~JSON_QUERY_TIMES;
	form_deinit(&form);
	return r;
}

int request_add_form(struct json_encoder *e, const struct rest_plan *plan,
		     struct cell_bytes text)
{
	return inputs_add(e, plan, text, true);
}

/* ---- headers and the path ---- */

/* As json_add_text(), for a text that a reply has given percent escapes. */
static int escaped_add(struct json_encoder *e, const struct schema_field *field,
		       const char *name, const char *text, size_t len)
{
	char *plain = cell_arena_alloc(e->arena, len + 1);

	if (!plain)
		return no_memory(e->err, "a header");
	return json_add_text(e, field, name, plain, unescape(plain, text, len, false));
}

/* The first cookie of B's name: browsers send the one with the longest path first. */
static int cookie_add(struct json_encoder *e, const struct rest_binding *b, const char *at)
{
	for (size_t len; *(at += strspn(at, "; \t")); at += len) {
		const char *value = text_after(at, b->name);

		len = strcspn(at, ";");
		if (!value || *value++ != '=')
			continue;
		len -= (size_t)(value - at);
		if (len >= 2 && value[0] == '"' && value[len - 1] == '"') {
			value++;
			len -= 2;
		}
		return escaped_add(e, b->field, b->name, value, len);
	}
	return 0;
}

static int header_add(struct json_encoder *e, const struct rest_binding *b,
		      const struct exchange_header *header)
{
	if (b->place == REST_ALL_HEADERS)
		return json_add_pair(e, b->field, header->name, header->value);
	if (b->place == REST_COOKIE && strcmp(header->name, "cookie") == 0)
		return cookie_add(e, b, header->value);
	if (b->place == REST_HEADER && strcmp(header->name, b->name) == 0)
		return json_add_text(e, b->field, b->name, header->value,
				     strlen(header->value));
	return 0;
}

int request_add_event_id(struct json_encoder *e, const struct rest_plan *plan,
			 const struct exchange *exchange)
{
	const char *id = exchange_header(exchange, "last-event-id");

	if (!id || !*id)
		return 0;
	return escaped_add(e, plan->in.event_id, "last-event-id", id, strlen(id));
}

int request_add_head(struct json_encoder *e, const struct rest_plan *plan,
		     const struct exchange *exchange)
{
	int r = 0;

	if (*exchange->query) {
		/* Links and caches add parameters of their own. */
		e->style.flags |= JSON_SKIP_NAMES;
		r = inputs_add(e, plan,
			       (struct cell_bytes){ strlen(exchange->query),
						    (const uint8_t *)exchange->query },
			       false);
		e->style.flags = plan->style.flags;
	}
	for (size_t i = 0; i < plan->in.n_bindings; i++) {
		const struct rest_binding *b = &plan->in.bindings[i];

		for (size_t k = 0; r == 0 && b->place != REST_PATH && k < exchange->n_headers;
		     k++)
			r = header_add(e, b, &exchange->headers[k]);
		if (r == 0 && b->place == REST_ADDRESS)
			r = json_add_bytes(e, b->field, exchange->client,
					   strlen(exchange->client));
	}
	return r;
}

static bool list_has(const char *list, const char *word)
{
	for (size_t len; *(list += strspn(list, ", \t")); list += len) {
		len = strcspn(list, ", \t");
		if (len == strlen(word) && starts_with(list, word))
			return true;
	}
	return false;
}

bool request_offers(const struct exchange *exchange, const char *protocol)
{
	for (size_t i = 0; i < exchange->n_headers; i++) {
		const struct exchange_header *header = &exchange->headers[i];

		if (strcmp(header->name, "sec-websocket-protocol") == 0 &&
		    list_has(header->value, protocol))
			return true;
	}
	return false;
}

const char *request_protocol(const struct rest_plan *plan, const struct exchange *exchange)
{
	for (size_t i = 0; i < plan->n_protocols; i++)
		if (request_offers(exchange, plan->protocols[i]))
			return plan->protocols[i];
	return NULL;
}

int request_add_path(struct json_encoder *e, const struct rest_plan *plan,
		     const char *const *values)
{
	const struct rest_binding *b = plan->in.bindings;
	int r = 0;

	for (size_t i = 0; r == 0 && i < plan->in.n_bindings && b[i].place == REST_PATH;
	     i++) {
		size_t len = strlen(values[i]);

		r = b[i].is_nested
			    ? json_add_named(e, plan->method->in, b[i].name, values[i], len)
			    : json_add_text(e, b[i].field, b[i].name, values[i], len);
	}
	return r;
}

/* ---- JSON ---- */

int request_parse_json(json_t **ret_value, struct cell_bytes text, struct cell_error *err)
{
	unsigned line, column;
	char *at;
	int r;

	if (json_is_too_deep(text.at, text.len, JSON_NESTING_MAX))
		return cell_fail(err, CELL_INVALID_ARGUMENT, "the JSON nests more than 100 deep");
	r = json_parse(ret_value, (const char *)text.at, text.len, "", err);
	if (r == 0 || r == -ENOMEM)
		return r;
	/* The rest of the error quotes the text, which may be a secret. */
	line = (unsigned)strtoul(err->text + 1, &at, 10);
	column = (unsigned)strtoul(at + 1, NULL, 10);
	return cell_fail(err, r, "not valid JSON in UTF-8, at line %u, column %u", line, column);
}

/* A client may send back all that it got. The path's members are the path's, though. */
static void path_members_drop(const struct rest_plan *plan, json_t *object)
{
	for (size_t i = 0; i < plan->in.n_bindings; i++) {
		const struct rest_binding *b = &plan->in.bindings[i];

		if (b->place == REST_PATH && !b->is_nested) {
			(void)json_object_del(object, b->field->name);
			(void)json_object_del(object, b->field->json_name);
		}
	}
}

/* As json_add_value(), and tell the handler which members VALUE has. */
static int value_add(struct json_encoder *e, const struct rest_plan *plan,
		     const struct schema_message *type, json_t *value)
{
	json_t *sent;
	int r = json_add_value(e, type, plan->in.is_bare, value);

	if (r < 0 || !plan->tracks_sent)
		return r;
	sent = plan->in.is_bare ? json_pack("{s:O}", type->fields->name, value)
				: json_incref(value);
	if (!sent)
		return no_memory(e->err, "a body of JSON");
	r = sent_add_flags(e, plan, sent) ?: sent_add_mask(e, plan, sent);
	json_decref(sent);
	return r;
}

/* The route declares no body. As in a query, unknown names are ignored. */
static int undeclared_add(struct json_encoder *e, const struct rest_plan *plan, json_t *value)
{
	const char *name;
	json_t *member;
	void *next;

	if (plan->envelope && json_object_get(value, plan->envelope))
		value = json_object_get(value, plan->envelope);
	if (json_is_null(value))
		return 0;
	json_object_foreach_safe(value, next, name, member)
	{
		if (!schema_field_named(plan->in.free, name))
			(void)json_object_del(value, name);
	}
	return value_add(e, plan, plan->in.free, value);
}

int request_add_json(struct json_encoder *e, const struct rest_plan *plan,
		     struct cell_bytes text)
{
	json_t *whole = NULL, *value;
	struct cell_error err;
	int r = request_parse_json(&whole, text, &err);

	if (r == -ENOMEM)
		return no_memory(e->err, "a body of JSON");
	if (r < 0)
		return json_add_fault(e, "", err.text);
	if (!plan->in.body) {
		r = undeclared_add(e, plan, whole);
		json_decref(whole);
		return r;
	}
	value = plan->envelope ? json_object_get(whole, plan->envelope) : whole;
	if (!plan->in.is_bare)
		path_members_drop(plan, value);
	r = value ? value_add(e, plan, plan->in.body, value)
		  : json_add_fault(e, plan->envelope, "is missing: the members go inside it");
	json_decref(whole);
	return r;
}

/* ---- multipart ---- */

/* The name and type of a file. The name has no folders, so that a handler can store it. */
static int file_describe(struct json_encoder *e, const struct rest_plan *plan,
			 const struct multipart *m)
{
	const char *name = base_name(m->filename);
	int r = 0;

	if (strchr(name, '\\'))
		name = strrchr(name, '\\') + 1;
	if (!name[strspn(name, ".")])
		name = "file";
	for (size_t i = 0; r == 0 && i < plan->in.n_bindings; i++) {
		const struct rest_binding *b = &plan->in.bindings[i];

		if (b->place == REST_FILENAME)
			r = json_add_text(e, b->field, m->name, name, strlen(name));
		else if (b->place == REST_HEADER && strcmp(b->name, "content-type") == 0)
			r = json_add_text(e, b->field, m->name, m->type, strlen(m->type));
	}
	return r;
}

/* The members of a message that have a file, and no room for another. */
struct filled {
	uint32_t *numbers;
	size_t n;
};

/* FIELD gets the file of the part NAME. A second one would replace it, so that is a fault. */
static int file_count(struct json_encoder *e, struct filled *filled,
		      const struct schema_field *field, const char *name)
{
	if (field->is_repeated)
		return 0;
	for (size_t i = 0; i < filled->n; i++)
		if (filled->numbers[i] == field->number)
			return json_add_fault(e, name, "takes one file, but got several");
	if (!array_push(e->arena, filled->numbers, filled->n))
		return no_memory(e->err, "a form");
	filled->numbers[filled->n - 1] = field->number;
	return 0;
}

/* A file may be too large to wait for its turn, so a falling index is a fault. */
static int file_check_order(struct json_encoder *e, struct multipart *m,
			    const struct schema_field *field)
{
	uint64_t index;

	if (!indexed_parse(m->name, &index))
		return 0;
	if (field->number == m->last_field && index < m->last_index)
		return json_add_fault(e, m->name, "send files in the order of their indexes");
	m->last_field = field->number;
	m->last_index = index;
	return 0;
}

static int parts_add(struct json_encoder *e, const struct rest_plan *plan,
		     struct multipart *m, struct cell_bytes *bytes, struct form *form)
{
	struct filled filled = { 0 };

	for (;;) {
		struct cell_bytes piece;
		enum multipart_event event = multipart_next(m, bytes, &piece);
		const char *suffix;
		const struct schema_field *field =
			json_first_field(plan->in.free, m->name, &suffix);
		bool is_direct = field && (!*suffix || json_is_list_suffix(suffix));
		bool is_bytes = is_direct && field->type == FIELD_BYTES;
		bool is_streamed = is_bytes && plan->kind == REST_UPLOAD;
		int r = 0;

		if (event == MULTIPART_BROKEN)
			return json_add_fault(
				       e, "",
				       "a part has no name, broken headers, or a file name of over 1,023 bytes")
				       ?: CELL_INVALID_ARGUMENT;
		if (event == MULTIPART_MORE || event == MULTIPART_END)
			return (int)event;
		if (event == MULTIPART_PART) {
			/* A part that no member takes need not be held. */
			m->wants_whole = field && !is_bytes;
			continue;
		}
		/* A browser sends an empty file without a name when the user chose none. */
		if (m->is_first ? m->is_file && !m->filename[0] && !piece.len : !is_bytes)
			continue;
		if (m->is_first && is_direct && (m->is_file || is_bytes))
			r = file_check_order(e, m, field);
		if (r == 0 && m->is_file && m->is_first && is_direct) {
			r = file_describe(e, plan, m);
			if (r == 0 && !is_streamed)
				r = file_count(e, &filled, field, m->name);
		}
		if (r == 0 && is_bytes && m->is_first)
			r = form_note(form, m->name, false);
		if (r == 0)
			r = is_bytes ? json_add_bytes(e, field, piece.at, piece.len)
				     : form_add(form, m->name, (const char *)piece.at,
						piece.len);
		if (r < 0 || is_streamed)
			return r ?: MULTIPART_PIECE;
	}
}

int request_add_parts(struct json_encoder *e, const struct rest_plan *plan,
		      struct multipart *m, struct cell_bytes *bytes)
{
	struct form form;
	int r;

	form_init(&form, e, plan);
	r = parts_add(e, plan, m, bytes, &form);
	if (r > 0)
		r = form_finish(&form, true) ?: r;
	form_deinit(&form);
	return r;
}
