#include "gateway/mux/record.h"

#include <errno.h>
#include <stdlib.h>

#include "chance.h"
#include "test.h"

static struct cell_error err;
static struct record_reader reader;

static bool is_all(const uint8_t *bytes, size_t len, uint8_t value)
{
	for (size_t i = 0; i < len; i++)
		if (bytes[i] != value)
			return false;
	return true;
}

static void setup(void)
{
	memset(&reader, 0, sizeof reader);
}

TEST_DEFAULTS(.before = setup);

TEST(a_header_is_8_little_endian_bytes)
{
	static const uint8_t expected[] = { 4, 0x03, 0x02, 0x09, 0x08, 0x07, 0x06, 0x05 };
	uint8_t bytes[RECORD_HEADER_SIZE];
	struct record record;

	record_encode(bytes, RECORD_DATA, 0x0203, 0x0506070809);
	ck_assert_mem_eq(bytes, expected, sizeof expected);
	record_decode(&record, bytes);
	ck_assert_uint_eq(record.type, RECORD_DATA);
	ck_assert_uint_eq(record.length, 0x0203);
	ck_assert_uint_eq(record.session, 0x0506070809);
}

TEST(a_record_that_is_whole_is_not_copied)
{
	uint8_t bytes[2 * RECORD_HEADER_SIZE + 5] = { 0 };
	const uint8_t *at = bytes, *end = bytes + sizeof bytes;
	struct record record;

	record_encode(bytes, RECORD_DATA, 5, 1);
	record_encode(bytes + RECORD_HEADER_SIZE + 5, RECORD_PING, 0, 0);
	ck_assert_int_eq(record_next(&reader, &at, end, &record, &err), 0);
	ck_assert_ptr_eq(record.body, bytes + RECORD_HEADER_SIZE);
	ck_assert_int_eq(record_next(&reader, &at, end, &record, &err), 0);
	ck_assert_uint_eq(record.type, RECORD_PING);
	ck_assert_int_eq(record_next(&reader, &at, end, &record, &err), RECORD_NONE);
	ck_assert_ptr_eq(at, end);
	ck_assert_uint_eq(reader.have, 0);
}

TEST(records_arrive_however_they_are_cut)
{
	enum { N = 40 };
	size_t size = N * (RECORD_HEADER_SIZE + RECORD_BODY_MAX), total = 0;
	uint8_t *bytes = malloc(size);
	uint32_t lengths[N];

	ck_assert_ptr_nonnull(bytes);
	for (unsigned i = 0; i < N; i++) {
		lengths[i] = i % 10 ? (uint32_t)draw(300) : RECORD_BODY_MAX;
		record_encode(bytes + total, (uint8_t)(i + 1), lengths[i], i);
		memset(bytes + total + RECORD_HEADER_SIZE, (int)i, lengths[i]);
		total += RECORD_HEADER_SIZE + lengths[i];
	}
	for (int round = 0; round < 40; round++) {
		size_t most = round == 0 ? 10 : 1 + draw(20000), sent = 0;
		unsigned i = 0;

		while (sent < total) {
			size_t n = 1 + draw(most);
			const uint8_t *at = bytes + sent, *end;
			struct record record;
			int r;

			end = at + (n < total - sent ? n : total - sent);
			sent = (size_t)(end - bytes);
			while ((r = record_next(&reader, &at, end, &record, &err)) == 0) {
				ck_assert_uint_eq(record.type, i + 1);
				ck_assert_uint_eq(record.session, i);
				ck_assert_uint_eq(record.length, lengths[i]);
				ck_assert(is_all(record.body, record.length, (uint8_t)i));
				i++;
			}
			ck_assert_int_eq(r, RECORD_NONE);
			ck_assert_ptr_eq(at, end);
		}
		ck_assert_uint_eq(i, N);
	}
	free(bytes);
}

TEST(a_length_over_the_limit_ends_the_lane)
{
	uint8_t bytes[RECORD_HEADER_SIZE];
	const uint8_t *at = bytes;
	struct record record;

	record_encode(bytes, RECORD_DATA, RECORD_BODY_MAX + 1, 1);
	ck_assert_int_eq(record_next(&reader, &at, bytes + 3, &record, &err), RECORD_NONE);
	for (int i = 0; i < 2; i++) {
		ck_assert_int_eq(record_next(&reader, &at, bytes + sizeof bytes, &record, &err),
				 -EPROTO);
		ck_assert_str_eq(err.text, "a record of type 4 with 32833 bytes, limit 32832");
	}
}
