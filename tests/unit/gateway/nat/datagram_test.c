#include "outbox.h"

static struct datagram sample(int type)
{
	return (struct datagram){ (enum datagram_type)type, .id = 1, .observed = place(1, 2),
				  .locals = { ENDPOINT_LIST_MAX, { place(3, 4) } } };
}

/* The example of cell-nat(7). */
TEST(an_introduction_has_the_bytes_of_the_manual)
{
	static const char wanted[] = "\x88nat1"
				     "\x01\0\0\0\0\0\0\0"
				     "\x02\0\0\0\0\0\0\0"
				     "\0\0\0\0\0\0\0\0\0\0\xff\xff\xc6\x33\x64\x07"
				     "\xf3\x1c";
	const struct datagram datagram = { DATAGRAM_INTRODUCTION, 1, 2,
					   .observed = place(7, 7411) };
	uint8_t bytes[DATAGRAM_SIZE_MAX];

	ck_assert_uint_eq(datagram_encode(bytes, &datagram, NULL), sizeof wanted - 1);
	ck_assert_mem_eq(bytes, wanted, sizeof wanted - 1);
}

TEST(only_the_exact_length_is_decoded, .times = DATAGRAM_RELAYED - 1)
{
	struct identity signer = person(1);
	struct datagram datagram = sample(_i + 1);
	uint8_t bytes[DATAGRAM_SIZE_MAX + 1] = { 0 };
	size_t len = datagram_encode(bytes, &datagram, &signer);

	for (size_t i = 0; i <= len + 1; i++)
		ck_assert_int_eq(datagram_decode(&datagram, bytes, i), i == len);
}

TEST(a_signature_covers_every_byte, .timeout_s = 60)
{
	struct identity signer = person(1);
	struct datagram datagram = sample(DATAGRAM_REGISTER);
	uint8_t bytes[DATAGRAM_SIZE_MAX];
	size_t len = datagram_encode(bytes, &datagram, &signer);

	ck_assert(datagram_decode(&datagram, bytes, len));
	ck_assert(datagram_is_signed_by(&datagram, signer.key));
	for (size_t i = 0; i < len; i++) {
		bytes[i] ^= 2;
		ck_assert(!datagram_decode(&datagram, bytes, len) ||
			  !datagram_is_signed_by(&datagram, signer.key));
		bytes[i] ^= 2;
	}
}

TEST(a_quic_packet_is_not_ours)
{
	static const uint8_t initial[20] = { 0xc3, 0, 0, 0, 1 };
	static const uint8_t short_header[20] = { 0x41, 'n', 'a', 't', '1' };

	ck_assert(!datagram_is_ours(initial, sizeof initial));
	ck_assert(!datagram_is_ours(short_header, sizeof short_header));
}

TEST(a_site_is_an_ipv4_address_or_an_ipv6_network)
{
	const struct endpoint all[] = {
		place(1, 1),
		place(1, 2),
		place(2, 1),
		{ { 0x20, 1, [15] = 1 }, 1 },
		{ { 0x20, 1, [8] = 9 }, 2 },
		{ { 0x20, 1, [7] = 1 }, 1 },
	};
	static const int sites[] = { 0, 0, 1, 2, 2, 3 };

	for (size_t i = 0; i < 6; i++) {
		for (size_t j = 0; j < 6; j++) {
			struct endpoint a = endpoint_site(&all[i]),
					b = endpoint_site(&all[j]);

			ck_assert_int_eq(endpoint_is_equal(&a, &b), sites[i] == sites[j]);
		}
	}
}
