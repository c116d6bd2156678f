#include "reply.h"

#include "../grpc/metadata.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/out.h>
#include <cell/internal/text.h>
#include <ctype.h>
#include <strings.h>

struct writer {
	struct reply_head *head;
	bool is_https;
	struct cell_arena *arena;
	bool has_failed; /* for a lack of memory */
};

static bool fits_header(int c)
{
	return c >= ' ' && c != 0x7f;
}

static bool fits_url(int c)
{
	return c > ' ' && c < 0x7f;
}

static bool fits_cookie(int c)
{
	return c > ' ' && c < 0x7f && !strchr("\",;\\%", c);
}

static bool fits_event_id(int c)
{
	return fits_url(c) && c != '%';
}

static bool fits_filename(int c)
{
	return c < 0x7f && (isalnum(c) || c == '.' || c == '-' || c == '_');
}

/* VALUE as plain text, with a percent escape for each byte that does not fit. */
static const char *escaped(struct writer *w, const json_t *value, bool (*fits)(int))
{
	char *made = json_is_string(value) ? NULL : out_json_text(value, false);
	const char *text = made ?: json_string_value(value);
	size_t len = made ? strlen(made) : json_string_length(value);
	struct strbuf out = strbuf_new(w->arena);

	for (size_t i = 0; i < len; i++) {
		if (fits((uint8_t)text[i]))
			strbuf_add(&out, text + i, 1);
		else
			strbuf_put(&out, "%%%02X", (uint8_t)text[i]);
	}
	w->has_failed |= !text || out.failed;
	free(made);
	return strbuf_text(&out) ?: "";
}

static void header_add(struct writer *w, const char *name, const char *value)
{
	struct reply_head *head = w->head;

	head->has_own_type |= strcasecmp(name, "content-type") == 0;
	name = cell_arena_strdup(w->arena, name);
	if (!name || !value)
		w->has_failed = true;
	else if (strcasecmp(name, "content-type") == 0)
		head->type = value;
	else if (strcasecmp(name, "content-length") == 0)
		head->len = strtoull(value, NULL, 10);
	else if (strcasecmp(name, "etag") == 0)
		head->etag = value;
	else if (array_push(w->arena, head->headers, head->n_headers))
		head->headers[head->n_headers - 1] = (struct exchange_header){ name, value };
	else
		w->has_failed = true;
}

/* An optional member that is there and empty removes the cookie. */
static void cookie_add(struct writer *w, const struct rest_binding *b, const json_t *value)
{
	const char *usual = w->is_https ? "Path=/; HttpOnly; SameSite=Lax; Secure"
					: "Path=/; HttpOnly; SameSite=Lax";

	header_add(w, "set-cookie",
		   cell_arena_printf(w->arena, "%s=%s; %s%s", b->name,
				     escaped(w, value, fits_cookie),
				     *b->attributes ? b->attributes : usual,
				     json_string_length(value) ? "" : "; Max-Age=0"));
}

/* Clients that do not know `filename*` undo no escapes, so they get '_' in their place. */
static void filename_add(struct writer *w, const json_t *value)
{
	struct strbuf plain = strbuf_new(w->arena);

	for (const char *at = json_string_value(value) ?: ""; *at; at++) {
		const uint8_t c = (uint8_t)*at;
		const bool fits = c >= ' ' && c < 0x7f && !strchr("\"\\/%;", c);

		if ((c & 0xc0) != 0x80)
			strbuf_add(&plain, fits ? at : "_", 1);
	}
	w->has_failed |= plain.failed;
	header_add(w, "content-disposition",
		   cell_arena_printf(w->arena,
				     "attachment; filename=\"%s\"; filename*=UTF-8''%s",
				     strbuf_text(&plain) ?: "",
				     escaped(w, value, fits_filename)));
}

/* VALUE is B's member, or one item of it. */
static void binding_put(struct writer *w, const struct rest_binding *b, json_t *value)
{
	const struct schema_field *pair =
		b->field->message ? b->field->message->fields : NULL;
	const char *name;
	json_t *item;

	if (b->place == REST_HEADER) {
		header_add(w, b->name,
			   escaped(w, value,
				   strcmp(b->name, "location") == 0 ? fits_url
								    : fits_header));
	} else if (b->place == REST_COOKIE) {
		cookie_add(w, b, value);
	} else if (b->place == REST_STATUS) {
		name = escaped(w, value, fits_header);
		w->head->status = strlen(name) > 3 ? 1000 : (unsigned)strtoul(name, NULL, 10) ?: w->head->status;
	} else if (b->place == REST_FILENAME) {
		filename_add(w, value);
	} else if (b->field->is_map) {
		json_object_foreach(value, name, item)
			header_add(w, name, escaped(w, item, fits_header));
	} else if (pair) {
		item = json_object_get(value, pair[1].json_name);
		header_add(w,
			   json_string_value(json_object_get(value, pair[0].json_name)) ?: "",
			   item ? escaped(w, item, fits_header) : "");
	}
}

int reply_head_make(struct reply_head *head, const struct rest_plan *plan, bool is_https,
		    struct cell_bytes message, struct cell_arena *arena,
		    struct cell_error *err)
{
	const struct rest_side *out = &plan->out;
	struct writer w = { head, is_https, arena, false };
	json_t *members;
	int r;

	*head = (struct reply_head){ .status = plan->status, .len = EXCHANGE_UNKNOWN };
	if (out->raw || out->body)
		head->type = out->raw ? "application/octet-stream" : "application/json";
	/* Else a browser might run an upload as a page. */
	if (out->raw)
		header_add(&w, "x-content-type-options", "nosniff");
	if (out->bound->n_fields) {
		r = json_from_bytes(out->bound, message.at, message.len, 0, "the reply",
				    &members, err);
		if (r < 0)
			return r;
		for (size_t i = 0; i < out->n_bindings; i++) {
			const struct rest_binding *b = &out->bindings[i];
			json_t *value = json_object_get(members, b->field->json_name);

			if (value && !json_is_array(value))
				binding_put(&w, b, value);
			for (size_t k = 0; k < json_array_size(value); k++)
				binding_put(&w, b, json_array_get(value, k));
		}
		json_decref(members);
	}
	if (head->status < 200 || head->status > 599)
		return cell_fail(err, CELL_INTERNAL,
				 "the reply's status is not from 200 to 599");
	return w.has_failed ? no_memory(err, "the headers of a reply") : 0;
}

static bool belongs_to_server(const char *name)
{
	return exchange_owns_header(name) || starts_with(name, "access-control-");
}

static bool describes_body(const char *name)
{
	return starts_with(name, "content-") || strstr(name, "cache-control") ||
	       strcmp(name, "etag") == 0 || strcmp(name, "expires") == 0 ||
	       strcmp(name, "last-modified") == 0;
}

/* Whether HEAD has the header NAME, and can take no second one. */
static bool is_taken(const struct reply_head *head, const char *name)
{
	if (strcmp(name, "content-type") == 0)
		return head->has_own_type;
	if (strcmp(name, "etag") == 0)
		return head->etag;
	if (strcmp(name, "set-cookie") == 0)
		return false;
	for (size_t i = 0; i < head->n_headers; i++)
		if (strcasecmp(head->headers[i].name, name) == 0)
			return true;
	return false;
}

int reply_head_add(struct reply_head *head, struct cell_entries headers, bool is_error,
		   struct cell_arena *arena, struct cell_error *err)
{
	const struct reply_head members = *head;
	struct writer w = { .head = head, .arena = arena };

	for (size_t i = 0; i < headers.n; i++) {
		const char *name = headers.items[i].name;

		if (belongs_to_server(name) || is_taken(&members, name) ||
		    (is_error && describes_body(name)))
			continue;
		header_add(&w, name, metadata_text(&headers.items[i], arena));
	}
	return w.has_failed ? no_memory(err, "the headers of a reply") : 0;
}

int reply_frame_make(struct reply_frame *frame, const struct rest_plan *plan,
		     struct cell_bytes message, struct cell_arena *arena,
		     struct cell_error *err)
{
	const struct schema_message *type = plan->out.frame;
	struct writer w = { .arena = arena };
	json_t *members, *value;
	int r;

	*frame = (struct reply_frame){ .is_text = !plan->out.raw };
	if (!type)
		return 0;
	r = json_from_bytes(type, message.at, message.len, 0, "the reply", &members, err);
	if (r < 0)
		return r;
	value = json_object_get(members, type->fields->json_name);
	if (plan->kind == REST_SOCKET)
		frame->is_text = json_is_true(value);
	else if (value)
		frame->id = escaped(&w, value, fits_event_id);
	json_decref(members);
	return w.has_failed ? no_memory(err, "the id of an event") : 0;
}

bool reply_may_compress(const struct reply_head *head)
{
	/* A cookie may be a secret that the body repeats. The others count on the exact
	 * bytes. */
	static const char *const names[] = { "set-cookie",     "content-encoding",
					     "content-range",  "accept-ranges",
					     "content-digest", "repr-digest",
					     "digest",         "content-md5" };

	if (!head->type || head->len != EXCHANGE_UNKNOWN ||
	    (head->status >= 204 && head->status <= 206))
		return false;
	/* So does a strong ETag. Its client must be able to send it back in If-Match. */
	if (head->etag && !starts_with(head->etag, "W/"))
		return false;
	for (size_t i = 0; i < head->n_headers; i++) {
		const struct exchange_header *header = &head->headers[i];

		if (strcasecmp(header->name, "cache-control") == 0 &&
		    strcasestr(header->value, "no-transform"))
			return false;
		for (size_t k = 0; k < sizeof names / sizeof *names; k++)
			if (strcasecmp(header->name, names[k]) == 0)
				return false;
	}
	return true;
}

int reply_body_make(struct cell_bytes *ret_body, const struct rest_plan *plan,
		    struct cell_bytes message, struct cell_arena *arena,
		    struct cell_error *err)
{
	const struct rest_side *out = &plan->out;
	struct strbuf text = { .arena = arena };
	int r = 0;

	if (out->raw)
		return json_bytes_of(out->raw, message.at, message.len, ret_body)
			       ? 0
			       : cell_fail(err, CELL_INTERNAL, "the reply is cut short");
	if (out->body && plan->envelope) {
		strbuf_add(&text, "{\"", 2);
		strbuf_add(&text, plan->envelope, strlen(plan->envelope));
		strbuf_add(&text, "\":", 2);
	}
	if (out->body)
		r = json_text_from_bytes(&text, out->body, out->is_bare, message.at,
					 message.len, &plan->style, err);
	if (out->body && plan->envelope)
		strbuf_add(&text, "}", 1);
	if (r < 0 || text.failed)
		return r ?: no_memory(err, "the body of a reply");
	*ret_body = (struct cell_bytes){ text.len, (const uint8_t *)(text.text ?: "") };
	return 0;
}
