/* The pure parts of gRPC, gRPC-Web and Connect. */
#include "test.h"

#include "greeter.cell.h"
#include "http/grpc/dialect.h"
#include "http/grpc/envelope.h"
#include "http/grpc/metadata.h"
#include "http/grpc/reflection.h"
#include <cell/internal/http/exchange.h>
#include <cell/internal/json/schema.h>
#include "ops.cell.h"

#include <cell/internal/encode.h>

#define BYTES(text) ((struct cell_bytes){ sizeof text - 1, (const uint8_t *)text })

static struct cell_arena arena;

static void arena_free(void)
{
	cell_arena_deinit(&arena);
}

TEST_DEFAULTS(.after = arena_free);

/* Feed BODY byte by byte. Gives "first,second,STATUS". */
static const char *taken(struct inbox inbox, struct cell_bytes body)
{
	struct strbuf out = strbuf_new(&arena);
	struct cell_bytes message;
	int r;

	inbox.message_max = inbox.message_max ? inbox.message_max : 100;
	for (size_t at = 0;
	     (r = inbox_take(&inbox, &message, NULL)) >= 0 && r != INBOX_END;) {
		if (r == 0)
			strbuf_put(&out, "%.*s,", (int)message.len, message.at);
		if (r == 0 && inbox.is_single)
			break;
		if (r == INBOX_WAIT && at == body.len)
			inbox.has_ended = true;
		else if (r == INBOX_WAIT &&
			 (r = inbox_add(&inbox, &body.at[at++], 1, NULL)) < 0)
			break;
	}
	inbox_deinit(&inbox);
	strbuf_put(&out, "%s", cell_status_name(r < 0 ? r : 0));
	return out.text;
}

TEST(finds_messages_wherever_the_body_is_cut)
{
	const struct inbox text = { .is_base64 = true };

	ck_assert_str_eq(taken((struct inbox){ 0 },
			       BYTES("\0\0\0\0\2hi\0\0\0\0\0\0\0\0\0\1x")),
			 "hi,,x,OK");
	ck_assert_str_eq(taken(text, BYTES("AAAAAAI=aA==aQ==")), "hi,OK");
	ck_assert_str_eq(taken(text, BYTES("AAAAAAI=aGk=A")), "hi,INTERNAL");
	ck_assert_str_eq(taken(text, BYTES("AA*A")), "INVALID_ARGUMENT");
}

TEST(refuses_broken_envelopes)
{
	const struct inbox stream = { 0 }, single = { .is_single = true };

	ck_assert_str_eq(taken(stream, BYTES("\0\0\0")), "INTERNAL");
	ck_assert_str_eq(taken(stream, BYTES("\0\0\0\0\2h")), "INTERNAL");
	ck_assert_str_eq(taken(stream, BYTES("\1\0\0\0\0")), "INTERNAL");
	ck_assert_str_eq(taken(stream, BYTES("\2\0\0\0\0")), "INTERNAL");
	ck_assert_str_eq(taken(stream, BYTES("\0\0\0\0\145")), "RESOURCE_EXHAUSTED");
	ck_assert_str_eq(taken(single, BYTES("")), "UNIMPLEMENTED");
	ck_assert_str_eq(taken(single, BYTES("\0\0\0\0\0\0")), "UNIMPLEMENTED");
}

TEST(unpacks_no_more_than_the_limit)
{
	struct inbox bare = { .is_single = true, .is_bare = true, .has_gzip = true };
	char plain[5001] = { 0 };
	struct cell_bytes packed;

	memset(plain, 'a', 5000);
	packed = envelope_gzip((struct cell_bytes){ 5000, (const uint8_t *)plain }, &arena);
	bare.message_max = 5000;
	ck_assert(strcmp(taken(bare, packed), cell_arena_printf(&arena, "%s,OK", plain)) ==
		  0);
	bare.message_max = 4999;
	ck_assert_str_eq(taken(bare, packed), "RESOURCE_EXHAUSTED");
	bare.message_max = 5000;
	packed.len--;
	ck_assert_str_eq(taken(bare, packed), "INVALID_ARGUMENT");
	ck_assert_str_eq(taken(bare, BYTES("")), ",OK");
}

TEST(counts_its_bytes_against_the_memory_of_the_server)
{
	ck_assert_str_eq(taken((struct inbox){ 0 }, BYTES("\0\0\0\0\1x")), "x,OK");
	ck_assert_uint_eq(buffers_bytes, 0);
	buffers_bytes = BUFFERS_MAX;
	ck_assert_str_eq(taken((struct inbox){ 0 }, BYTES("\0\0\0\0\1x")), "UNAVAILABLE");
	buffers_bytes = 0;
}

static int64_t timeout(enum protocol protocol, const char *text)
{
	uint64_t ms;

	return dialect_timeout(protocol, text, &ms) ? (int64_t)ms : -1;
}

TEST(reads_timeouts)
{
	ck_assert_int_eq(timeout(PROTOCOL_GRPC, "2M"), 120000);
	ck_assert_int_eq(timeout(PROTOCOL_GRPC, "2000u"), 2);
	ck_assert_int_eq(timeout(PROTOCOL_GRPC, "1n"), 1);
	ck_assert_int_eq(timeout(PROTOCOL_WEB, "99999999H"), 9999999999);
	ck_assert_int_eq(timeout(PROTOCOL_GRPC, "100000000m"), -1);
	ck_assert_int_eq(timeout(PROTOCOL_GRPC, "5"), -1);
	ck_assert_int_eq(timeout(PROTOCOL_GRPC, "5s"), -1);
	ck_assert_int_eq(timeout(PROTOCOL_CONNECT_UNARY, "1500"), 1500);
	ck_assert_int_eq(timeout(PROTOCOL_CONNECT_STREAM, "15m"), -1);
}

TEST(takes_only_custom_headers_as_values)
{
	const struct exchange_header headers[] = {
		{ "grpc-timeout", "1S" }, { "te", "trailers" }, { "team", "red" },
		{ "connect-x", "1" },     { "a!", "b" },        { "k-bin", "AAE=, Ag" },
		{ "bad-bin", "*" },
	};
	struct cell_entries values;

	ck_assert_int_eq(metadata_read(headers, 6, &arena, &values, NULL), 0);
	ck_assert_uint_eq(values.n, 3);
	ck_assert_str_eq(values.items[0].name, "team");
	ck_assert_mem_eq(values.items[1].value, "\0\1", 2);
	ck_assert_mem_eq(values.items[2].value, "\2", 1);
	ck_assert_int_eq(metadata_read(headers, 7, &arena, &values, NULL),
			 CELL_INVALID_ARGUMENT);
}

TEST(lets_no_text_split_or_forge_a_trailer)
{
	const struct cell_entry trailers[] = { { "a", "1\r\nb: 2", 7 },
					       { "grpc-status", "0", 1 },
					       { "c-bin", "\0", 1 },
					       { "a", "3", 1 } };
	const struct ending ending = { CELL_ABORTED, "é\n\xff%", { 0 }, { trailers, 4 } };
	struct strbuf web = strbuf_new(&arena), connect = strbuf_new(&arena);

	ending_put_web(&web, &ending);
	ck_assert_str_eq(web.text, "grpc-status: 10\r\ngrpc-message: %C3%A9%0A?%25\r\n"
				   "a: 1%0D%0Ab: 2\r\nc-bin: AA\r\na: 3\r\n");
	ending_put_connect(&connect, &ending);
	ck_assert_str_eq(connect.text,
			 "{\"error\":{\"code\":\"aborted\",\"message\":\"é\\n?%\"},"
			 "\"metadata\":{\"a\":[\"1%0D%0Ab: 2\",\"3\"],\"c-bin\":[\"AA\"]}}");
}

/* The files that reflection gives for SYMBOL, parsed as one set. NULL if it has none. */
static struct schema *reflected(const struct reflection *shown, const char *symbol)
{
	const struct reflection_request request = { .has_file_containing_symbol = true,
						    .file_containing_symbol = symbol };
	struct reflection_response response;
	struct cell_bytes set;
	struct schema *schema;

	ck_assert_int_eq(message_decode(&arena, &reflection_response_type,
					reflection_answer(shown, &request, &arena), &response,
					NULL),
			 0);
	if (response.error_response)
		return NULL;
	/* It has the one field of a FileDescriptorSet. */
	set = message_encode(&arena, &reflection_response_files_type,
			     response.file_descriptor_response);
	ck_assert_int_eq(schema_parse(&schema, set.at, set.len, NULL, 0, NULL), 0);
	return schema;
}

TEST(reflects_only_the_added_methods_and_their_types, .times = 2)
{
	const struct cell_service *service = _i ? &ops_service : &greeter_service;
	struct schema *all;

	ck_assert_int_eq(schema_parse(&all, service->schema, service->schema_len, NULL, 0,
				      NULL),
			 0);
	for (size_t i = 0; i < service->n_methods; i++) {
		const struct schema_method *method =
			schema_method(all, service->methods[i].full_name);
		struct reflection shown = { .arena = &arena };
		struct schema *part;

		reflection_add(&shown, method);
		part = reflected(&shown, service->name);
		for (size_t k = 0; k < service->n_methods; k++)
			ck_assert(!schema_method(part, service->methods[k].full_name) ==
				  (k != i));
		/* No other method of ops has this type. */
		if (_i && strcmp(method->name, "Schema") != 0) {
			ck_assert_ptr_null(schema_message(part, ops_schema_report_type.name));
			ck_assert_ptr_null(reflected(&shown, ops_schema_report_type.name));
		}
		schema_release(part);
	}
	schema_release(all);
}
