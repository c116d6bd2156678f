#include "cell/node/verdict.h"

#include "test.h"

static struct cell_arena arena;

#define HAS(NODE, ...)                                                                       \
	{                                                                                    \
		.node = NODE, .report = {                                                    \
			.n_resources = 1,                                                    \
			.resources = &(struct ops_resource){ .check = "copies",              \
							     .remedy = "add",                \
							     __VA_ARGS__ }                   \
		}                                                                            \
	}
#define SAYS(NODE, CHECK, FAILS, MISSING)                                                    \
	{                                                                                    \
		.node = NODE, .is_missing = MISSING, .report = {                             \
			.n_findings = 1,                                                     \
			.findings = &(struct ops_finding){ .check = CHECK,                   \
							   .is_failure = FAILS,              \
							   .reason = "why",                  \
							   .remedy = "how" }                 \
		}                                                                            \
	}
#define JUDGE(...)                                                                           \
	judge((struct verdict_report[]){ __VA_ARGS__ },                                      \
	      sizeof((struct verdict_report[]){ __VA_ARGS__ }) /                             \
		      sizeof(struct verdict_report))
#define COPY(NODE, NEEDED)                                                                   \
	HAS(NODE, .name = "x", .is_here = true, .needed = NEEDED, .remedy_takes_node = true)

static struct verdict judge(const struct verdict_report *reports, size_t n)
{
	const struct verdict_input in = {
		.checks = (const char *[]){ "copies" },
		.n_checks = 1,
		.nodes = (const char *[]){ "a", "b", "c" },
		.n_nodes = 3,
		.reports = reports,
		.n_reports = n,
	};
	struct verdict verdict;

	cell_arena_deinit(&arena);
	cell_arena_init(&arena, 1 << 20);
	ck_assert_int_eq(verdict_make(&in, &arena, &verdict), 0);
	return verdict;
}

TEST(needs_one_holder_to_spare)
{
	ck_assert_int_eq(JUDGE(COPY("a", 1), COPY("b", 1)).result, VERDICT_PASSING);
	ck_assert_int_eq(JUDGE(COPY("a", 2), COPY("b", 1)).result, VERDICT_FAILED);
	ck_assert_int_eq(JUDGE(HAS("a", .name = "x")).result, VERDICT_FAILED);
}

TEST(counts_each_working_holder_once)
{
	const char *holders[] = { "a", "etcd" };

	ck_assert_int_eq(JUDGE(COPY("a", 1),
			       HAS("b", .name = "x", .holders = holders, .n_holders = 1))
				 .result,
			 VERDICT_FAILED);
	ck_assert_int_eq(JUDGE(COPY("a", 1),
			       HAS("b", .name = "x", .holders = holders, .n_holders = 2))
				 .result,
			 VERDICT_PASSING);
	ck_assert_int_eq(JUDGE(COPY("a", 1), HAS("b", .name = "y", .is_here = true)).result,
			 VERDICT_FAILED);
}

TEST(takes_the_remedy_of_a_holder_and_names_a_spare_node)
{
	const struct verdict_finding *it =
		JUDGE(HAS("c", .name = "x"), COPY("a", 1)).checks->findings;

	ck_assert_str_eq(it->node, "a");
	ck_assert_str_eq(it->reason, "x is only on a");
	ck_assert_str_eq(it->remedy, "add b");
	it = JUDGE(COPY("a", 3), COPY("b", 3), COPY("c", 3)).checks->findings;
	ck_assert_str_eq(it->remedy, "start another node, or add one: cell gateway invite");
}

TEST(never_passes_without_a_report)
{
	ck_assert_int_eq(
		JUDGE(COPY("a", 1), COPY("b", 1), SAYS("c", "copies", false, true)).result,
		VERDICT_UNKNOWN);
}

TEST(fails_only_if_the_missing_reports_cannot_help)
{
	ck_assert_int_eq(JUDGE(COPY("a", 1), SAYS("b", "copies", false, true)).result,
			 VERDICT_UNKNOWN);
	ck_assert_int_eq(JUDGE(COPY("a", 2), SAYS("b", "copies", false, true)).result,
			 VERDICT_FAILED);
	ck_assert_int_eq(JUDGE(COPY("a", 1), SAYS("b", "jobs", false, true)).result,
			 VERDICT_FAILED);
	ck_assert_int_eq(JUDGE(COPY("a", 1), SAYS("b", "copies", false, false)).result,
			 VERDICT_FAILED);
}

TEST(lists_the_check_of_a_newer_cell)
{
	const struct verdict verdict =
		JUDGE(SAYS("a", "fans", true, false), SAYS("b", "fans", false, true));

	ck_assert_int_eq(verdict.result, VERDICT_FAILED);
	ck_assert_int_eq(verdict.checks[0].result, VERDICT_PASSING);
	ck_assert_str_eq(verdict.checks[1].name, "fans");
	ck_assert_int_eq(verdict.checks[1].result, VERDICT_FAILED);
}
