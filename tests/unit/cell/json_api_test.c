/* cell/json.h, with messages of .proto files. json_test.c has the mapping itself. */
#include <cell/json.h>

#include "google/protobuf/timestamp.cell.h"
#include "test.h"
#include "txn.cell.h"

#include <string.h>

static struct cell_arena arena;
static struct cell_error err;
static struct txn_listed listed;

static int read_listed(const char *text, unsigned flags)
{
	return cell_json_read(&txn_listed_type, text, strlen(text), flags, &arena, &listed,
			      &err);
}

static const char *written(const struct cell_message_type *type, const void *message,
			   unsigned flags)
{
	const char *text = NULL;

	ck_assert_int_eq(cell_json_write(type, message, flags, &arena, &text, &err), 0);
	return text;
}

TEST(a_struct_goes_there_and_back)
{
	const char *text =
		"{\"transactions\":[{\"txn\":\"XwI=\",\"state\":\"STATE_COMMITTED\","
		"\"ageMs\":\"5\"}],\"aborted\":\"18446744073709551615\"}";

	ck_assert_int_eq(read_listed(text, 0), 0);
	ck_assert_uint_eq(listed.aborted, UINT64_MAX);
	ck_assert_mem_eq(listed.transactions[0].txn, "\x5f\x02", 2);
	ck_assert_str_eq(written(&txn_listed_type, &listed, 0), text);
}

TEST(flags_change_the_text)
{
	const struct txn_transaction one = { .age_ms = 5 };

	ck_assert_str_eq(written(&txn_transaction_type, &one,
				 CELL_JSON_PROTO_NAMES | CELL_JSON_PRETTY),
			 "{\n  \"age_ms\": \"5\"\n}");
	ck_assert_str_eq(written(&txn_listed_type, &(struct txn_listed){ 0 },
				 CELL_JSON_DEFAULTS),
			 "{\"transactions\":[],\"committed\":\"0\",\"aborted\":\"0\"}");
	ck_assert_int_eq(read_listed("{\"later\": 1, \"aborted\": 2}",
				     CELL_JSON_SKIP_UNKNOWN),
			 0);
	ck_assert_uint_eq(listed.aborted, 2);
}

TEST(unknown_enum_names_are_skipped_on_request)
{
	const char *text = "{\"transactions\": [{\"state\": \"STATE_LATER\", \"ageMs\": 5}]}";

	ck_assert_int_eq(read_listed(text, 0), CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(read_listed(text, CELL_JSON_SKIP_UNKNOWN), 0);
	ck_assert_str_eq(written(&txn_listed_type, &listed, 0),
			 "{\"transactions\":[{\"ageMs\":\"5\"}]}");
}

TEST(reads_a_time_only_as_protobuf_spells_it)
{
	const char *text = "\"2026-03-04 10:30:00Z\"";
	struct protobuf_timestamp time;

	ck_assert_int_eq(cell_json_read(&protobuf_timestamp_type, text, strlen(text), 0,
					&arena, &time, &err),
			 CELL_INVALID_ARGUMENT);
	ck_assert_ptr_nonnull(strstr(err.text, "not a valid time"));
}

TEST(a_file_without_a_service_has_a_description)
{
	const struct protobuf_timestamp time = { .seconds = 86400 };

	ck_assert_str_eq(written(&protobuf_timestamp_type, &time, CELL_JSON_PROTO_NAMES),
			 "\"1970-01-02T00:00:00Z\"");
}

TEST(an_error_names_the_field_and_leaves_the_struct_alone)
{
	const char *text;

	listed.committed = 9;
	ck_assert_int_eq(read_listed("{\"transactions\": [{\"ageMs\": -1}]}", 0),
			 CELL_OUT_OF_RANGE);
	ck_assert_ptr_nonnull(strstr(err.text, "Listed.transactions[0].ageMs: "));
	ck_assert_int_eq(read_listed("{\"later\": 1}", 0), CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(read_listed("", 0), CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(read_listed("{\"transactions\": [{\"owner\": \"\\u0000\"}]}", 0),
			 CELL_INVALID_ARGUMENT);
	ck_assert_ptr_nonnull(strstr(err.text, "owner"));
	ck_assert_uint_eq(listed.committed, 9);
	ck_assert_int_eq(cell_json_write(&txn_transaction_type,
					 &(struct txn_transaction){ .owner = "\xff" }, 0,
					 &arena, &text, &err),
			 CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(err.code, CELL_INVALID_ARGUMENT);
	ck_assert_ptr_nonnull(strstr(err.text, "Transaction.owner"));
}

TEST(code_of_an_older_generator_is_refused)
{
	struct cell_message_type old = txn_listed_type;

	old.schema = NULL;
	ck_assert_int_eq(cell_json_read(&old, "{}", 2, 0, &arena, &listed, &err),
			 CELL_FAILED_PRECONDITION);
}

TEST(a_schema_at_run_time_knows_messages_and_methods)
{
	const char *text = "{\"txn\": \"XwI=\"}";
	struct cell_json_schema *schema;
	const uint8_t *bytes;
	size_t len;

	ck_assert_int_eq(cell_json_schema_new(&schema, (const uint8_t *)"\xff", 1, &err),
			 CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(cell_json_schema_new(&schema, txn_service.schema,
					      txn_service.schema_len, &err),
			 0);
	ck_assert_int_eq(cell_json_to_bytes(schema, "cell.txn.v1.Txn/Abort", text,
					    strlen(text), 0, &arena, &bytes, &len, &err),
			 0);
	ck_assert_int_eq(cell_json_from_bytes(schema, "cell.txn.v1.AbortRequest", bytes, len,
					      0, &arena, &text, &err),
			 0);
	ck_assert_str_eq(text, "{\"txn\":\"XwI=\"}");
	ck_assert_int_eq(cell_json_from_bytes(schema, "cell.txn.v1.Txn/List",
					      (const uint8_t *)"\x10\x07", 2, 0, &arena,
					      &text, &err),
			 0);
	ck_assert_str_eq(text, "{\"committed\":\"7\"}");
	ck_assert_int_eq(cell_json_from_bytes(schema, "Listed", bytes, len, 0, &arena, &text,
					      &err),
			 CELL_NOT_FOUND);
	cell_json_schema_free(schema);
}
