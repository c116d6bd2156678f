#include "nucleus/directory/directory.h"

#include <cell/cell.h>
#include <stdlib.h>
#include <string.h>

#include "test.h"

static struct directory *directory;
static struct cell_arena arena;
static struct nucleus_entry *found;
static size_t n_found;

static void setup(void)
{
	directory = directory_new("here", 1000, 1, 0);
	ck_assert_ptr_nonnull(directory);
	cell_arena_init(&arena, 0);
}

static void teardown(void)
{
	directory_free(directory);
	cell_arena_deinit(&arena);
}

static void put(const char *cell, uint64_t id, enum nucleus_health health,
		const char *capability)
{
	struct tags *tags = NULL;

	ck_assert_int_eq(tags_new(&tags, NULL, 0, &capability, *capability ? 1 : 0, NULL), 0);
	ck_assert_int_eq(directory_put(directory,
				       &(struct directory_instance){ .cell = cell,
								     .instance = id,
								     .health = health,
								     .reason = "",
								     .tags = tags }),
			 0);
	free(tags);
}

static void find(struct nucleus_query query)
{
	query.cell = query.cell ? query.cell : "";
	query.node = query.node ? query.node : "";
	ck_assert_int_eq(directory_find(directory, &query, &arena, &found, &n_found), 0);
}

static const struct nucleus_query all = { .cell = "", .node = "" };

/* ---- this node ------------------------------------------------------------- */

TEST_DEFAULTS(.before = setup, .after = teardown);

TEST(finds_what_was_put_by_name_health_and_capability)
{
	const char *both = "gpu:fast", *other = "gpu:slow";

	put("greeter", 1, NUCLEUS_HEALTH_PASSING, "");
	put("greeter", 2, NUCLEUS_HEALTH_CRITICAL, "fast:gpu:new");
	put("bank", 3, NUCLEUS_HEALTH_PASSING, "fast");
	find(all);
	ck_assert_uint_eq(n_found, 3);
	ck_assert_uint_eq(found[2].instance, 2);
	find((struct nucleus_query){ .cell = "greeter", .passing = true });
	ck_assert_uint_eq(n_found, 1);
	ck_assert_uint_eq(found[0].instance, 1);
	find((struct nucleus_query){ .n_capabilities = 1, .capabilities = &both });
	ck_assert_uint_eq(n_found, 1);
	ck_assert_uint_eq(found[0].instance, 2);
	ck_assert_str_eq(found[0].capabilities[0], "fast:gpu:new");
	find((struct nucleus_query){ .n_capabilities = 1, .capabilities = &other });
	ck_assert_uint_eq(n_found, 0);
	find((struct nucleus_query){ .cell = "none" });
	ck_assert_uint_eq(n_found, 0);
	find((struct nucleus_query){ .node = "elsewhere" });
	ck_assert_uint_eq(n_found, 0);
}

TEST(the_same_again_is_no_change)
{
	uint64_t index;

	put("greeter", 1, NUCLEUS_HEALTH_PASSING, "a");
	index = directory_index(directory);
	put("greeter", 1, NUCLEUS_HEALTH_PASSING, "a");
	ck_assert_uint_eq(directory_index(directory), index);
	put("greeter", 1, NUCLEUS_HEALTH_PASSING, "b");
	ck_assert_uint_gt(directory_index(directory), index);
}

TEST(a_refill_removes_only_what_did_not_come_again)
{
	put("greeter", 1, NUCLEUS_HEALTH_PASSING, "");
	put("greeter", 2, NUCLEUS_HEALTH_PASSING, "");
	directory_refill_begin(directory);
	put("greeter", 2, NUCLEUS_HEALTH_PASSING, "");
	find(all);
	ck_assert_uint_eq(n_found, 2);
	directory_refill_end(directory);
	find(all);
	ck_assert_uint_eq(n_found, 1);
	ck_assert_uint_eq(found[0].instance, 2);
}

TEST(an_id_can_be_that_of_another_cell_later)
{
	put("greeter", 1, NUCLEUS_HEALTH_PASSING, "");
	put("bank", 1, NUCLEUS_HEALTH_PASSING, "");
	find(all);
	ck_assert_uint_eq(n_found, 1);
	ck_assert_str_eq(found[0].cell, "bank");
	directory_remove(directory, 1);
	put("greeter", 1, NUCLEUS_HEALTH_PASSING, "");
	find((struct nucleus_query){ .cell = "greeter" });
	ck_assert_uint_eq(n_found, 1);
	find((struct nucleus_query){ .cell = "bank" });
	ck_assert_uint_eq(n_found, 0);
}

/* ---- changes --------------------------------------------------------------- */

TEST(who_knows_the_last_index_misses_nothing)
{
	struct nucleus_entry entry;
	uint64_t index = directory_index(directory);

	put("greeter", 1, NUCLEUS_HEALTH_PASSING, "");
	put("bank", 2, NUCLEUS_HEALTH_PASSING, "");
	put("greeter", 3, NUCLEUS_HEALTH_PASSING, "");
	directory_remove(directory, 1);
	/* Only what it is now, in the order in which it became so. */
	ck_assert_int_eq(directory_next(directory, &all, &index, &arena, &entry),
			 DIRECTORY_CHANGE);
	ck_assert_uint_eq(entry.instance, 2);
	ck_assert_int_eq(directory_next(directory, &all, &index, &arena, &entry),
			 DIRECTORY_CHANGE);
	ck_assert_uint_eq(entry.instance, 3);
	ck_assert_int_eq(directory_next(directory, &all, &index, &arena, &entry),
			 DIRECTORY_CHANGE);
	ck_assert_uint_eq(entry.instance, 1);
	ck_assert_int_eq(entry.kind, NUCLEUS_ENTRY_KIND_GONE);
	ck_assert_str_eq(entry.cell, "greeter");
	ck_assert_int_eq(directory_next(directory, &all, &index, &arena, &entry),
			 DIRECTORY_NOTHING);
}

TEST(what_fell_out_of_the_log_is_said_to_be_lost)
{
	struct nucleus_entry entry;
	uint64_t first = directory_index(directory), index = first;

	for (uint64_t i = 0; i < DIRECTORY_LOG; i++) {
		put("greeter", i + 1, NUCLEUS_HEALTH_PASSING, "");
		if (i % 2)
			directory_remove(directory, i + 1);
	}
	ck_assert_int_eq(directory_next(directory, &all, &index, &arena, &entry),
			 DIRECTORY_LOST);
	ck_assert_uint_eq(index, first);
	index = directory_index(directory) - DIRECTORY_LOG;
	ck_assert_int_eq(directory_next(directory, &all, &index, &arena, &entry),
			 DIRECTORY_CHANGE);
	/* An index of before this nucleus began, or of another one. */
	index = 0;
	ck_assert_int_eq(directory_next(directory, &all, &index, &arena, &entry),
			 DIRECTORY_LOST);
	index = directory_index(directory) + 1;
	ck_assert_int_eq(directory_next(directory, &all, &index, &arena, &entry),
			 DIRECTORY_LOST);
	find(all);
	ck_assert_uint_eq(n_found, DIRECTORY_LOG / 2);
}

TEST(what_matches_no_more_is_gone_for_that_watcher)
{
	const struct nucleus_query passing = { .cell = "greeter",
					       .node = "",
					       .passing = true };
	struct nucleus_entry entry;
	uint64_t index;

	put("greeter", 1, NUCLEUS_HEALTH_PASSING, "");
	index = directory_index(directory);
	put("bank", 2, NUCLEUS_HEALTH_PASSING, "");
	put("greeter", 1, NUCLEUS_HEALTH_CRITICAL, "");
	ck_assert_int_eq(directory_next(directory, &passing, &index, &arena, &entry),
			 DIRECTORY_CHANGE);
	ck_assert_uint_eq(entry.instance, 1);
	ck_assert_int_eq(entry.kind, NUCLEUS_ENTRY_KIND_GONE);
	ck_assert_int_eq(directory_next(directory, &passing, &index, &arena, &entry),
			 DIRECTORY_NOTHING);
}

static void expect_change(const char *cell, uint64_t *index, enum nucleus_entry_kind kind,
			  uint64_t instance)
{
	const struct nucleus_query query = { .cell = cell, .node = "" };
	struct nucleus_entry entry;

	ck_assert_int_eq(directory_next(directory, &query, index, &arena, &entry),
			 DIRECTORY_CHANGE);
	ck_assert_str_eq(entry.cell, cell);
	ck_assert_int_eq(entry.kind, kind);
	ck_assert_uint_eq(entry.instance, instance);
}

/* As when a node is started again, and its cells come up in another order. */
TEST(whose_id_is_that_of_another_cell_is_gone)
{
	uint64_t index, again;

	put("greeter", 1, NUCLEUS_HEALTH_PASSING, "");
	put("greeter", 2, NUCLEUS_HEALTH_PASSING, "");
	index = again = directory_index(directory);
	put("bank", 1, NUCLEUS_HEALTH_PASSING, "");
	directory_remove(directory, 2);
	put("bank", 2, NUCLEUS_HEALTH_PASSING, "");
	expect_change("greeter", &index, NUCLEUS_ENTRY_KIND_GONE, 1);
	expect_change("greeter", &index, NUCLEUS_ENTRY_KIND_GONE, 2);
	expect_change("bank", &again, NUCLEUS_ENTRY_KIND_INSTANCE, 1);
	expect_change("bank", &again, NUCLEUS_ENTRY_KIND_INSTANCE, 2);
	for (int i = 0; i < DIRECTORY_LOG; i++)
		put(i % 2 ? "bank" : "greeter", 1, NUCLEUS_HEALTH_PASSING, "");
	find(all);
	ck_assert_uint_eq(n_found, 2);
}

/* ---- tags ------------------------------------------------------------------ */

TEST(labels_and_capabilities_that_make_no_sense_are_refused)
{
	static const char *const bad[] = {
		"", ":", "a:", ":a", "a::b", "a b", "a\n", "\xff"
	};
	struct cell_error err;
	struct tags *tags;

	for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
		ck_assert_int_eq(tags_new(&tags, NULL, 0, &bad[i], 1, &err),
				 CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(tags_new(&tags, &(struct nucleus_label){ "", "x" }, 1, NULL, 0,
				  &err),
			 CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(tags_new(&tags, &(struct nucleus_label){ "a", "x y" }, 1, NULL, 0,
				  &err),
			 CELL_INVALID_ARGUMENT);
	ck_assert_str_eq(err.text,
			 "label 'a': its value is not of letters, digits and . _ - / +");
}

TEST(what_an_instance_says_goes_before_its_manifest)
{
	static const char *const said[] = { "zone=b", "size=2" }, *const written[] = {
		"zone=a"
	};
	static const char *const fast = "fast", *const both = "fast:gpu", *const gpu = "gpu";
	struct tags *a, *b, *joined;

	ck_assert_int_eq(tags_new_words(&a, written, 1, &gpu, 1, NULL), 0);
	ck_assert_int_eq(tags_new_words(&b, said, 2, &fast, 1, NULL), 0);
	ck_assert_int_eq(tags_join(&joined, a, b, NULL), 0);
	ck_assert_uint_eq(joined->n_labels, 2);
	ck_assert(tags_have_labels(joined, &(struct nucleus_label){ "zone", "b" }, 1));
	ck_assert(!tags_have_labels(joined, &(struct nucleus_label){ "zone", "a" }, 1));
	ck_assert(tags_have_capability(joined, both));
	ck_assert(!tags_have_capability(joined, "zone"));
	free(a);
	free(b);
	free(joined);
}
