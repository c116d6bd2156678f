#include "autoscaler/decide.h"
#include "autoscaler/tally.h"
#include "test.h"

static struct deploy_policy policy = { .node_max = 1 };
static struct deploy_cell_report cell_report = {
	.cell = "shop",
	.generation = 7,
	.former_node = "",
	.n_revisions = 1,
	.revisions =
		&(struct deploy_revision_report){ .number = 1, .reason = "", .refusal = "" },
};
static struct deploy_report report = { .cells = &cell_report,
				       .memory_free_bytes = UINT64_MAX };
static struct node node = { .name = "three", .report = &report };
static struct mesh mesh = { .nodes = &node, .n = 1 };
static const struct deploy_revision revision = {
	.number = 1, .bundle = "b", .deployer = "one", .policy = &policy
};
/* As an early 0.1.0 has stored it. */
static const struct deploy_deployment tied = {
	.cell = "shop",
	.generation = 7,
	.count = 1,
	.placement = &(struct deploy_placement){ .node = "three" },
	.stable = 1,
	.n_revisions = 1,
	.revisions = &revision,
	.trouble = "",
	.unmet = "",
};
static struct cell_arena arena;
static struct record record;

static void turn(void)
{
	ck_assert_int_eq(decide(&record, &(struct tracker){ 0 }, &mesh, 1000, &arena), 0);
}

TEST(an_old_tie_is_recorded_at_once_though_its_node_is_lost)
{
	node = (struct node){ .name = "three", .state = NODE_GONE };
	record_open(&record, &tied);
	turn();
	ck_assert(record.wanted.has_local_data);
	cell_arena_deinit(&arena);
}

TEST(a_new_tie_is_recorded_with_the_first_share)
{
	report.checks_ties = true;
	record_open(&record, &tied);
	record.wanted.is_tie_new = true;
	turn();
	ck_assert(!record.wanted.has_local_data);
	ck_assert_uint_eq(deployment_share(record.revisions, "three"), 0);
	report.n_cells = 1;
	turn();
	ck_assert(record.wanted.has_local_data);
	ck_assert_uint_eq(deployment_share(record.revisions, "three"), 1);
	cell_arena_deinit(&arena);
}

TEST(an_empty_node_of_an_old_release_does_not_get_the_cell)
{
	record_open(&record, &tied);
	turn();
	ck_assert(node_would_start_empty(&node, &record.wanted));
	ck_assert_ptr_nonnull(
		strstr(tally_take(&record, record.revisions, &mesh).refusal.text,
		       "local data"));
	report.n_cells = 1;
	ck_assert(!node_would_start_empty(&node, &record.wanted));
	cell_arena_deinit(&arena);
}
