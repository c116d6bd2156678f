#include "gateway/mux/border_filter.h"

#include <errno.h>

#include "test.h"

static uint8_t *put(uint8_t *at, uint16_t flags, const struct frame_metadata *metadata)
{
	uint8_t *body = at + FRAME_HEADER_SIZE;
	uint8_t *end = mempcpy(frame_metadata_encode(metadata, body), "message", 7);

	frame_encode(&(struct frame){ .kind = FRAME_REQUEST,
				      .flags = flags,
				      .call_id = 1,
				      .length = (uint32_t)(end - body) },
		     at);
	return end;
}

TEST(only_the_trace_leaves_wherever_the_bytes_are_cut)
{
	const struct frame_metadata all = {
		.trace = (const uint8_t *)"0123456789abcdefspanid..1",
		.idempotency_key = (const uint8_t *)"SECRET",
		.idempotency_key_len = 6,
		.values = (const uint8_t *)"\1a\6\0SECRET",
		.values_len = 10,
	};
	uint8_t bytes[512];
	size_t first = (size_t)(put(bytes, FRAME_FLAG_METADATA, &all) - bytes), used;

	for (size_t cut = FRAME_HEADER_SIZE; cut <= first; cut++) {
		struct border_filter filter = { 0 };
		struct frame_metadata left;
		uint8_t *end = put(put(bytes, FRAME_FLAG_METADATA, &all), 0,
				   &(struct frame_metadata){ 0 });

		end = put(end, FRAME_FLAG_METADATA, &all);
		ck_assert_int_eq(border_blank(&filter, bytes, cut, NULL), 0);
		ck_assert_int_eq(border_blank(&filter, bytes + cut,
					      (size_t)(end - bytes) - cut, NULL),
				 0);
		ck_assert_ptr_null(memmem(bytes, (size_t)(end - bytes), "SECRET", 6));
		ck_assert_int_eq(frame_metadata_decode(&left, &used,
						       bytes + FRAME_HEADER_SIZE,
						       first - FRAME_HEADER_SIZE, NULL),
				 0);
		ck_assert_mem_eq(left.trace, all.trace, FRAME_TRACE_SIZE);
		ck_assert(!left.idempotency_key && !left.values);
		ck_assert_mem_eq(bytes + FRAME_HEADER_SIZE + used, "message", 7);
		ck_assert_mem_eq(bytes + first + FRAME_HEADER_SIZE, "message", 7);
	}
}

/* Its rest would come in a frame without the flag. */
TEST(a_block_that_is_longer_than_its_frame_is_refused)
{
	struct border_filter filter = { 0 };
	uint8_t bytes[64],
		*end = put(bytes, FRAME_FLAG_METADATA, &(struct frame_metadata){ 0 });

	ck_assert_int_eq(border_blank(&filter, bytes, (size_t)(end - bytes), NULL), -EPROTO);
}
