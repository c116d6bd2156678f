#include "secret/record.h"

#include "test.h"

static struct cell_arena arena;

static const struct secret_record first = { .name = "key",
					    .is_shared = true,
					    .value = (const uint8_t *)"v",
					    .n_value = 1,
					    .cells = (const char *const[]){ "shop" },
					    .n_cells = 1,
					    .granted_ms = 1 };

static struct secret_record edited(struct secret_record before, struct secret_edit edit,
				   uint64_t now_ms)
{
	struct secret_record record = before;

	ck_assert_int_eq(record_edit(&record, &edit, &arena, NULL), 0);
	ck_assert_int_eq(record_stamp(&record, &before, &edit, now_ms, &arena, NULL), 0);
	return record;
}

static struct secret_record granted(struct secret_record before, const char *cell,
				    uint64_t now_ms)
{
	return edited(before, (struct secret_edit){ .n_cells = 1, .cells = &cell }, now_ms);
}

static struct secret_record revoked(struct secret_record before, const char *cell,
				    uint64_t now_ms)
{
	return edited(before,
		      (struct secret_edit){ .n_cells = 1, .cells = &cell, .revokes = true },
		      now_ms);
}

/* RECORD as an earlier release sends it. */
static struct secret_record released(struct secret_record record)
{
	record.grants = NULL;
	return record;
}

static const char *cells_of(struct secret_record record)
{
	const char *text = "";

	for (size_t i = 0; i < record.n_cells; i++)
		text = cell_arena_printf(&arena, "%s%s%s", text, i ? " " : "",
					 record.cells[i]);
	return text;
}

/* Both orders give the same, and then neither server has news for the other. */
static struct secret_record merged(struct secret_record a, struct secret_record b)
{
	struct secret_record ab = a, ba = b;

	ck_assert_int_ge(record_merge(&ab, &b, &arena, NULL), 0);
	ck_assert_int_ge(record_merge(&ba, &a, &arena, NULL), 0);
	ck_assert_str_eq(cells_of(ab), cells_of(ba));
	ck_assert_int_eq(record_merge(&ab, &ba, &arena, NULL), 0);
	ck_assert_int_eq(record_merge(&ba, &ab, &arena, NULL), 0);
	return ab;
}

TEST(each_cell_has_its_own_last_change)
{
	const struct secret_record none = revoked(first, "shop", 10);

	ck_assert_str_eq(cells_of(merged(none, granted(first, "till", 20))), "till");
	ck_assert_str_eq(cells_of(merged(none, granted(first, "till", 5))), "till");
	ck_assert_str_eq(cells_of(merged(none, granted(first, "shop", 10))), "");
	ck_assert_str_eq(cells_of(merged(none, granted(none, "shop", 3))), "shop");
}

TEST(a_removal_ends_the_grants_and_revocations_before_it)
{
	const struct secret_edit set = { .sets = true,
					 .value = first.value,
					 .n_value = 1,
					 .cells = first.cells,
					 .n_cells = 1 };
	const struct secret_record old = granted(revoked(first, "shop", 5), "till", 6);
	const struct secret_record removed =
		edited(old, (struct secret_edit){ .removes = true }, 10);

	ck_assert_str_eq(cells_of(merged(edited(removed, set, 11), granted(old, "web", 20))),
			 "shop web");
}

TEST(an_earlier_release_can_revoke_but_brings_no_grant_back)
{
	const struct secret_record none = revoked(first, "shop", 10);
	const struct secret_record both = granted(first, "till", 20);
	const struct secret_record record = merged(none, released(both));

	ck_assert_str_eq(cells_of(record), "till");
	ck_assert_uint_gt(record.granted_ms, both.granted_ms);
	ck_assert_uint_eq(merged(record, released(record)).granted_ms, record.granted_ms);
	ck_assert_str_eq(cells_of(merged(released(none), both)), "till");
	ck_assert_str_eq(cells_of(merged(both, released(revoked(both, "till", 30)))), "shop");
}
