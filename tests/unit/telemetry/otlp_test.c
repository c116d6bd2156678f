#include "telemetry/otlp/exchange.h"
#include "telemetry/otlp/items.h"
#include "telemetry/traces.h"

#include "log.cell.h"

#include <cell/internal/encode.h>

#include "test.h"

static struct cell_arena arena;
static struct queue queue;

static void setup(void)
{
	cell_arena_init(&arena, 64 << 20);
	queue = (struct queue){ 0 };
	queue_init(&queue);
}

static void teardown(void)
{
	queue_deinit(&queue);
	cell_arena_deinit(&arena);
}

TEST_DEFAULTS(.before = setup, .after = teardown);

static struct otlp_request take(uint64_t *ret_count)
{
	struct cell_bytes body = queue_take(&queue, "node1", &arena, ret_count);
	struct otlp_request request;

	ck_assert_uint_lt(body.len, 4 << 20);
	ck_assert_int_eq(message_decode(&arena, &otlp_request_type, body, &request, NULL), 0);
	return request;
}

static void item_read(const struct otlp_origin *origin, size_t i,
		      const struct cell_message_type *type, void *ret)
{
	ck_assert_uint_lt(i, origin->scoped->n_items);
	ck_assert_int_eq(message_decode(&arena, type, origin->scoped->items[i], ret, NULL),
			 0);
}

TEST(a_request_names_each_instance_once_and_keeps_its_order)
{
	struct otlp_request request;
	struct otlp_span span;
	uint64_t count;

	for (uint32_t i = 0; i < 6; i++)
		items_add_span(&queue, &(struct span){ .cell = "bank",
						       .instance = 7 + i % 2,
						       .start_ns = i,
						       .duration_ns = 10,
						       .status = i });
	request = take(&count);
	ck_assert_uint_eq(count, 6);
	ck_assert_uint_eq(request.n_origins, 2);
	ck_assert_str_eq(request.origins[1].resource->attributes[0].value->text, "bank");
	ck_assert_str_eq(request.origins[1].resource->attributes[1].value->text, "node1/8");
	item_read(&request.origins[1], 2, &otlp_span_type, &span);
	ck_assert_uint_eq(span.end_ns, 15);
	ck_assert_str_eq(span.status->message, "NOT_FOUND");
	item_read(&request.origins[0], 0, &otlp_span_type, &span);
	ck_assert_ptr_null(span.status);
	ck_assert_uint_eq(span.n_parent_id, 0);
}

TEST(a_full_queue_drops_the_oldest_and_counts_them)
{
	enum { N = 100000 };
	uint64_t next, count;

	for (uint64_t i = 0; i < N; i++)
		items_add_span(&queue, &(struct span){ .instance = i, .start_ns = i });
	ck_assert_uint_le(queue.bytes, QUEUE_BYTES);
	ck_assert_uint_gt(queue.dropped, 0);
	for (next = queue.dropped; queue.bytes; next += count) {
		struct otlp_request request = take(&count);
		struct otlp_span span;

		item_read(&request.origins[0], 0, &otlp_span_type, &span);
		ck_assert_uint_eq(span.start_ns, next);
		cell_arena_reset(&arena);
	}
	ck_assert_uint_eq(next, N);
	ck_assert_uint_eq(queue.count, 0);
}

TEST(a_line_gets_its_severity_and_the_last_trace_id)
{
	struct otlp_request request;
	struct otlp_line line;

	items_add_line(&queue, &(struct log_line){
				       .cell = "bank",
				       .level = LOG_LEVEL_WARN,
				       .text = "trace=ffffffffffffffffffffffffffffffff "
					       "trace=30313233343536373839616263646566",
			       });
	items_add_line(&queue,
		       &(struct log_line){
			       .cell = "bank",
			       .level = 99,
			       .text = "backtrace=ffffffffffffffffffffffffffffffff trace=12",
		       });
	request = take(&(uint64_t){ 0 });
	item_read(&request.origins[0], 0, &otlp_line_type, &line);
	ck_assert_uint_eq(line.severity, 13);
	ck_assert_mem_eq(line.trace_id, "0123456789abcdef", 16);
	item_read(&request.origins[0], 1, &otlp_line_type, &line);
	ck_assert_uint_eq(line.severity, 0);
	ck_assert_uint_eq(line.n_trace_id, 0);
}

TEST(headers_are_read_as_vendors_print_them)
{
	static const char *const wrong[] = { "",          "token", "a: b", "=b",
					     "a=%0d%0ab", "a=%4",  "a=%00" };
	struct egress_header headers[HEADERS_MAX];
	char text[] = "Authorization=Basic%20YQ==, x-team =a b\r\n";

	ck_assert_int_eq(headers_parse(text, headers), 2);
	ck_assert_str_eq(headers[0].value, "Basic YQ==");
	ck_assert_str_eq(headers[1].name, "x-team");
	ck_assert_str_eq(headers[1].value, "a b");
	for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++)
		ck_assert_int_eq(headers_parse(cell_arena_strdup(&arena, wrong[i]), headers),
				 -1);
}

/* Of ten lines, on 2001-09-09 at 01:46:40. */
static struct verdict judge(uint32_t status, const char *header, const char *value,
			    const char *body)
{
	struct egress_reply reply = { .status = status,
				      .url = "https://host/v1/logs",
				      .n_headers = 1,
				      .headers = &(struct egress_header){ header, value },
				      .n_body = strlen(body),
				      .body = (const uint8_t *)body };

	return reply_judge(&reply, "/v1/logs", 10, 1000000000, &arena);
}

TEST(only_four_statuses_are_retried)
{
	for (uint32_t status = 200; status < 600; status++) {
		struct verdict verdict = judge(status, "", "", "");

		ck_assert(verdict.may_retry ==
			  (status == 429 || status == 502 || status == 503 || status == 504));
		ck_assert_uint_eq(verdict.rejected,
				  status < 300 || verdict.may_retry ? 0 : 10);
		ck_assert(!*verdict.trouble == (status < 300));
	}
}

TEST(retry_after_has_seconds_or_a_date)
{
	ck_assert_uint_eq(judge(429, "retry-after", "7", "").after_ms, 7000);
	ck_assert_uint_eq(judge(429, "retry-after", "-7", "").after_ms, 0);
	ck_assert_uint_eq(judge(429, "retry-after", "99999999999999999999", "").after_ms,
			  RETRY_FOR_MS);
	ck_assert_uint_eq(
		judge(503, "retry-after", "Sun, 09 Sep 2001 01:47:00 GMT", "").after_ms,
		20000);
}

TEST(a_partial_success_is_counted_and_not_retried)
{
	struct verdict verdict = judge(200, "", "", "\n\7\10\3\22\3ol\33");

	ck_assert(!verdict.may_retry);
	ck_assert_uint_eq(verdict.rejected, 3);
	ck_assert_str_eq(verdict.trouble,
			 "the receiver rejects a part (HTTP status 200): ol?");
	ck_assert_uint_eq(judge(200, "", "", "\n\2\10\77").rejected, 10);
}

TEST(a_web_page_is_no_success)
{
	ck_assert_uint_eq(judge(200, "content-type", "text/html", "<html>").rejected, 10);
}

TEST(a_refusal_of_credentials_is_not_quoted)
{
	ck_assert_ptr_nonnull(strstr(judge(400, "", "", "\22\4word").trouble, "word"));
	ck_assert_ptr_null(strstr(judge(401, "", "", "\22\4word").trouble, "word"));
}
