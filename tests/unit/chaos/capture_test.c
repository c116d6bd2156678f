#include "chaos/capture.h"

#include <string.h>

#include "test.h"

static struct capture_packet packet = {
	.from = { .address = { 10, 0, 0, 1 }, .port = 0x1234 },
	.to = { .address = { 10, 0, 0, 2 }, .port = 7411 },
	.time_ns = 5000000007,
	.len = 100,
};

/* The sum over a right header, its own checksum included, is all ones. */
static uint32_t header_sum(const uint8_t *ip)
{
	uint32_t sum = 0;

	for (int i = 0; i < 20; i += 2)
		sum += (uint32_t)(ip[i] << 8 | ip[i + 1]);
	return (sum & 0xffff) + (sum >> 16);
}

TEST(a_datagram_has_the_headers_it_would_have)
{
	uint8_t out[CAPTURE_PACKET_SIZE];
	uint32_t words[4];

	ck_assert_uint_eq(capture_packet(&packet, out), 16 + 20 + 8);
	memcpy(words, out, sizeof words);
	ck_assert_uint_eq(words[0], 5);
	ck_assert_uint_eq(words[1], 7);
	ck_assert_uint_eq(words[2], 128);
	ck_assert_uint_eq(words[3], 128);
	ck_assert_uint_eq(header_sum(out + 16), 0xffff);
	ck_assert_mem_eq(out + 28, ((uint8_t[]){ 10, 0, 0, 1, 10, 0, 0, 2 }), 8);
	ck_assert_mem_eq(out + 36,
			 ((uint8_t[]){ 0x12, 0x34, 7411 >> 8, 7411 & 0xff, 0, 108, 0, 0 }),
			 8);
}

TEST(bytes_of_a_stream_have_their_position)
{
	struct capture_packet part = packet;
	uint8_t out[CAPTURE_PACKET_SIZE];

	part.is_tcp = true;
	part.is_ipv6 = true;
	part.position = 0x01020304;
	ck_assert_uint_eq(capture_packet(&part, out), CAPTURE_PACKET_SIZE);
	ck_assert_uint_eq(out[16] >> 4, 6);
	ck_assert_uint_eq(out[20] << 8 | out[21], 120);
	ck_assert_mem_eq(out + 56 + 4, ((uint8_t[]){ 1, 2, 3, 4 }), 4);
}

TEST(begins_as_pcap_with_nanoseconds)
{
	uint8_t out[CAPTURE_HEAD_SIZE];
	uint32_t words[6];

	capture_head(out);
	memcpy(words, out, sizeof words);
	ck_assert_uint_eq(words[0], 0xa1b23c4d);
	ck_assert_uint_eq(words[5], 101);
}
