/*
 * A query, a cookie, JSON or parts from the web, by the first byte: they have faults, or they
 * make a sound message. As a reply, that message puts no control character into a header.
 */
#include "http/rest/problem.h"
#include "http/rest/reply.h"
#include "http/rest/request.h"

#include "routed_plan.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static int request_add(struct json_encoder *e, const struct rest_plan *plan, uint8_t kind,
		       struct cell_bytes input)
{
	const char *text = cell_arena_strndup(e->arena, (const char *)input.at, input.len);
	const struct exchange_header headers[] = { { "cookie", text }, { "x-size", "1" } };
	struct multipart m;

	switch (kind % 4) {
	case 0: return request_add_form(e, plan, input);
	case 1: return request_add_json(e, plan, input);
	case 2:
		return request_add_head(e, plan,
					&(struct exchange){ .query = text,
							    .headers = headers,
							    .n_headers = 2 });
	default:
		return multipart_init(&m, ";boundary=b")
			       ? request_add_parts(e, plan, &m, &input)
			       : 0;
	}
}

static void route_try(const char *method, struct http_route mark, const uint8_t *data,
		      size_t size)
{
	struct cell_arena arena = { 0 };
	struct cell_error err;
	struct json_encoder e = { .err = &err, .arena = &arena };
	struct rest_plan *plan;
	struct reply_head head;
	struct cell_bytes body;

	cell_assert(routed_plan(&plan, method, mark, NULL, &arena, &err) == 0);
	e.style = plan->style;
	if (request_add(&e, plan, data[0], (struct cell_bytes){ size - 1, data + 1 }) < 0 ||
	    e.n_faults) {
		const struct problem problem = { 400,        CELL_INVALID_ARGUMENT,
						 NULL,       e.faults,
						 e.n_faults, "" };

		cell_assert(e.n_faults && problem_text(&problem, plan, &arena));
	} else {
		const struct cell_bytes message = { e.len, e.bytes };

		cell_assert(reply_body_make(&body, plan, message, &arena, &err) == 0);
		cell_assert(reply_head_make(&head, plan, false, message, &arena, &err) == 0);
		for (size_t i = 0; i < head.n_headers; i++)
			cell_assert(!strpbrk(head.headers[i].value, "\r\n"));
	}
	free(e.bytes);
	cell_arena_deinit(&arena);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	if (size == 0)
		return 0;
	route_try("Put", (struct http_route){ 0 }, data, size);
	route_try("Edit", (struct http_route){ .patch = "/", .body = "book", .form = true },
		  data, size);
	return 0;
}
