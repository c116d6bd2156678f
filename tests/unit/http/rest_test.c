#include "http/rest/fields.h"
#include "http/rest/problem.h"
#include "http/rest/reply.h"
#include "http/rest/request.h"

#include "routed_plan.h"
#include "test.h"

static struct cell_arena arena;
static struct cell_error err;
static struct rest_plan *plan;
static struct json_encoder e;

#define BYTES(text) ((struct cell_bytes){ sizeof text - 1, (const uint8_t *)(text) })

static void teardown(void)
{
	free(e.bytes);
	cell_arena_deinit(&arena);
}

TEST_DEFAULTS(.after = teardown);

static void plans(const char *method, struct http_route mark, const char *placeholder)
{
	ck_assert_msg(routed_plan(&plan, method, mark, placeholder, &arena, &err) == 0, "%s",
		      err.text);
	e = (struct json_encoder){ .err = &err, .style = plan->style, .arena = &arena };
}

static void refuses(const char *method, struct http_route mark, const char *placeholder,
		    const char *why)
{
	ck_assert_int_eq(routed_plan(&plan, method, mark, placeholder, &arena, &err),
			 CELL_INVALID_ARGUMENT);
	ck_assert_msg(strstr(err.text, why), "%s", err.text);
}

/* All of the request so far, as the handler will see it. */
static const char *request(void)
{
	struct strbuf text = strbuf_new(&arena);

	ck_assert_msg(e.n_faults == 0, "%s", err.text);
	ck_assert_int_eq(json_text_from_bytes(&text, plan->method->in, false, e.bytes, e.len,
					      &plan->style, &err),
			 0);
	return text.text;
}

TEST(refuses_marks_that_it_cannot_follow)
{
	const struct http_route post = { 0 }, get = { .get = "/" };

	refuses("Put", post, "top_book.nope", "{top_book.nope} names no member of Shelf");
	refuses("Put", post, "books.id", "names no member");
	refuses("Put", post, "top_book", "'top_book' must be one number or text");
	refuses("Put", post, "session", "'session' is marked for two places");
	refuses("Put", (struct http_route){ .body = "nope" }, NULL, "no such member");
	refuses("Put", (struct http_route){ .response_body = "sizes" }, NULL,
		"a mark says otherwise");
	refuses("Put", (struct http_route){ .envelope = "a\"" }, NULL, "envelope");
	refuses("Twice", post, NULL, "'token' is marked for two places");
	refuses("Typed", post, NULL, "'n' must be a string");
	refuses("Timed", post, NULL, "the time 'at' must be an integer");
	refuses("Asks", post, NULL, "'sent' asks about 'nope'");
	refuses("Put", (struct http_route){ .protocols = "chat" }, NULL, "streams both ways");
	refuses("Upload", get, NULL, "needs a body");
	refuses("Talk", post, NULL, "needs GET");
	refuses("Talk", get, NULL, "no place for the reply's member 'sizes'");
}

TEST(an_inner_message_has_no_member_that_the_door_fills)
{
	const struct schema_field *field;

	plans("Inner", (struct http_route){ 0 }, NULL);
	ck_assert_int_eq(fields_find_address(&field, plan->method->in, &arena, &err),
			 CELL_INVALID_ARGUMENT);
	ck_assert_ptr_nonnull(strstr(err.text, "from Change to Changes"));
}

/* The request for QUERY and a BODY of JSON or a form ends in WANTED. */
static void patches(const char *query, const char *body, const char *wanted)
{
	const struct cell_bytes bytes = { strlen(body), (const uint8_t *)body };

	e.len = 0;
	ck_assert_int_eq(request_add_head(&e, plan, &(struct exchange){ .query = query }), 0);
	if (*body == '{')
		ck_assert_int_eq(request_add_json(&e, plan, bytes), 0);
	else
		ck_assert_int_eq(request_add_form(&e, plan, bytes), 0);
	ck_assert_msg(strstr(request(), wanted), "%s", request());
}

TEST(a_patch_says_which_members_it_has)
{
	plans("Edit", (struct http_route){ .patch = "/", .body = "book" }, NULL);
	patches("", "{}", "{\"book\":{}}");
	patches("", "{\"id\":0,\"sequel\":{}}", "\"update_mask\":\"id\"}");
	patches("", "{\"sequel\":{\"fullTitle\":\"\",\"id\":null}}",
		":\"sequel.id,sequel.fullTitle\",\"sent\":true}");
	patches("", "{\"sequel\":null}", ":\"sequel\",\"sent\":true,\"cleared\":true}");
	patches("update_mask=madeAt", "{\"id\":1}", "\"update_mask\":\"madeAt\"}");
	patches("", "book.id=1&book.id=2&book[sequel][full_title]=",
		":\"id,sequel.fullTitle\",\"sent\":true,\"cleared\":true}");
}

TEST(one_member_may_be_the_body_and_the_path_wins)
{
	struct cell_bytes body;

	plans("Put", (struct http_route){ .body = "top_book", .response_body = "books" },
	      "top_book.id");
	ck_assert_int_eq(request_add_form(&e, plan, BYTES("scan=AQ")), 0);
	ck_assert_int_eq(
		request_add_json(
			&e, plan,
			BYTES("{\"id\":1,\"sequel\":{\"madeAt\":\"1970-01-01T00:01:00Z\"}}")),
		0);
	ck_assert_int_eq(request_add_path(&e, plan, (const char *[]){ "2" }), 0);
	ck_assert_str_eq(
		request(),
		"{\"top_book\":{\"id\":2,\"sequel\":{\"made_at\":\"1970-01-01T00:01:00Z\"}},\"scan\":\"AQ==\"}");
	ck_assert_str_eq(problem_field_name(plan, "top_book.sequel.id", &arena), "sequel.id");
	ck_assert_str_eq(problem_field_name(plan, "sizes", &arena), "x-size");

	ck_assert_int_eq(reply_body_make(&body, plan,
					 BYTES("\x12\x02\x08\x01\x32\x01x\x12\0"), &arena,
					 &err),
			 0);
	ck_assert_str_eq((const char *)body.at, "[{\"id\":1},{}]");
	ck_assert_int_eq(reply_body_make(&body, plan, BYTES(""), &arena, &err), 0);
	ck_assert_str_eq((const char *)body.at, "[]");
}

TEST(a_list_has_a_header_for_each_item)
{
	const struct exchange_header headers[] = { { "x-size", "-1" },
						   { "cookie", "a;sid=\"%\"" },
						   { "x-size", "2" } };
	struct reply_head head;

	plans("Put", (struct http_route){ .get = "/" }, NULL);
	ck_assert_int_eq(request_add_head(&e, plan,
					  &(struct exchange){ .query = "session=x",
							      .headers = headers,
							      .n_headers = 3 }),
			 0);
	ck_assert_str_eq(request(), "{\"sizes\":[-1,2],\"session\":\"%\"}");
	ck_assert_int_eq(reply_head_make(&head, plan, true,
					 (struct cell_bytes){ e.len, e.bytes }, &arena, &err),
			 0);
	ck_assert_uint_eq(head.n_headers, 3);
	ck_assert_str_eq(head.headers[0].value, "-1");
	ck_assert_str_eq(head.headers[2].value, "sid=%25; Path=/a");
}

TEST(a_reply_that_depends_on_a_cookie_is_private)
{
	plans("Put", (struct http_route){ .get = "/" }, NULL);
	ck_assert_str_eq(plan->cache_control, "private, max-age=9");
	ck_assert_str_eq(plan->vary, "x-size, cookie");
}

TEST(a_reply_with_a_secret_is_private)
{
	plans("Open", (struct http_route){ .get = "/" }, NULL);
	ck_assert_str_eq(plan->cache_control, "private, max-age=9");
}

TEST(a_location_is_ascii)
{
	struct reply_head head;

	plans("Open", (struct http_route){ .get = "/" }, NULL);
	ck_assert_int_eq(reply_head_make(&head, plan, true, BYTES("\x12\x07/é %20"), &arena,
					 &err),
			 0);
	ck_assert_str_eq(head.headers[0].value, "/%C3%A9%20%20");
}

TEST(fills_the_template_of_errors)
{
	struct json_fault faults[] = { { "a\xff", "is bad" }, { "", "so is all" } };
	const struct problem problem = { 422, CELL_INVALID_ARGUMENT, NULL, faults, 2, "" };

	plans("Put", (struct http_route){ 0 }, NULL);
	ck_assert_str_eq(problem_text(&problem, plan, &arena),
			 "{\"error\":[422,\"INVALID_ARGUMENT\",\"a?: is bad (and 1 more)\"],"
			 "\"all\":[\"a?: is bad\",\"so is all\"],\"v\":1}");
}

TEST(broken_json_is_not_quoted)
{
	plans("Put", (struct http_route){ 0 }, NULL);
	ck_assert_int_eq(request_add_json(&e, plan, BYTES("{\n\"a\":hunter}")), 0);
	ck_assert_str_eq(e.faults[0].why, "not valid JSON in UTF-8, at line 2, column 10");
}

TEST(reads_parts_as_browsers_and_curl_write_them)
{
	struct cell_bytes body = BYTES(
		"preamble\r\n--a b \r\ncontent-disposition: form-data; filename=\"C:\\x\\q\\\".txt\"; NAME=scan\r\n\r\n"
		"\r\n--a\r\n--a b\r\nContent-Disposition: form-data; name=\"top_book.id\"\r\n\r\n7"
		"\r\n--a b\r\nContent-Disposition: form-data; name=\"scan\"; filename=\"\"\r\n\r\n"
		"\r\n--a b--");
	struct multipart m;

	plans("Put", (struct http_route){ 0 }, NULL);
	ck_assert(!multipart_init(&m, "multipart/form-data; xboundary=a"));
	ck_assert(multipart_init(&m, "multipart/form-data; charset=x; boundary=\"a b\""));
	ck_assert_int_eq(request_add_parts(&e, plan, &m, &body), MULTIPART_END);
	ck_assert_str_eq(
		request(),
		"{\"top_book\":{\"id\":7},\"name\":\"q\\\".txt\",\"scan\":\"DQotLWE=\"}");
}
