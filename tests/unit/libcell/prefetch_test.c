/*
 * Polling a ring prefetches its next frame. No count of instructions or calls shows that
 * gain, so this test records the prefetches.
 */
#include "test.h"

#include <stdint.h>
#include <unistd.h>

#define CACHE_LINE 64

static uintptr_t lines[8];
static unsigned n_lines;

static void prefetch_record(const void *address)
{
	ck_assert_uint_lt(n_lines, sizeof lines / sizeof *lines);
	lines[n_lines++] = (uintptr_t)address / CACHE_LINE;
}

#define __builtin_prefetch(address) prefetch_record(address)
#include "libcell/transport/ring.h"

static bool was_prefetched(const uint8_t *address)
{
	for (unsigned i = 0; i < n_lines; i++)
		if (lines[i] == (uintptr_t)address / CACHE_LINE)
			return true;
	return false;
}

TEST(polling_prefetches_the_whole_of_a_small_frame_before_it_is_sent)
{
	struct ring sender, receiver;
	int memfd;

	ck_assert_int_eq(ring_create(&memfd, NULL), 0);
	ck_assert_int_eq(ring_map(&sender, memfd, 0, NULL), 0);
	ck_assert_int_eq(ring_map(&receiver, memfd, 1, NULL), 0);
	/* Frames of these lengths begin at different places of a cache line. */
	for (uint32_t length = 1; FRAME_HEADER_SIZE + length <= CACHE_LINE; length++) {
		struct frame frame = {
			.kind = FRAME_REQUEST, .call_id = 1, .length = length, .total = length
		};
		const uint8_t *body = NULL;
		bool is_broken;

		n_lines = 0;
		ck_assert(!ring_is_ready(&receiver));
		frame_encode(&frame, ring_reserve(&sender, length, &is_broken));
		ring_commit(&sender, length);
		(void)ring_publish(&sender);
		ck_assert_int_eq(ring_peek(&receiver, &frame, &body, NULL), 0);
		ck_assert(was_prefetched(body - FRAME_HEADER_SIZE));
		ck_assert(was_prefetched(body + length - 1));
		ring_consume(&receiver, &frame);
	}
	ring_unmap(&sender);
	ring_unmap(&receiver);
	(void)close(memfd);
}
