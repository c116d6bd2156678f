#include "nucleus/agent/pick.h"
#include "test.h"

static const struct nucleus_label old[] = { { "revision", "1" } },
				  new[] = { { "revision", "2" } };
static const struct deploy_share shares[] = { { "a", 1 }, { "b", 1 }, { "c", 1 } };
static struct deploy_policy policy = { .serves_mesh = true };
static struct deploy_revision revisions[] = {
	{ 2, .policy = &policy, .weight = 10, .n_shares = 3, .shares = shares },
	{ 1, .policy = &policy, .weight = 90, .n_shares = 3, .shares = shares },
};
static const struct deploy_deployment wanted = { .n_revisions = 2, .revisions = revisions };

#define ENTRY(at, id, revision)                                                              \
	{                                                                                    \
		.node = (at), .instance = (id), .health = NUCLEUS_HEALTH_PASSING,            \
		.n_labels = 1, .labels = (revision)                                          \
	}
static struct nucleus_entry entries[] = { ENTRY("a", 1, old), ENTRY("b", 1, old),
					  ENTRY("c", 1, old), ENTRY("c", 2, new),
					  ENTRY("stranger", 1, old) };
static struct picker picker;
static unsigned got[5];
static uint64_t reach_us;

static void picks(unsigned n, size_t n_entries, const char *node)
{
	memset(got, 0, sizeof got);
	while (n-- > 0)
		got[pick(&picker, &wanted, entries, n_entries, node, reach_us) - entries]++;
}

static void teardown(void)
{
	picker_deinit(&picker);
}

TEST_DEFAULTS(.after = teardown);

TEST(goes_by_weight_then_in_turn_and_never_to_a_node_without_a_share)
{
	picks(1, 5, "a");
	ck_assert_uint_eq(got[0], 1);
	picks(100, 5, "a");
	ck_assert_mem_eq(got, ((unsigned[]){ 30, 30, 30, 10, 0 }), sizeof got);
}

TEST(a_new_instance_is_next_and_then_takes_its_turn)
{
	picks(50, 2, "a");
	picks(1, 3, "a");
	ck_assert_uint_eq(got[2], 1);
	picks(9, 3, "a");
	ck_assert_mem_eq(got, ((unsigned[]){ 3, 3, 3, 0, 0 }), sizeof got);
}

TEST(a_revision_without_weight_serves_only_if_no_other_is_ready)
{
	revisions[0].weight = 0;
	picks(30, 4, "a");
	ck_assert_uint_eq(got[3], 0);
	entries[0].health = NUCLEUS_HEALTH_SUSPECT;
	entries[1].health = NUCLEUS_HEALTH_CRITICAL;
	entries[2].health = NUCLEUS_HEALTH_UNKNOWN;
	picks(3, 4, "a");
	ck_assert_uint_eq(got[3], 3);
	ck_assert_ptr_null(pick(&picker, &wanted, entries, 3, "a", 0));
}

TEST(an_ill_instance_serves_only_if_no_other_is_ready)
{
	static const struct nucleus_label ill[] = { { "revision", "1" }, { "ill", "yes" } };

	entries[0].health = NUCLEUS_HEALTH_CRITICAL;
	entries[0].labels = ill;
	entries[0].n_labels = 2;
	picks(4, 2, "a");
	ck_assert_uint_eq(got[1], 4);
	entries[1].health = NUCLEUS_HEALTH_CRITICAL;
	ck_assert_ptr_eq(pick(&picker, &wanted, entries, 2, "a", 0), entries);
}

TEST(a_cell_that_does_not_serve_the_mesh_is_called_at_home)
{
	policy.serves_mesh = false;
	picks(10, 4, "b");
	ck_assert_uint_eq(got[1], 10);
	picks(10, 4, "d");
	ck_assert_mem_eq(got, ((unsigned[]){ 3, 3, 3, 1, 0 }), sizeof got);
}

TEST(it_spills_over_to_instances_that_are_near_and_not_busy)
{
	static const struct nucleus_label busy[] = { { "busy", "yes" }, { "revision", "1" } };

	policy.serves_mesh = false;
	reach_us = 5000;
	entries[0].labels = busy;
	entries[0].n_labels = 2;
	picks(9, 3, "a");
	ck_assert_mem_eq(got, ((unsigned[]){ 3, 3, 3, 0, 0 }), sizeof got);
	picks(8, 3, "b");
	ck_assert_mem_eq(got, ((unsigned[]){ 0, 4, 4, 0, 0 }), sizeof got);
	entries[2].rtt_us = 5000;
	picks(8, 3, "b");
	ck_assert_uint_eq(got[1], 8);
	ck_assert_uint_eq(pick_count(&wanted, entries, 3, "a", reach_us), 2);
}
