/* The body of a request: JSON, a form, parts or exact bytes; whole, or as a stream of items.
 */
#include "serving.h"

#include <cell/internal/memory.h>
#include <strings.h>

/* So much of a multipart upload is held at a time. A part that is no file must fit in it. */
#define WINDOW_BYTES (128u * 1024)

/* Whether the Content-Type TYPE, without its parameters, ends in WANTED. */
static bool is_type(const char *type, const char *wanted)
{
	size_t len = strcspn(type, "; \t"), n = strlen(wanted);

	return len >= n && strncasecmp(type + len - n, wanted, n) == 0;
}

static int raw_upload(struct serving *s)
{
	struct cell_bytes piece;
	int r;

	while ((r = exchange_read(s->call, s->exchange, &piece.at, &piece.len)) == 0 &&
	       piece.len) {
		r = json_add_bytes(&s->e, s->plan->in.raw, piece.at, piece.len)
			    ?: stream_item_send(s);
		if (r)
			break;
	}
	return r < 0 ? r : 0;
}

/* Move the bytes that are LEFT to the front of WINDOW, and fill it. PIECE did not fit yet. */
static int window_fill(struct serving *s, uint8_t *window, struct cell_bytes *left,
		       struct cell_bytes *piece)
{
	left->at = memmove(window, left->at, left->len);
	while (left->len < WINDOW_BYTES) {
		size_t n = WINDOW_BYTES - left->len;
		int r = piece->len ? 0
				   : exchange_read(s->call, s->exchange, &piece->at,
						   &piece->len);

		if (r < 0 || !piece->len)
			return r;
		n = n < piece->len ? n : piece->len;
		memcpy(window + left->len, piece->at, n);
		left->len += n;
		piece->at += n;
		piece->len -= n;
	}
	return 0;
}

static int parts_upload(struct serving *s, struct multipart *m)
{
	uint8_t *window = cell_arena_alloc(cell_arena(s->call), WINDOW_BYTES);
	struct cell_bytes left = { .at = window }, piece = { 0 };
	int r;

	if (!window)
		return no_memory(s->e.err, "an upload");
	while ((r = request_add_parts(&s->e, s->plan, m, &left)) > 0 && r != MULTIPART_END) {
		size_t had = left.len;

		if (r == MULTIPART_PIECE || s->e.n_faults)
			r = stream_item_send(s);
		else if (had == WINDOW_BYTES || s->e.len > s->exchange->body_max)
			r = serving_refuse(s, CELL_RESOURCE_EXHAUSTED, 413,
					   "the parts that are no files are too large");
		else if ((r = window_fill(s, window, &left, &piece)) == 0 && left.len == had)
			return MULTIPART_MORE;
		if (r)
			return r < 0 ? r : MULTIPART_END;
	}
	return r;
}

static int parts_read(struct serving *s, const char *type)
{
	struct cell_bytes body;
	struct multipart m;
	int r;

	if (!multipart_init(&m, type))
		return json_add_fault(&s->e, "", "the Content-Type names no boundary");
	if (s->plan->kind == REST_UPLOAD)
		r = parts_upload(s, &m);
	else
		r = exchange_read_all(s->call, s->exchange, &body.at, &body.len)
			    ?: request_add_parts(&s->e, s->plan, &m, &body);
	if (r == MULTIPART_MORE)
		return json_add_fault(&s->e, "", "the last part has no end");
	return r < 0 ? r : 0;
}

static int content_read(struct serving *s)
{
	const struct rest_plan *plan = s->plan;
	const char *type = exchange_header(s->exchange, "content-type") ?: "application/json";
	bool is_form = is_type(type, "application/x-www-form-urlencoded");
	struct cell_bytes body;
	int r;

	s->exchange->keeps_encoding = plan->in.raw != NULL;
	if (plan->in.raw && plan->kind == REST_UPLOAD)
		return raw_upload(s);
	if (!plan->in.raw && is_type(type, "multipart/form-data"))
		return parts_read(s, type);
	r = exchange_read_all(s->call, s->exchange, &body.at, &body.len);
	if (r < 0 || !body.len)
		return r;
	if (plan->in.raw)
		return json_add_bytes(&s->e, plan->in.raw, body.at, body.len);
	/* `curl -d` calls JSON a form, too. A real form has its brackets escaped. */
	if (is_form && body.at[0] != '{' && body.at[0] != '[')
		return request_add_form(&s->e, plan, body);
	if (is_form || is_type(type, "application/json") || is_type(type, "+json"))
		return request_add_json(&s->e, plan, body);
	return serving_refuse(s, CELL_INVALID_ARGUMENT, 415,
			      "send application/json, application/x-www-form-urlencoded or "
			      "multipart/form-data");
}

/*
 * The route declares no body, but the client sent one. Many do so with DELETE. With GET it
 * must fill nothing, since caches do not look at it.
 */
static int undeclared_read(struct serving *s)
{
	const size_t had = s->e.len;
	int r;

	s->e.style.flags |= JSON_SKIP_NAMES;
	r = content_read(s);
	s->e.style.flags = s->plan->style.flags;
	if (r < 0 || s->e.len == had || strcmp(s->exchange->method, "DELETE") == 0)
		return r;
	return json_add_fault(&s->e, "", "this route takes no body: use the query");
}

int body_read(struct serving *s)
{
	const struct rest_side *in = &s->plan->in;

	if (in->body || in->raw)
		return content_read(s);
	if (s->exchange->body_len && in->free->n_fields)
		return undeclared_read(s);
	return 0;
}
