#include "rest.h"

#include "../files/answer.h"
#include "../route/failure.h"
#include "serving.h"

#include <cell/context.h>
#include <cell/internal/array.h>
#include <cell/internal/fnv.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <cell/internal/zone.h>
#include <inttypes.h>
#include <stdio.h>
#include <strings.h>

/* ---- errors ---- */

int serving_refuse(struct serving *s, int code, unsigned status, const char *detail)
{
	s->problem = (struct problem){ .status = status, .code = code, .detail = detail };
	return code;
}

/* Some APIs report a bad credential as a bad field. */
static void credential_blame(struct serving *s)
{
	struct json_fault *fault =
		array_push(cell_arena(s->call), s->problem.faults, s->problem.n_faults);

	if (!fault)
		return;
	fault->field = s->plan->credential;
	fault->why = s->visitor->credential.kind ? "is invalid" : "is missing";
}

const char *serving_problem(struct serving *s, int r)
{
	struct problem *problem = &s->problem;

	r = visitor_verdict(s->visitor, s->call, r);
	if (s->visitor->code)
		(void)serving_refuse(s, r, s->plan->statuses[cell_status_to_wire(r)],
				     s->visitor->why);
	if (s->visitor->code == CELL_UNAUTHENTICATED && s->plan->credential)
		credential_blame(s);
	if (!problem->status && s->e.n_faults)
		*problem = (struct problem){ .code = CELL_INVALID_ARGUMENT,
					     .faults = s->e.faults,
					     .n_faults = s->e.n_faults };
	if (!problem->code && s->exchange->read_status)
		(void)serving_refuse(s, r, s->exchange->read_status,
				     cell_error(s->call)->text);
	if (!problem->code)
		failure_explain(problem, s->call, s->plan, r);
	if (!problem->status)
		problem->status = s->plan->statuses[cell_status_to_wire(problem->code)];
	problem->title =
		*reply_title(problem->status) ? reply_title(problem->status) : "Error";
	return problem_text(problem, s->plan, cell_arena(s->call)) ?: "{}";
}

/* Give an error the handler's headers. Without memory it leaves with fewer. */
static void error_headers_set(struct serving *s)
{
	const char *challenge = visitor_challenge(s->visitor);
	struct reply_head head = { 0 };

	(void)reply_head_add(&head, s->metadata.headers, true, cell_arena(s->call), s->e.err);
	for (size_t i = 0; i < head.n_headers; i++)
		(void)exchange_set_header(s->call, s->exchange, head.headers[i].name,
					  head.headers[i].value);
	if (s->problem.status == 401 && challenge &&
	    !cell_entries_find(s->metadata.headers, "www-authenticate"))
		exchange_add_header(s->exchange, "www-authenticate", challenge);
}

static void fail(struct serving *s, int r)
{
	const char *text = serving_problem(s, r);

	exchange_clear_headers(s->exchange);
	error_headers_set(s);
	if (s->match->route->guard.text || s->plan->has_cdn)
		exchange_add_header(s->exchange, "cache-control", "no-store");
	(void)exchange_reply(s->call, s->exchange, s->problem.status,
			     s->plan->errors ? "application/json"
					     : "application/problem+json",
			     text, strlen(text));
}

/* ---- replies ---- */

/* See Cache in http_marks.proto. */
#define CDN_SECONDS_HEADER "cell-shared-for"

/* Whether Cache-Control's VALUE lets a proxy give the reply to other users. */
static bool may_be_shared(const char *value)
{
	return strcasestr(value, "public") ||
	       (!strcasestr(value, "private") && !strcasestr(value, "no-store"));
}

/* Ask before the admission, which hides the session's cookie. */
static bool has_credential(const struct exchange *exchange)
{
	return exchange_header(exchange, "authorization") ||
	       exchange_header(exchange, "cookie") || exchange_header(exchange, "x-api-key");
}

/* The Cache-Control that lets a CDN keep the reply with HEAD; NULL if it must not. */
static const char *cdn_control(const struct serving *s, const struct reply_head *head)
{
	unsigned long seconds = 0;

	if (s->has_credential || head->status >= 400)
		return NULL;
	for (size_t i = 0; i < head->n_headers; i++) {
		if (strcasecmp(head->headers[i].name, "set-cookie") == 0)
			return NULL;
		if (strcmp(head->headers[i].name, CDN_SECONDS_HEADER) == 0)
			seconds = strtoul(head->headers[i].value, NULL, 10);
	}
	if (!seconds)
		return NULL;
	return cell_arena_printf(cell_arena(s->call), "%s, s-maxage=%lu",
				 s->plan->cache_control, seconds);
}

int serving_head(struct serving *s, struct cell_bytes message, struct reply_head *head)
{
	const struct rest_plan *plan = s->plan;
	struct cell_call *call = s->call;
	bool is_private = s->match->route->guard.text;
	const char *cache_control = plan->cache_control
					    ?: is_private ? "private, no-cache"
							  : NULL;
	int r = reply_head_make(head, plan, strcmp(s->exchange->scheme, "https") == 0,
				message, cell_arena(call), cell_error_slot(call));

	if (r == 0)
		r = reply_head_add(head, s->metadata.headers, false, cell_arena(call),
				   s->e.err);
	if (r == 0 && plan->has_cdn) {
		cache_control = cdn_control(s, head);
		is_private = !cache_control;
		if (!cache_control)
			cache_control = "private, no-cache";
	}
	/* The plan could not know of this cookie, which no proxy may give to others. */
	if (cache_control && cell_entries_find(s->metadata.headers, "set-cookie") &&
	    may_be_shared(cache_control))
		cache_control = "private, no-cache";
	for (size_t i = 0; r == 0 && i < head->n_headers; i++) {
		if (plan->has_cdn && strcmp(head->headers[i].name, CDN_SECONDS_HEADER) == 0)
			continue;
		if (strcasecmp(head->headers[i].name, "cache-control") == 0) {
			if (is_private && may_be_shared(head->headers[i].value))
				continue;
			cache_control = NULL;
		}
		r = exchange_set_header(call, s->exchange, head->headers[i].name,
					head->headers[i].value);
	}
	if (cache_control && head->status >= 400)
		cache_control = is_private ? "no-store" : NULL;
	if (r == 0 && cache_control)
		r = exchange_set_header(call, s->exchange, "cache-control", cache_control);
	if (r == 0 && plan->vary)
		r = exchange_set_header(call, s->exchange, "vary", plan->vary);
	return r < 0 ? -EPROTO : 0;
}

void serving_choose_coding(struct serving *s, const struct reply_head *head, size_t len)
{
	if (len < GZIP_MIN_BYTES || s->plan->has_secrets || !reply_may_compress(head) ||
	    !gzip_suits(head->type))
		return;
	exchange_add_header(s->exchange, "vary", "accept-encoding");
	/*
	 * Another site's page can send guesses in a user's name. The compressed size would
	 * show which of them the reply contains (BREACH).
	 */
	if (s->plan->is_personal && exchange_page(s->exchange) != PAGE_TRUSTED)
		return;
	s->is_compressed =
		answer_accepts(exchange_header(s->exchange, "accept-encoding") ?: "", "gzip");
}

int serving_compress(struct serving *s, struct cell_bytes *piece, bool is_last,
		     struct cell_arena *arena)
{
	struct strbuf out = { .arena = arena };
	int r = gzip_add(&s->gzip, s->call, &out, *piece, is_last);

	if (r == 0)
		*piece = (struct cell_bytes){ .at = (const uint8_t *)out.text,
					      .len = out.len };
	return r;
}

int serving_tag(struct serving *s, struct reply_head *head)
{
	const char *known = exchange_header(s->exchange, "if-none-match");
	const char *tag = text_after(head->etag, "W/") ?: head->etag;

	if (known && head->status == 200 && strcmp(s->exchange->method, "GET") == 0 &&
	    (strcmp(known, "*") == 0 ||
	     (*tag == '"' ? !!strstr(known, tag) : !strcmp(known, tag))))
		head->status = 304;
	return exchange_set_header(s->call, s->exchange, "etag", head->etag);
}

static int reply_send(struct serving *s, struct cell_bytes message)
{
	struct cell_call *call = s->call;
	struct reply_head head;
	struct cell_bytes body;
	char etag[48];
	int r = serving_head(s, message, &head);

	if (r < 0 || reply_body_make(&body, s->plan, message, cell_arena(call),
				     cell_error_slot(call)) < 0)
		return -EPROTO;
	serving_choose_coding(s, &head, body.len);
	if (!head.etag && s->plan->cache_control && head.status == 200) {
		(void)snprintf(etag, sizeof etag, "%s\"%zx-%016" PRIx64 "\"",
			       s->is_compressed ? "W/" : "", body.len,
			       fnv64(FNV64_BASIS, body.at, body.len));
		head.etag = etag;
	}
	r = head.etag ? serving_tag(s, &head) : 0;
	if (head.status == 204 || head.status == 205 || head.status == 304)
		head.type = NULL;
	if (r == 0 && head.type && s->is_compressed) {
		exchange_add_header(s->exchange, "content-encoding", "gzip");
		r = serving_compress(s, &body, true, cell_arena(call));
	}
	return r
		       ?: exchange_reply(call, s->exchange, head.status, head.type, body.at,
					 head.type ? body.len : 0);
}

/* ---- requests ---- */

int serving_complete(struct serving *s)
{
	int r = s->has_path ? 0 : request_add_path(&s->e, s->plan, s->match->values);

	s->has_path = true;
	return r == 0 && s->e.n_faults ? CELL_INVALID_ARGUMENT : r;
}

/* A browser that submits a form asks for a page. Programs do not, and get stricter checks. */
static bool wants_page(const struct exchange *exchange)
{
	return starts_with(exchange_header(exchange, "accept") ?: "", "text/html");
}

/* Prepare S's plan for the query or form of this request. */
static int forms_choose(struct serving *s)
{
	struct rest_plan *plan = s->match->route->plan;

	if (plan->forms == REST_FORMS_STRICT && !wants_page(s->exchange))
		return 0;
	if (*plan->zone && !plan->zone_offset) {
		if (zone_check(plan->zone, s->e.err) < 0)
			return CELL_INTERNAL;
		plan->zone_offset = zone_offset;
	}
	if (plan->forms != REST_FORMS_STRICT)
		return 0;
	plan = arena_copy(cell_arena(s->call), plan, sizeof *plan);
	if (!plan)
		return no_memory(s->e.err, "a form");
	plan->forms = REST_FORMS_BROWSER;
	s->plan = plan;
	return 0;
}

static int serve(struct serving *s)
{
	const struct rest_plan *plan = s->plan;
	struct cell_bytes reply;
	int r;

	/* Without one, the admission answers with the subprotocol of a token. */
	if (plan->n_protocols)
		s->visitor->protocol = request_protocol(plan, s->exchange);
	s->has_credential = plan->has_cdn && has_credential(s->exchange);
	r = visitor_admit(s->visitor, s->call);
	if (r == 0 && (*s->exchange->query || s->exchange->body_len))
		r = forms_choose(s);
	if (r == 0)
		r = request_add_head(&s->e, s->plan, s->exchange);
	if (r == 0 && plan->kind != REST_SOCKET)
		r = body_read(s);
	if (r == 0 && plan->in.event_id)
		r = request_add_event_id(&s->e, plan, s->exchange);
	r = r ? r : serving_complete(s);
	if (r < 0)
		return r;
	if (plan->kind == REST_EVENTS || plan->kind == REST_SOCKET) {
		r = exchange_admit_stream(s->call, s->exchange);
		if (r < 0)
			return serving_refuse(s, r, 503, cell_error_text(s->call));
	}
	switch (plan->kind) {
	case REST_UNARY:
		r = visitor_invoke(s->visitor, s->call,
				   (struct cell_bytes){ s->e.len, s->e.bytes }, &reply);
		break;
	case REST_UPLOAD: r = stream_upload_end(s, &reply); break;
	case REST_SOCKET: return stream_socket(s);
	default: return stream_replies(s);
	}
	return r ?: reply_send(s, reply);
}

void rest_serve(struct cell_call *call, struct visitor *visitor, const struct match *match)
{
	const struct rest_plan *plan = match->route->plan;
	struct serving s = {
		.call = call,
		.exchange = visitor->exchange,
		.visitor = visitor,
		.match = match,
		.plan = plan,
		.e = { .err = cell_error_slot(call),
		       .style = plan->style,
		       .arena = cell_arena(call) },
	};
	int r;

	visitor->metadata = &s.metadata;
	r = serve(&s);
	if (r < 0 && !exchange_has_begun(s.exchange))
		fail(&s, r);
	free(s.e.bytes);
}
