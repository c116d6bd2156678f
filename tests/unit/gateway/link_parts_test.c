/*
 * What links are made of: the bytes of a lane, the ids of QUIC, addresses.
 */
#include "gateway/link/lane.h"
#include "gateway/link/route.h"

#include <cell/internal/address.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "chance.h"
#include "test.h"

/* ---- lanes ------------------------------------------------------------------------------
 */

static struct lane lane;
static struct lane_spare spare;
static size_t n_in, n_out;

static uint8_t byte_at(size_t i)
{
	return (uint8_t)(i * 13 + (i >> 8));
}

static void append(size_t len)
{
	uint8_t *bytes = malloc(len);

	for (size_t i = 0; i < len; i++)
		bytes[i] = byte_at(n_in++);
	ck_assert(lane_append(&lane, &spare, bytes, len));
	free(bytes);
}

/* Are these the next bytes that were appended? */
static void check_bytes(const uint8_t *bytes, size_t len)
{
	bool is_right = true;

	for (size_t i = 0; i < len; i++)
		is_right &= bytes[i] == byte_at(n_out++);
	ck_assert(is_right);
}

/* Send up to LEN bytes of what lane_unsent() shows; how many. */
static size_t send_some(size_t len)
{
	struct iovec pieces[3];
	size_t n_pieces = lane_unsent(&lane, pieces, 3), n_sent = 0;

	for (size_t i = 0; i < n_pieces && n_sent < len; i++) {
		size_t n = pieces[i].iov_len;

		n = n < len - n_sent ? n : len - n_sent;
		check_bytes(pieces[i].iov_base, n);
		n_sent += n;
	}
	lane_sent(&lane, n_sent);
	return n_sent;
}

static void lanes_teardown(void)
{
	lane_deinit(&lane);
	lane_spare_deinit(&spare);
	n_in = n_out = 0;
}

TEST_DEFAULTS(.after = lanes_teardown);

TEST(bytes_leave_in_order_and_are_kept_until_they_are_done)
{
	size_t n_sent = 0, n_done = 0;

	for (int i = 0; i < 3000; i++) {
		append(1 + draw(9000));
		n_sent += send_some(draw(12000));
		if (n_sent > n_done) {
			size_t n = draw(n_sent - n_done + 1);

			lane_done(&lane, &spare, n);
			n_done += n;
		}
		ck_assert_uint_eq(lane.n_unsent, n_in - n_sent);
		ck_assert_uint_eq(lane.n_held, n_in - n_done);
		ck_assert_uint_le(spare.n_chunks, LANE_SPARE_MAX);
	}
	while (lane.n_unsent > 0)
		n_sent += send_some(SIZE_MAX);
	lane_done(&lane, &spare, n_sent - n_done);
	ck_assert_uint_eq(lane.n_held, 0);
	ck_assert_ptr_eq(lane.first, lane.last);
}

TEST(a_record_has_room_for_a_byte_before_it)
{
	append(3 * LANE_CHUNK_SIZE + 5);
	while (lane.n_unsent > 0) {
		uint8_t *bytes;
		size_t n = lane_record(&lane, &bytes);

		ck_assert_uint_gt(n, 0);
		ck_assert_uint_le(n, LANE_RECORD_MAX);
		check_bytes(bytes, n);
		bytes[-1] = 0xff;
		lane_sent(&lane, n);
		lane_done(&lane, &spare, n);
	}
	ck_assert_uint_eq(n_out, n_in);
}

/* ---- routes -----------------------------------------------------------------------------
 */

TEST_DEFAULTS();

TEST(an_id_leads_to_its_owner_until_it_is_removed)
{
	static struct routes routes;
	struct route *owned[2] = { NULL, NULL };
	uint8_t id[ROUTE_ID_SIZE] = { 0 };
	int owners[2];

	for (int i = 0; i < 600; i++) {
		memcpy(id, &i, sizeof i);
		ck_assert_int_eq(route_add(&routes, &owned[i % 2], &owners[i % 2], id), 0);
	}
	for (int i = 0; i < 600; i++) {
		memcpy(id, &i, sizeof i);
		ck_assert_ptr_eq(route_find(&routes, id, sizeof id), &owners[i % 2]);
		ck_assert_ptr_null(route_find(&routes, id, sizeof id - 1));
	}
	route_remove(&routes, &owned[1], id);
	ck_assert_ptr_null(route_find(&routes, id, sizeof id));
	route_remove_all(&routes, &owned[0]);
	memcpy(id, &(int){ 2 }, sizeof(int));
	ck_assert_ptr_null(route_find(&routes, id, sizeof id));
	memcpy(id, &(int){ 3 }, sizeof(int));
	ck_assert_ptr_eq(route_find(&routes, id, sizeof id), &owners[1]);
	route_remove_all(&routes, &owned[1]);
	for (int i = 0; i < ROUTE_BUCKETS; i++)
		ck_assert_ptr_null(routes.buckets[i]);
}

/* ---- addresses --------------------------------------------------------------------------
 */

TEST(an_address_is_printed_as_it_was_read, .times = 5)
{
	static const char *const texts[] = { "10.0.0.5:7411", "127.0.0.1:0", "[::1]:65535",
					     "[2001:db8::7]:1", "[fe80::1%lo]:7411" };
	union address address;
	char text[ADDRESS_TEXT_SIZE];

	ck_assert_int_eq(address_parse(&address, texts[_i], NULL), 0);
	address_print(text, &address);
	ck_assert_str_eq(text, texts[_i]);
	ck_assert_int_eq(address_is_loopback(&address), _i == 1 || _i == 2);
}

TEST(an_ipv4_address_is_one_in_any_clothes)
{
	union address address;
	char text[ADDRESS_TEXT_SIZE];

	ck_assert_int_eq(address_parse(&address, "[::ffff:127.0.0.9]:80", NULL), 0);
	address_print(text, &address);
	ck_assert_str_eq(text, "127.0.0.9:80");
	ck_assert(address_is_loopback(&address));
}

TEST(what_is_no_address_is_refused, .times = 14)
{
	static const char *const texts[] = { "",
					     ":1",
					     "10.0.0.5",
					     "10.0.0.5:",
					     "10.0.0.5:65536",
					     "10.0.0.5:+1",
					     "node:7411",
					     "::1:7411",
					     "[::1]",
					     "[::1:7411",
					     "[]:1",
					     "[10.0.0.5]:1",
					     "10.0.5:1",
					     "10.0.0.5:1 " };
	struct cell_error err;
	union address address;

	ck_assert_int_eq(address_parse(&address, texts[_i], &err), CELL_INVALID_ARGUMENT);
	ck_assert_ptr_nonnull(strstr(err.text, texts[_i]));
}

TEST(an_address_of_an_interface_that_is_not_there_may_come)
{
	struct cell_error err;
	union address address;

	ck_assert_int_eq(address_parse(&address, "[fe80::1%no]:1", &err), -EADDRNOTAVAIL);
	ck_assert_ptr_nonnull(strstr(err.text, "[fe80::1%no]:1"));
}
