/* The values and bytes that the codec refuses, and the reasons of reverts. */
#include "abi_sample.h"
#include "test.h"

static struct cell_arena arena;
static struct cell_error err;
static uint8_t buffer[ABI_CALL_MAX];

/* SELECTOR, N WORDS and TAIL. */
static struct cell_bytes data_of(const char *selector, const int64_t *words, size_t n,
				 const char *tail)
{
	uint8_t *at = mempcpy(buffer, selector, ABI_SELECTOR);

	for (size_t i = 0; i < n; i++)
		at = mempcpy(at, cell_int256_of(words[i]).bytes, ABI_WORD);
	at = mempcpy(at, tail, strlen(tail));
	return (struct cell_bytes){ .len = (size_t)(at - buffer), .at = buffer };
}

#define DATA(selector, tail, ...)                                                            \
	data_of(selector, (int64_t[]){ __VA_ARGS__ }, COUNT(((int64_t[]){ __VA_ARGS__ })),   \
		tail)

static const char *decode_error(struct cell_bytes data)
{
	const void *value;

	ck_assert_int_lt(cell_abi_decode_error(&arena, &sample_entry, data, &value, &err), 0);
	return err.text;
}

static const char *encode_error(struct sample sample)
{
	struct cell_bytes data;

	ck_assert_int_lt(cell_abi_encode(&arena, &sample_entry, &sample, &data, &err), 0);
	return err.text;
}

static const char *reason(struct cell_bytes data)
{
	return cell_abi_revert_text(sample_errors, data, err.text);
}

TEST(offsets_count_from_the_start_of_their_whole)
{
	const struct sample sample = { .tick = -2,
				       .notes = { 2, (const char *[]){ NULL, "hi" } } };
	const struct cell_bytes expected = DATA("abcd", "hi", -2, 0, 96, 2, 64, 96, 0, 2);
	struct cell_bytes data;

	ck_assert_int_eq(cell_abi_encode(&arena, &sample_entry, &sample, &data, &err), 0);
	ck_assert_uint_eq(data.len, expected.len + 30);
	ck_assert_mem_eq(data.at, expected.at, expected.len);
}

TEST(names_the_argument_that_does_not_fit)
{
	static const char *many[2000];

	ck_assert_str_eq(encode_error((struct sample){ .tick = 1 << 23 }),
			 "tick: the number does not fit 24 bits");
	ck_assert_has(encode_error((struct sample){ .notes.n = 1 }), "pointer is NULL");
	ck_assert_has(encode_error((struct sample){ .notes = { COUNT(many), many } }),
		      "more than 64 KiB");
}

TEST(names_the_value_that_is_damaged)
{
	ck_assert_has(decode_error(DATA("abcd", "", 1 << 23, 0, 96, 0)), "tick: the value");
	ck_assert_has(decode_error(DATA("abcd", "", 0, 2, 96, 0)), "is_open: the value");
	ck_assert_has(decode_error(DATA("abcd", "", 0, 0, -32, 0)), "notes: the data ends");
	ck_assert_has(decode_error(DATA("abcd", "", 0, 0, 96, 1)), "notes: the data ends");
	ck_assert_has(decode_error(DATA("abcd", "a", 0, 0, 96, 1, 32, 2)),
		      "item 0: the data ends");
}

TEST(replaces_each_byte_of_a_string_that_is_not_text)
{
	const struct cell_bytes data = DATA("abcd", "a\xff😀-z\xc3", 0, 0, 96, 1, 32, 9);
	const char *const *notes;
	const void *value;

	buffer[data.len - 3] = 0;
	ck_assert_int_eq(cell_abi_decode_error(&arena, &sample_entry, data, &value, &err), 0);
	notes = ((const struct sample *)value)->notes.items;
	ck_assert_str_eq(notes[0], "a\ufffd😀\ufffdz\ufffd");
}

TEST(offsets_to_the_same_bytes_cannot_fill_the_memory)
{
	static char text[3201];
	int64_t words[105] = { 0, 0, 96, 100 };

	for (size_t i = 4; i < COUNT(words); i++)
		words[i] = 3200;
	memset(text, 'a', 3200);
	ck_assert_has(decode_error(data_of("abcd", words, COUNT(words), text)),
		      "too much memory");
}

TEST(a_revert_has_a_reason_of_one_line)
{
	ck_assert_str_eq(reason(DATA("\x08\xc3\x79\xa0", "no\n%s", 32, 5)), "no?%s");
	ck_assert_str_eq(reason(DATA("\x4e\x48\x7b\x71", "", 0x12)),
			 "panic 0x12: division by zero");
	ck_assert_str_eq(reason(DATA("abcd", "hi", -2, 1, 96, 1, 32, 2)),
			 "Sample(tick=-2, is_open=true, notes=[hi])");
	ck_assert_str_eq(reason(DATA("abce", "", 0)), "error 0x61626365");
	ck_assert_str_eq(reason((struct cell_bytes){ 0 }), "the contract gave no reason");
}
