/* What a tap's copy keeps of a message with secrets. */
#include "test.h"

#include "libcell/wire/secrets.h"

#include <string.h>

#include "safe.cell.h"

#define PASS "cell.safe.v1.Safe/Pass"

static struct cell_arena arena;
static const struct secrets *secrets;
static uint8_t bytes[1024];

static void setup(void)
{
	const struct cell_service *service = &safe_service;

	cell_arena_init(&arena, 0);
	secrets = secrets_new(&arena, &service, 1);
	ck_assert_ptr_nonnull(secrets);
}

static void teardown(void)
{
	cell_arena_deinit(&arena);
}

TEST_DEFAULTS(.before = setup, .after = teardown);

static size_t encode(void)
{
	static const uint8_t packed[] = "\x12\x06MARKER";
	static const int64_t pins[] = { 4711, -1 };
	const struct protobuf_any any = { "x/cell.safe.v1.Box", sizeof packed - 1, packed };
	const struct protobuf_any alien = { "x/alien.Box", sizeof packed - 1, packed };
	const struct safe_box inner = { .label = "MARKER", .word = "MARKER", .any = &any };
	const struct safe_box next = { .label = "", .word = "MARKER", .any = &alien };
	const struct safe_box box = { .label = "plain",
				      .word = "MARKER",
				      .n_pins = 2,
				      .pins = pins,
				      .hidden = &inner,
				      .next = &next,
				      .any = &any,
				      .n_data = 4,
				      .data = (const uint8_t *)"data" };

	return (size_t)(safe_box_type.encode(&box, bytes) - bytes);
}

TEST(the_rest_of_the_message_stays_as_it_is)
{
	size_t len = encode();
	struct safe_box box;

	secrets_blank(secrets, PASS, 0, bytes, len);
	ck_assert_ptr_null(memmem(bytes, len, "MA", 2));
	ck_assert_ptr_null(memmem(bytes, len, "\xe7\x24", 2));
	ck_assert_ptr_nonnull(memmem(bytes, len, "plain", 5));
	ck_assert_ptr_nonnull(memmem(bytes, len, "data", 4));
	ck_assert_int_eq(safe_box_type.decode(&box, bytes, len, 0, &arena, NULL), 0);
	ck_assert_str_eq(box.label, "plain");
}

TEST(a_message_that_is_cut_anywhere_shows_nothing_secret)
{
	for (size_t len = encode(); len; len--) {
		(void)encode();
		secrets_blank(secrets, PASS, 0, bytes, len);
		ck_assert_msg(!memchr(bytes, 'M', len), "%zu bytes", len);
	}
}

TEST(a_later_fragment_is_blanked_only_if_its_type_has_a_secret)
{
	memcpy(bytes, "MARKER", 6);
	secrets_blank(secrets, PASS, SECRETS_OPAQUE | SECRETS_REPLY, bytes, 6);
	ck_assert_mem_eq(bytes, "MARKER", 6);
	secrets_blank(secrets, PASS, SECRETS_OPAQUE, bytes, 6);
	ck_assert_mem_eq(bytes, "\0\0\0\0\0\0", 6);
}

TEST(a_guarded_call_loses_its_bytes_too)
{
	size_t len = encode();

	secrets_blank(secrets, PASS, SECRETS_BYTES, bytes, len);
	ck_assert_ptr_null(memmem(bytes, len, "data", 4));
	ck_assert_ptr_nonnull(memmem(bytes, len, "plain", 5));
}

/* Debian's protoc cannot write this option. */
TEST(debug_redact_means_secret)
{
	static const char set[] =
		"\x0a\x28"
		"\x22\x13\x0a\x01M\x12\x0e\x0a\x01w\x18\x01\x28\x09\x42\x05\x80\x01\x01\x18\x01"
		"\x32\x11\x0a\x01S\x12\x0c\x0a\x02Go\x12\x02.M\x1a\x02.M";
	const struct cell_service *service =
		&(struct cell_service){ .schema = (const uint8_t *)set,
					.schema_len = sizeof set - 1 };

	memcpy(bytes, "\x0a\x01x", 3);
	secrets_blank(secrets_new(&arena, &service, 1), "S/Go", 0, bytes, 3);
	ck_assert_mem_eq(bytes, "\x0a\x01*", 3);
}
