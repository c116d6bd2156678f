/* From a mark and a table's map to a plan, and from there to the instance for a request. */
#include "nucleus/agent/pick.h"
#include "nucleus/steer/choices.h"
#include "nucleus/steer/rule.h"
#include "test.h"

#include <cell/internal/encode.h>
#include <cell/internal/random.h>
#include <cell/internal/steer.h>
#include <cell/internal/table/shard.h>
#include <steered.cell.h>

static const struct nucleus_label old[] = { { "revision", "1" } },
				  new[] = { { "revision", "2" } };
static const struct nucleus_label eu[] = { { "region", "eu" } },
				  us[] = { { "region", "us" } };
static const struct nucleus_node nodes[] = {
	{ .name = "1st", .labels = us, .n_labels = 1 },
	{ .name = "a", .labels = eu, .n_labels = 1 },
	{ .name = "b", .labels = eu, .n_labels = 1 },
	{ .name = "c" },
};
static const struct deploy_share shares[] = {
	{ "1st", 1 }, { "a", 1 }, { "b", 1 }, { "c", 1 }
};
static struct deploy_policy policy;
static struct deploy_revision revisions[] = {
	{ .number = 2, .policy = &policy, .n_shares = 4, .shares = shares },
	{ .number = 1, .policy = &policy, .weight = 90, .n_shares = 4, .shares = shares },
};
static const struct deploy_deployment wanted = { .n_revisions = 2, .revisions = revisions };

#define ENTRY(at, ms, revision)                                                              \
	{ .cell = "s",                                                                       \
	  .node = (at),                                                                      \
	  .rtt_us = (ms) * 1000,                                                             \
	  .health = NUCLEUS_HEALTH_PASSING,                                                  \
	  .n_labels = 1,                                                                     \
	  .labels = (revision) }
static struct nucleus_entry entries[] = { ENTRY("1st", 0, old), ENTRY("a", 80, old),
					  ENTRY("b", 200, old), ENTRY("c", 10, new) };

static struct locator_map map = {
	.home = "region",
	.common = 1,
	.homes = (const char *[]){ "eu", "us" },
	.n_homes = 2,
	.leaders = (const char *[]){ "", "a", "b", "a", "b", "b", "b", "b", "b" },
	.n_leaders = 9,
};
static struct cell_arena arena;
static uint64_t seed;

static void teardown(void)
{
	cell_arena_deinit(&arena);
}

TEST_DEFAULTS(.after = teardown);

static int rule_read(const char *name, struct near_rule *rule)
{
	const struct steering_method method = {
		.cell = "s",
		.name = cell_arena_printf(&arena, "%s/%s", steered_service.name, name)
	};

	return near_rule_read(descriptor_of(steered_service.schema,
					    steered_service.schema_len),
			      &method, &arena, rule, NULL);
}

static const char *target_of(const char *method, struct steered_key in)
{
	const struct candidates candidates = { .wanted = &wanted,
					       .entries = entries,
					       .n_entries = 4,
					       .nodes = nodes,
					       .n_nodes = 4 };
	const struct steering_target *target;
	struct steering_layout layout = { 0 };
	struct steering_plan plan;
	struct near_rule rule;

	ck_assert_int_eq(rule_read(method, &rule), 0);
	if (rule.table.name)
		layout = near_rule_layout(&rule, &map);
	ck_assert_int_eq(choices_plan(&candidates, &layout, &arena, &plan), 0);
	target = steer_choose(&plan, message_encode(&arena, &steered_key_type, &in),
			      random_next(&seed));
	return target ? target->name : "none";
}

#define assert_target(name, method, ...)                                                     \
	ck_assert_str_eq(target_of(method, (struct steered_key){ __VA_ARGS__ }), name)

static const char *leader_in_eu(struct value key)
{
	return shard_hash(&key) % 2 ? "s@b" : "s@a";
}

TEST(each_encoding_of_a_key_finds_its_leader)
{
	for (int i = -20; i <= 20; i++) {
		const char *leader =
			leader_in_eu((struct value){ .kind = VALUE_INT, .integer = i });
		const char *name = cell_arena_printf(&arena, "%.0d", i);
		const struct value text = { .kind = VALUE_TEXT,
					    .bytes = (const uint8_t *)name,
					    .len = strlen(name) };
		struct steered_key inner = { .id = i, .region = "eu" };

		assert_target(leader, "ById", .id = i, .region = "eu");
		assert_target(leader, "ByZigzag", .zigzag = i, .region = "eu");
		assert_target(leader, "ByFixed", .fixed = i, .region = "eu");
		assert_target(leader, "ByInner", .inner = &inner);
		assert_target(leader_in_eu(text), "ByName", .name = name, .region = "eu");
	}
}

TEST(a_missing_home_is_the_region_of_the_caller_or_the_only_one)
{
	assert_target("s", "ById", .region = "mars");
	for (int i = 0; i < 20; i++) {
		map.n_homes = 2;
		assert_target("s@b", "ById", .id = i);
		map.n_homes = 1;
		assert_target(leader_in_eu((struct value){ .kind = VALUE_INT, .integer = i }),
			      "ById", .id = i);
	}
}

TEST(without_an_instance_at_the_leader_its_region_comes_first)
{
	revisions[1].n_shares = 2; /* b is drained */
	assert_target("s@a", "ById", .region = "us");
	entries[1].health = NUCLEUS_HEALTH_SUSPECT;
	assert_target("s", "ById", .region = "us");
	entries[0].health = NUCLEUS_HEALTH_CRITICAL;
	assert_target("none", "ById", .region = "us");
}

TEST(near_the_caller_goes_by_measured_round_trips)
{
	assert_target("s", "Closest");
	entries[0].health = NUCLEUS_HEALTH_CRITICAL;
	assert_target("s@a", "Closest");
	entries[1].rtt_us = 0;
	assert_target("s@b", "Closest");
}

TEST(a_canary_gets_its_weight_wherever_it_runs)
{
	unsigned n = 0;

	revisions[0].weight = 10;
	for (int i = 0; i < 1000; i++)
		n += strcmp(target_of("Closest", (struct steered_key){ 0 }), "s@c") == 0;
	ck_assert(n > 70 && n < 130);
}

TEST(only_a_caller_that_each_node_serves_may_cross)
{
	struct deploy_member member = { .cell = "front" };
	struct deploy_application application = { .members = &member, .n_members = 1 };

	ck_assert(!pick_may_cross(&wanted, "http"));
	policy.application = &application;
	ck_assert(pick_may_cross(&wanted, "http") && pick_may_cross(&wanted, "front"));
	ck_assert(!pick_may_cross(&wanted, "other") && !pick_may_cross(&wanted, ""));
	policy.serves_mesh = true;
	ck_assert(pick_may_cross(&wanted, ""));
}

TEST(refuses_wrong_marks)
{
	struct near_rule rule;

	ck_assert_int_eq(rule_read("NoMethod", &rule), CELL_NOT_FOUND);
	ck_assert_int_eq(rule_read("NoMark", &rule), CELL_NOT_FOUND);
	ck_assert_int_eq(rule_read("NoKey", &rule), CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(rule_read("NoField", &rule), CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(rule_read("NoScalar", &rule), CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(rule_read("NoMessage", &rule), CELL_INVALID_ARGUMENT);
}
