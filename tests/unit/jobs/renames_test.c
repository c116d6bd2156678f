#include "test.h"

#include "jobs/jobs.h"

static const char *const names[] = { "signal shop/paid", "signal shop/settled" };
static const struct ops_renamed settled = { .item = "signal shop/settled",
					    .n_names = 2,
					    .names = names };
static const struct ops_declaration items[] = {
	{ .cell = "jobs", .name = "signals" },
	{ .cell = "jobs", .name = "signal settled" },
	{ .cell = "jobs", .name = "signal paid" },
};

/* STORED follows a release that has only this VERSION. */
static int take(struct cell_call *call, struct jobs_stored *stored,
		struct ops_declarations version)
{
	const struct ops_release release = { .program = "shop",
					     .n_versions = 1,
					     .versions = &version };
	const struct jobs_stored old = *stored;

	*stored = (struct jobs_stored){ 0 };
	return renames_take(call, &release, &old, stored);
}

/* A version with the first N_ITEMS of `items`, and the rename. */
static struct ops_declarations renaming(size_t n_items)
{
	return (struct ops_declarations){
		.n_items = n_items, .items = items, .n_renamed = 1, .renamed = &settled
	};
}

TEST(refuses_an_earlier_release_and_a_version_with_both_names)
{
	struct cell_call *call = cell_open("test");
	struct jobs_stored stored = { 0 };

	ck_assert_int_eq(take(call, &stored, renaming(2)), 0);
	ck_assert_int_eq(take(call, &stored, renaming(0)), CELL_FAILED_PRECONDITION);
	ck_assert_int_eq(take(call, &stored, renaming(3)), CELL_FAILED_PRECONDITION);
	cell_close(call);
}

TEST(remembers_a_rename_until_a_version_has_the_name_without_it)
{
	struct cell_call *call = cell_open("test");
	struct jobs_stored stored = { 0 };
	struct ops_declarations plain = { .n_items = 1, .items = items };

	ck_assert_int_eq(take(call, &stored, renaming(2)), 0);
	ck_assert_int_eq(take(call, &stored, plain), 0);
	ck_assert_str_eq(name_first(renames_in(&stored), "signal", "settled"), "paid");
	ck_assert_str_eq(name_present(renames_in(&stored), "signal", "paid"), "settled");
	ck_assert_str_eq(name_first(renames_in(&stored), "job", "settled"), "settled");

	plain.n_items = 0;
	ck_assert_int_eq(take(call, &stored, plain), 0);
	ck_assert_str_eq(name_present(renames_in(&stored), "signal", "paid"), "paid");

	plain.n_items = 2;
	ck_assert_int_eq(take(call, &stored, plain), 0);
	ck_assert_str_eq(name_first(renames_in(&stored), "signal", "settled"), "settled");
	cell_close(call);
}
