#include "market/storage/lease.h"

#include "test.h"

#include <cell/cell.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#define DAY_S UINT64_C(86400)

static const struct lease lease = { .seller = { 1 }, .key = { 2 }, .last_s = 10 * DAY_S };
static const struct cell_bytes hello = { .at = (const uint8_t *)"hello", .len = 5 };
static struct cell_arena arena;

static int order_read(struct cell_bytes data, uint64_t units,
		      struct market_rented_object *ret_object)
{
	const struct cell_bytes input = lease_request(&lease, &data, &arena);
	const struct market_order order = { .units = units,
					    .time_ms = 7 * DAY_S * 1000,
					    .input = input.at,
					    .n_input = input.len };

	return object_read(&order, true, &arena, ret_object, NULL);
}

TEST(keeps_the_stored_format)
{
	struct market_rented_object object;
	char text[200], id[64], sealed[64], hex[64];
	struct lease parsed;
	FILE *file;

	cell_arena_init(&arena, 0);
	file = fopen(cell_arena_printf(&arena, "%s/tests/formats/market-lease-1",
				       getenv("CELL_TOP") ?: "."),
		     "re");
	ck_assert_ptr_nonnull(file);
	ck_assert_int_eq(fscanf(file, "%199s %63s %63s", text, id, sealed), 3);
	(void)fclose(file);
	ck_assert_int_eq(lease_parse(text, &parsed, NULL), 0);
	ck_assert_mem_eq(&parsed, &lease, sizeof lease);
	ck_assert_int_eq(order_read(hello, 1, &object), 0);
	ck_assert_str_eq(sodium_bin2hex(hex, sizeof hex, object.id, object.n_id), id);
	ck_assert_str_eq(sodium_bin2hex(hex, sizeof hex, object.sealed, object.n_sealed),
			 sealed);
	cell_arena_deinit(&arena);
}

TEST(notices_each_changed_letter_of_a_lease)
{
	struct lease parsed;
	char *text;

	cell_arena_init(&arena, 0);
	text = cell_arena_strdup(&arena, lease_format(&lease, &arena));
	for (char *at = text; *at; at++) {
		*at ^= 2;
		ck_assert_int_eq(lease_parse(text, &parsed, NULL), CELL_INVALID_ARGUMENT);
		*at ^= 2;
	}
	cell_arena_deinit(&arena);
}

TEST(opens_only_its_own_whole_object)
{
	struct market_rented_object object;
	struct cell_bytes sealed, data;

	cell_arena_init(&arena, 0);
	ck_assert_int_eq(order_read(hello, 1, &object), 0);
	sealed = (struct cell_bytes){ .at = object.sealed, .len = object.n_sealed };
	ck_assert_int_eq(lease_open(&lease, sealed, &arena, &data), 0);
	ck_assert_mem_eq(data.at, "hello", 5);
	ck_assert_int_eq(lease_open(&(struct lease){ 0 }, sealed, &arena, &data),
			 CELL_DATA_LOSS);
	while (sealed.len-- > 0)
		ck_assert_int_eq(lease_open(&lease, sealed, &arena, &data), CELL_DATA_LOSS);
	cell_arena_deinit(&arena);
}

TEST(the_units_must_cover_size_and_time)
{
	static uint8_t zeros[2 << 20];
	const struct cell_bytes data = { .at = zeros, .len = sizeof zeros };
	struct market_rented_object object;

	cell_arena_init(&arena, 0);
	ck_assert_int_eq(order_read(data, 6, &object), 0);
	ck_assert_int_eq(order_read(data, 5, &object), CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(order_read(hello, 0, &object), CELL_INVALID_ARGUMENT);
	ck_assert_uint_eq(lease_units(1 << 20, DAY_S + 1), 2);
	cell_arena_deinit(&arena);
}
