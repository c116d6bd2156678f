#include <cell/cell.h>
#include <google/protobuf/timestamp.cell.h>

#include "arena_fixture.h"
#include "test.h"

TEST_DEFAULTS(.before = arena_setup, .after = arena_teardown);

static int time_read(int64_t seconds, int32_t nanos, cell_time *ret)
{
	const struct protobuf_timestamp stamp = { .seconds = seconds, .nanos = nanos };
	struct cell_error err;
	uint8_t bytes[32], *end = protobuf_timestamp_type.encode(&stamp, bytes);

	return cell_wire_time_type.decode(ret, bytes, (size_t)(end - bytes), 0, &arena, &err);
}

TEST(a_time_is_a_timestamp_on_the_wire)
{
	static const struct {
		cell_time at;
		struct protobuf_timestamp stamp;
	} same[] = {
		{ 0, { 0, 0 } },
		{ -1, { -1, 999999000 } },
		{ 1500000, { 1, 500000000 } },
		{ CELL_TIME_MIN, { -62135596800, 0 } },
		{ CELL_TIME_MAX, { 253402300799, 999999000 } },
	};

	for (size_t i = 0; i < sizeof same / sizeof *same; i++) {
		uint8_t ours[32], theirs[32];
		size_t len = (size_t)(cell_wire_time_encode(&same[i].at, ours) - ours);
		cell_time back;

		ck_assert_uint_le(len, cell_wire_time_bound(&same[i].at));
		ck_assert_ptr_eq(protobuf_timestamp_type.encode(&same[i].stamp, theirs),
				 theirs + len);
		ck_assert_mem_eq(ours, theirs, len);
		ck_assert_int_eq(time_read(same[i].stamp.seconds, same[i].stamp.nanos + 999,
					   &back),
				 0);
		ck_assert_int_eq(back, same[i].at);
	}
}

TEST(a_time_out_of_range_is_neither_sent_nor_taken)
{
	cell_time at;

	ck_assert_uint_eq(cell_wire_time_bound(&(cell_time){ CELL_TIME_MIN - 1 }), SIZE_MAX);
	ck_assert_uint_eq(cell_wire_time_bound(&(cell_time){ CELL_TIME_MAX + 1 }), SIZE_MAX);
	ck_assert_int_eq(time_read(253402300800, 0, &at), CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(time_read(INT64_MIN, 0, &at), CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(time_read(0, -1, &at), CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(cell_time_from(0, 1000000000, &at), CELL_OUT_OF_RANGE);
}
