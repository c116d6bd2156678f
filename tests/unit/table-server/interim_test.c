/* What a table keeps during a rollout, and that it loses just that afterwards. */
#include "declaration.h"

#include <cell/internal/table/interim.h>
#include <cell/internal/table/migrate.h>

#include "test.h"

#define NUMBER(column, ...) { .name = column, .type = TABLE_COLUMN_TYPE_INT64, __VA_ARGS__ }
#define INDEX(index, column, is_unique)                                                      \
	{ .name = index,                                                                     \
	  .columns = (const uint32_t[]){ column },                                           \
	  .n_columns = 1,                                                                    \
	  .unique = is_unique }

static struct schema *made[16];
static size_t n_made;

static void teardown(void)
{
	while (n_made)
		schema_free(made[--n_made]);
	teardown_arena();
}

TEST_DEFAULTS(.before = setup_arena, .after = teardown);

static const struct schema *make(struct declaration declaration)
{
	made[n_made] = try(&declaration);
	ck_assert_msg(made[n_made], "%s", test_err.text);
	return made[n_made++];
}

static const struct schema *take(typeof(interim_end) *step, const struct schema *now,
				 const struct schema *next)
{
	struct derived derived;

	ck_assert_int_eq(step(&derived, now, next, &test_arena), 0);
	return made[n_made++] = derived.schema;
}

static size_t steps_between(const struct schema *a, const struct schema *b)
{
	struct migration migration;

	ck_assert_int_eq(migration_plan(&migration, a, b, NULL, &test_arena), 0);
	return migration.n_steps;
}

static const struct schema *with_n(void)
{
	return make((struct declaration){ .columns = { NUMBER("id"), NUMBER("n") } });
}

static const struct schema *indexed(bool is_unique)
{
	return make((struct declaration){ .columns = { NUMBER("id"), NUMBER("n") },
					  .indexes = { INDEX("n", 2, is_unique) } });
}

static const struct schema *without_n(void)
{
	return make((struct declaration){ .columns = { NUMBER("id") }, .dropped = { "n" } });
}

TEST(both_versions_can_use_it_and_its_end_is_the_new_one, .times = 5)
{
	const struct schema *const pairs[][2] = {
		{ indexed(false), with_n() },   { indexed(true), indexed(false) },
		{ with_n(), without_n() },      { indexed(false), without_n() },
		{ indexed(true), without_n() },
	};
	const struct schema *old = pairs[_i][0], *next = pairs[_i][1];
	const struct schema *announced = take(interim_announce, old, next);
	const struct schema *interim = take(interim_derive, announced, next);
	const struct schema *end = take(interim_end, interim, next);

	ck_assert_int_ne(migration_harms(old, next, NULL), 0);
	ck_assert_uint_eq(steps_between(old, announced), 0);
	ck_assert(interim_is_for(announced, next));
	ck_assert_int_eq(migration_harms(old, interim, NULL), 0);
	ck_assert_int_eq(migration_harms(next, interim, NULL), 0);
	ck_assert_uint_eq(steps_between(end, next), 0);
	ck_assert_uint_ne(end->version, next->version);
}

TEST(each_step_is_taken_once_and_only_for_its_version)
{
	const struct schema *old = with_n(), *next = without_n();
	const struct schema *announced = take(interim_announce, old, next);
	const struct schema *interim = take(interim_derive, announced, next);

	ck_assert_ptr_null(take(interim_announce, announced, next));
	ck_assert_ptr_null(take(interim_end, interim, old));
	ck_assert_ptr_null(take(interim_end, take(interim_end, interim, next), next));
}

TEST(a_unique_column_gets_null_in_new_rows_and_another_gets_zero)
{
	const struct table_column *plain =
		take(interim_derive, with_n(), without_n())->columns[1].told;
	const struct table_column *unique =
		take(interim_derive, indexed(true), without_n())->columns[1].told;

	ck_assert_str_eq(plain->fallback, "0");
	ck_assert(!plain->nullable);
	ck_assert_str_eq(unique->fallback, "");
	ck_assert(unique->nullable);
}

TEST(a_dropped_column_needs_a_default_that_any_number_of_rows_can_have)
{
	struct declaration old = { .columns = { NUMBER("id"),
						NUMBER("n", .fallback = "1") } };

	ck_assert_int_eq(interim_unfilled_column(with_n(), without_n()), 1);
	ck_assert_int_eq(interim_unfilled_column(make(old), without_n()), -1);
	old.indexes[0] = (struct table_index)INDEX("n", 2, true);
	ck_assert_int_eq(interim_unfilled_column(make(old), without_n()), 1);
}

TEST(a_column_that_is_not_named_as_dropped_is_left_to_the_judge)
{
	const struct schema *bare = make((struct declaration){ .columns = { NUMBER("id") } });

	ck_assert_ptr_null(take(interim_announce, indexed(false), bare));
}
