/* What a node remembers of its etcd, and which stores it accepts later. */
#include "consensus/etcd/witness.h"
#include "stored.h"
#include "test.h"

#include <cell/internal/file.h>

static const struct sighting known = { .id = 7, .revision = 100, .changed = 90 };

#define judge(...) sighting_judge(&known, &(struct sighting){ __VA_ARGS__ })

TEST(a_store_may_only_go_on)
{
	ck_assert_int_eq(judge(7, 100, 90, 0), SIGHTING_FOLLOWS);
	ck_assert_int_eq(judge(7, 200, 150, 50), SIGHTING_FOLLOWS);
	ck_assert_int_eq(judge(7, 99, 90, 0), SIGHTING_WENT_BACK);
	ck_assert_int_eq(judge(7, 200, 89, 0), SIGHTING_WENT_BACK);
}

TEST(another_store_counts_only_after_a_restore_above_all_that_was_seen)
{
	ck_assert_int_eq(judge(0, 200, 0, 0), SIGHTING_IS_OTHER);
	ck_assert_int_eq(judge(9, 200, 150, 0), SIGHTING_IS_OTHER);
	ck_assert_int_eq(judge(9, 200, 150, 100), SIGHTING_IS_OTHER);
	ck_assert_int_eq(judge(9, 200, 150, 101), SIGHTING_FOLLOWS);
	/* Another node has seen that one go back. */
	ck_assert_int_eq(judge(0, 200, 150, 101), SIGHTING_WENT_BACK);
}

static struct stored folder;
static struct conf conf = { .dir = folder.root, .etcd = { .prefix = "/cell/" } };
static struct witness witness;

static void begin(void)
{
	stored_init(&folder);
}

static void end(void)
{
	stored_deinit(&folder);
}

static int open_with(const char *text)
{
	ck_assert_int_eq(file_replace(folder.root, "etcd.seen", text, NULL), 0);
	return witness_open(&witness, &conf, NULL);
}

#define FORMAT_1 "format 1\n00000000000000000007 00000000000000000100 00000000000000000090\n"

TEST(a_file_of_format_1_counts_for_its_own_prefix, .before = begin, .after = end)
{
	ck_assert_int_eq(open_with(FORMAT_1 "/cell/\n"), 0);
	ck_assert_mem_eq(&witness.seen, &known, sizeof known);
	ck_assert_int_eq(open_with(FORMAT_1 "/other/\n"), 0);
	ck_assert_uint_eq(witness.seen.id, 0);
	ck_assert_int_eq(open_with("format 1\n7 100\n"), CELL_DATA_LOSS);
}

TEST(each_step_is_in_the_file_at_once, .before = begin, .after = end)
{
	struct witness next;

	ck_assert_int_eq(witness_open(&witness, &conf, NULL), 0);
	witness_take(&witness, &(struct sighting){ .id = 7, .revision = 2, .changed = 2 });
	witness_advance(&witness, &known);
	witness_advance(&witness, &(struct sighting){ .id = 7, .revision = 50 });
	witness_advance(&witness, &(struct sighting){ .id = 9, .revision = 500 });
	ck_assert_int_eq(witness_open(&next, &conf, NULL), 0);
	ck_assert_mem_eq(&next.seen, &known, sizeof known);
}
