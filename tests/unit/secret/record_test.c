#include "secret/record.h"
#include "secret/seal.h"

#include "test.h"

#include <cell/cell.h>

static size_t trimmed(const char *text)
{
	return value_trimmed_len((const uint8_t *)text, strlen(text));
}

TEST(trims_only_one_line_of_text)
{
	ck_assert_uint_eq(trimmed("abc\n"), 3);
	ck_assert_uint_eq(trimmed("abc \r\n"), 4);
	ck_assert_uint_eq(trimmed("abc"), 3);
	ck_assert_uint_eq(trimmed("\n"), 0);
	ck_assert_uint_eq(trimmed("a\nb\n"), 4);
	ck_assert_uint_eq(trimmed("\xff\xfe\n"), 3);
}

static int place_check(const char *place)
{
	return record_check(&(struct secret_record){ .name = "a",
						     .source = SECRET_SOURCE_VAULT,
						     .place = place },
			    NULL);
}

TEST(refuses_a_place_that_would_change_the_url)
{
	static const char *const wrong[] = { "",           "a#b",     "a/b",
					     "a/b#",       "/a#b",    "a/#b",
					     "a/../sys#b", "a/b?c#d", "a/%2e#b" };

	ck_assert_int_eq(place_check("secret/team/shop#stripe_key"), 0);
	for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++)
		ck_assert_msg(place_check(wrong[i]) == CELL_INVALID_ARGUMENT, "%s", wrong[i]);
}

TEST(opens_a_file_only_unchanged_and_under_its_name)
{
	const struct cell_bytes plain = { .at = (const uint8_t *)"value", .len = 5 };
	const uint8_t master[SEAL_KEY_BYTES] = { 1 }, nonce[SEAL_NONCE_BYTES] = { 2 };
	struct cell_bytes sealed;
	struct cell_arena arena;
	struct keys keys;

	cell_arena_init(&arena, 0);
	keys_derive(&keys, master);
	sealed = seal_encrypt(&keys, "a", nonce, plain, &arena);
	ck_assert_mem_eq(seal_decrypt(&keys, "a", sealed, &arena).at, "value", 5);
	ck_assert_ptr_null(seal_decrypt(&keys, "b", sealed, &arena).at);
	for (size_t i = 0; i < sealed.len; i++) {
		uint8_t changed[64];

		memcpy(changed, sealed.at, sealed.len);
		ck_assert_ptr_null(
			seal_decrypt(&keys, "a",
				     (struct cell_bytes){ .at = changed, .len = i }, &arena)
				.at);
		changed[i] ^= 1;
		ck_assert_ptr_null(
			seal_decrypt(&keys, "a",
				     (struct cell_bytes){ .at = changed, .len = sealed.len },
				     &arena)
				.at);
	}
	cell_arena_deinit(&arena);
}

static struct secret_record shared(const char *value, uint64_t changed_ms,
				   const char *const *cell, uint64_t granted_ms)
{
	return (struct secret_record){ .name = "a",
				       .is_shared = true,
				       .is_removed = !*value,
				       .value = (const uint8_t *)value,
				       .n_value = strlen(value),
				       .changed_ms = changed_ms,
				       .cells = cell,
				       .n_cells = cell != NULL,
				       .granted_ms = granted_ms };
}

TEST(servers_agree_in_any_order)
{
	static const char *const shop = "shop", *const till = "till";
	const struct secret_record all[] = { shared("old", 1, &till, 9),
					     shared("new", 5, &shop, 1),
					     shared("now", 5, &shop, 9),
					     shared("", 4, NULL, 4) };
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };

	for (size_t first = 0; first < 4; first++) {
		for (size_t step = 1; step <= 3; step += 2) {
			struct secret_record record = all[first];

			for (size_t i = 1; i < 4; i++)
				ck_assert_int_ge(record_merge(&record,
							      &all[(first + i * step) % 4],
							      &arena, NULL),
						 0);
			ck_assert_mem_eq(record.value, "now", 3);
			ck_assert_str_eq(record.cells[0], "shop");
			ck_assert_int_eq(record_merge(&record, &all[first], &arena, NULL), 0);
		}
	}
}

TEST(a_change_wins_also_if_the_clock_is_behind)
{
	struct secret_record before = shared("old", 900, NULL, 900),
			     after = shared("", 900, NULL, 900);
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };

	ck_assert_int_eq(record_stamp(&after, &before, &(struct secret_edit){ .removes = true }, 100, &arena, NULL), 0);
	ck_assert_uint_eq(after.changed_ms, 901);
	ck_assert_int_eq(record_merge(&before, &after, &arena, NULL), 1);
	ck_assert(before.is_removed);
}
