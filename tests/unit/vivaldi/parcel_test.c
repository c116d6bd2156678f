#include "vivaldi/parcel.h"

#include <errno.h>
#include <string.h>

#include "test.h"

static struct nodes here, there;
static uint8_t bytes[PARCEL_MAX + 1];

static void setup(void)
{
	struct coordinate coord = { .dimensions = COORDINATE_DIMENSIONS,
				    .position = { 1.5, -20.25, 300 },
				    .height = 2.5,
				    .error = 0.125 };

	nodes_init(&here, 1);
	nodes_init(&there, 2);
	ck_assert(place_resume(&here.place, &coord));
}

static void teardown(void)
{
	nodes_deinit(&here);
	nodes_deinit(&there);
}

TEST_DEFAULTS(.before = setup, .after = teardown);

TEST(a_coordinate_takes_38_bytes_and_comes_back)
{
	uint8_t short_bytes[PARCEL_COORD_SIZE];
	struct coordinate back;

	parcel_write_coord(&here.place.coord, short_bytes);
	back = parcel_read_coord(short_bytes);
	ck_assert(coordinate_is_valid(&back));
	ck_assert_mem_eq(&back, &here.place.coord, sizeof back);
	ck_assert_int_le(PARCEL_COORD_SIZE, 48);
	/* The largest error, too. */
	coordinate_init(&back, COORDINATE_DIMENSIONS);
	parcel_write_coord(&back, short_bytes);
	back = parcel_read_coord(short_bytes);
	ck_assert(coordinate_is_valid(&back));
}

/* What `here` says to `there`, where it is known as "here". */
static size_t say(enum parcel_kind kind, uint64_t now_ms)
{
	return parcel_write(&here, kind, nodes_find(&here, "there"), now_ms, bytes);
}

TEST(tells_where_it_is_and_where_others_are)
{
	struct coordinate coord = { .dimensions = COORDINATE_DIMENSIONS, .position = { 7 } };
	struct node *from = nodes_add(&there, "here"), *other = nodes_add(&there, "other");
	size_t len;

	ck_assert_int_eq(nodes_heard(&here, nodes_add(&here, "other"), &coord, true, 5000,
				     5000),
			 0);
	ck_assert_int_eq(nodes_heard(&here, nodes_add(&here, "there"), &coord, true, 5000,
				     5000),
			 0);
	ck_assert_int_eq(nodes_heard(&here, nodes_add(&here, "stranger"), &coord, true, 5000,
				     5000),
			 0);
	len = say(PARCEL_ASK, 8000);
	ck_assert_int_eq(parcel_read(&there, from, bytes, len, 100000), PARCEL_ASK);
	ck_assert(from->has_coord && from->is_direct);
	ck_assert_mem_eq(&from->coord, &here.place.coord, sizeof from->coord);
	ck_assert(other->has_coord && !other->is_direct);
	ck_assert_double_eq(other->coord.position[0], 7);
	/* It was said 3 s ago. */
	ck_assert_uint_eq(other->said_ms, 97000);
	ck_assert_ptr_null(nodes_find(&there, "stranger"));
}

TEST(takes_all_of_a_parcel_or_nothing)
{
	struct coordinate coord = { .dimensions = COORDINATE_DIMENSIONS, .position = { 7 } };
	struct node *from = nodes_add(&there, "here");
	size_t len;

	(void)nodes_add(&here, "there");
	ck_assert_int_eq(nodes_heard(&here, nodes_add(&here, "other"), &coord, true, 1, 1),
			 0);
	len = say(PARCEL_TELL, 1);
	for (size_t cut = 0; cut < len; cut++)
		ck_assert_int_eq(parcel_read(&there, from, bytes, cut, 1), -EINVAL);
	ck_assert_int_eq(parcel_read(&there, from, bytes, len + 1, 1), -EINVAL);
	bytes[0] = 7;
	ck_assert_int_eq(parcel_read(&there, from, bytes, len, 1), -EINVAL);
	bytes[0] = PARCEL_TELL;
	memset(bytes + 1, 0xff, 4); /* NaN */
	ck_assert_int_eq(parcel_read(&there, from, bytes, len, 1), -EINVAL);
	ck_assert(!from->has_coord);
	ck_assert_uint_eq(there.place.rejected, len + 3);
}

TEST(tells_of_so_many_that_all_have_their_turn)
{
	struct coordinate coord = { .dimensions = COORDINATE_DIMENSIONS };
	struct node *from = nodes_add(&there, "here");
	char name[] = "n00";
	unsigned n_known = 0;

	(void)nodes_add(&here, "there");
	for (int i = 0; i < 90; i++) {
		name[1] = (char)('0' + i / 10);
		name[2] = (char)('0' + i % 10);
		(void)nodes_add(&there, name);
		ck_assert_int_eq(nodes_heard(&here, nodes_add(&here, name), &coord, true, 1,
					     1),
				 0);
	}
	for (int i = 0; i < 60; i++) {
		size_t len = say(PARCEL_TELL, 1);

		ck_assert_uint_le(len, PARCEL_MAX);
		ck_assert_int_eq(parcel_read(&there, from, bytes, len, 1), PARCEL_TELL);
	}
	for (size_t i = 0; i < there.n; i++)
		n_known += there.items[i]->has_coord;
	ck_assert_uint_eq(n_known, 91);
}
