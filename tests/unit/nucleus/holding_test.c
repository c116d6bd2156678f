#include "nucleus/agent/application.h"
#include "nucleus/agent/holding.h"

#include "arena_fixture.h"
#include "test.h"

#include <cell/internal/app_release.h>
#include <cell/internal/path.h>
#include <stdlib.h>

static struct agent agent;
static struct holding *holding;
static struct cell_error err;
static const struct ops_declarations *declared_by_old;
static const struct ops_declarations nothing;

static void setup(void)
{
	arena_setup();
	list_init(&agent.holdings);
	declared_by_old = &nothing;
}

static void teardown(void)
{
	holdings_free(&agent);
	arena_teardown();
}

TEST_DEFAULTS(.before = setup, .after = teardown);

/* The autoscaler sends a rollout from the bundle FROM to TO, in PHASE. */
static int send(const char *cell, uint64_t serial, const char *from, const char *to,
		enum deploy_phase phase)
{
	const struct deploy_allowed bundles[] = {
		{ .bundle = to, .declarations = &nothing },
		{ .bundle = from, .declarations = declared_by_old },
	};
	struct cell_bytes grant =
		message_encode(&arena, &deploy_grant_type,
			       &(struct deploy_grant){ .cell = cell,
						       .serial = serial,
						       .n_bundles = 2,
						       .bundles = bundles });
	const struct deploy_policy policy = { .node_max = 1 };
	const struct deploy_revision revisions[] = { { 2, to, .policy = &policy },
						     { 1, from, .policy = &policy } };
	const struct deploy_deployment wanted = {
		.cell = "shop",
		.release =
			&(struct deploy_release){ .n_grant = grant.len, .grant = grant.at },
		.stable = phase == DEPLOY_PHASE_FINISHING ? 2 : 1,
		.placement = &(struct deploy_placement){ 0 },
		.n_history = 1,
		.history = &(struct deploy_past){ .revision = revisions },
		.n_revisions = 2,
		.revisions = revisions,
		.rollout = &(struct deploy_rollout){ 1, 2, .phase = phase },
	};
	struct cell_bytes bytes = message_encode(&arena, &deploy_deployment_type, &wanted);
	struct deploy_kept kept = holding ? holding->kept : (struct deploy_kept){ 0 };

	kept.n_deployment = bytes.len;
	kept.deployment = bytes.at;
	ck_assert_int_eq(holding_put(&agent, &kept, &holding, &err), 0);
	kept = holding->kept;
	if (!holding_is_accepted(holding)) {
		if (holding_check_release(holding, &arena, &err))
			return err.code;
		kept.accepted = holding->wanted.release;
		kept.settled = "";
		ck_assert_int_eq(holding_put(&agent, &kept, &holding, &err), 0);
	}
	kept = holding->kept;
	kept.settled = holding_settled(holding);
	return holding_put(&agent, &kept, &holding, &err);
}

TEST(the_old_version_may_return_only_until_the_rollout_is_over)
{
	ck_assert_int_eq(send("shop", 5, "old", "new", DEPLOY_PHASE_WATCHING), 0);
	ck_assert(holding_allowed(holding, "old") && holding_allowed(holding, "new"));
	ck_assert_ptr_null(holding_allowed(holding, "other"));
	ck_assert_int_eq(send("shop", 5, "old", "new", DEPLOY_PHASE_FINISHING), 0);
	ck_assert_int_eq(send("shop", 5, "old", "new", DEPLOY_PHASE_ROLLING_BACK), 0);
	ck_assert(!holding_allowed(holding, "old") && holding_allowed(holding, "new"));
}

TEST(refuses_an_earlier_serial_and_another_cells_release)
{
	ck_assert_int_eq(send("shop", 5, "old", "new", DEPLOY_PHASE_FINISHING), 0);
	ck_assert_int_eq(send("shop", 4, "older", "old", DEPLOY_PHASE_FINISHING),
			 CELL_PERMISSION_DENIED);
	ck_assert_str_eq(err.text,
			 "the release has the serial 4, and the node has run 5 already");
	ck_assert_int_eq(send("bank", 6, "new", "old", DEPLOY_PHASE_FINISHING),
			 CELL_PERMISSION_DENIED);
	ck_assert_ptr_null(holding_allowed(holding, "old"));
}

TEST(a_revision_with_another_bundle_is_not_loaded_any_more)
{
	ck_assert_int_eq(send("shop", 5, "old", "new", DEPLOY_PHASE_WATCHING), 0);
	strcpy(holding_slot(holding, 1)->manifest, "old/shop.cell");
	strcpy(holding_slot(holding, 2)->manifest, "new/shop.cell");
	ck_assert_int_eq(send("shop", 6, "new", "new", DEPLOY_PHASE_WATCHING), 0);
	ck_assert_str_eq(holding_slot(holding, 1)->manifest, "");
	ck_assert_str_eq(holding_slot(holding, 2)->manifest, "new/shop.cell");
}

TEST(both_versions_have_a_say_until_the_gate_has_decided)
{
	struct plan plan;

	ck_assert_int_eq(send("shop", 5, "old", "new", DEPLOY_PHASE_WATCHING), 0);
	plan = plan_make(&agent, holding, "n1", false);
	ck_assert(plan.state == OPS_RELEASE_STATE_ROLLING_OUT && plan.is_new);
	ck_assert(plan.revisions[0] == 2 && plan.revisions[1] == 1 && !plan.runs_here);

	ck_assert_int_eq(send("shop", 5, "old", "new", DEPLOY_PHASE_ROLLING_BACK), 0);
	plan = plan_make(&agent, holding, "n1", false);
	ck_assert(plan.state == OPS_RELEASE_STATE_STABLE && !plan.is_new);
	ck_assert(plan.revisions[0] == 1 && plan.revisions[1] == 0);
}

TEST(a_version_without_declarations_registers_itself_while_it_has_a_say)
{
	declared_by_old = NULL;
	ck_assert_int_eq(send("shop", 5, "old", "new", DEPLOY_PHASE_WATCHING), 0);
	ck_assert_int_eq(plan_make(&agent, holding, "n1", false).state,
			 OPS_RELEASE_STATE_UNMANAGED);
	ck_assert_int_eq(send("shop", 5, "old", "new", DEPLOY_PHASE_FINISHING), 0);
	ck_assert_int_eq(plan_make(&agent, holding, "n1", false).state,
			 OPS_RELEASE_STATE_STABLE);
}

TEST(a_release_that_the_node_has_not_accepted_has_no_say)
{
	ck_assert_int_ne(send("bank", 5, "old", "new", DEPLOY_PHASE_WATCHING), 0);
	ck_assert_int_eq(plan_make(&agent, holding, "n1", false).state,
			 OPS_RELEASE_STATE_UNMANAGED);
}

static void format_read(const char *name)
{
	const char *path = cell_arena_printf(&arena, "%s/tests/formats/%s",
					     getenv("CELL_TOP") ?: ".", name);
	struct cell_bytes file;
	char *bytes;

	ck_assert_int_eq(path_read(path, 1 << 20, &arena, &bytes, &file.len, &err), 0);
	file.at = (const uint8_t *)bytes;
	ck_assert_int_eq(holding_decode(&agent, file, &holding, &err), 0);
}

TEST(reads_a_file_of_an_ended_deployment)
{
	format_read("ended-1.deployment");
	ck_assert(holding->wanted.ended);
	ck_assert_uint_eq(holding->wanted.last_count, 2);
	ck_assert_str_eq(holding->wanted.last_placement->node, "node1-12346");
}

TEST(reads_a_file_of_an_undo)
{
	format_read("undo-1.deployment");
	ck_assert(holding->wanted.rollout->pace->is_undo);
	ck_assert(holding->wanted.rollout->pace->accepts_slower);
}

TEST(reads_a_file_of_a_node_that_lacks_the_data)
{
	format_read("lost-data-1.deployment");
	ck_assert(holding->wanted.placement->has_tables);
	ck_assert(holding->wanted.has_local_data);
	ck_assert(holding->kept.lacks_data);
	ck_assert_ptr_nonnull(
		strstr(holding_refusal(holding, holding->slots), "cell forget rows"));
}

TEST(reads_a_file_of_a_new_tie)
{
	format_read("new-tie-1.deployment");
	ck_assert(holding->wanted.is_tie_new);
	ck_assert(holding->wanted.revisions[0].policy->is_stateless);
}

TEST(reads_a_file_of_a_cell_with_a_cache)
{
	format_read("cache-1.deployment");
	ck_assert(holding->wanted.revisions[0].policy->has_cache);
}

static const struct deploy_placement on_three = { .node = "three" };
static const struct deploy_placement on_two = { .node = "two" };
static const struct deploy_deployment with_data = { .placement = &on_three,
						    .stable = 1,
						    .has_local_data = true };

TEST(only_a_node_that_knew_the_tie_has_the_data)
{
	struct holding known = { .kept.node = "three", .wanted.placement = &on_three };

	ck_assert(holding_lacks_data(NULL, &with_data, "three"));
	ck_assert(!holding_lacks_data(NULL, &with_data, "two"));
	ck_assert(!holding_lacks_data(&known, &with_data, "three"));
	/* The first releases stored no name. */
	known.kept.node = "";
	ck_assert(!holding_lacks_data(&known, &with_data, "three"));
	/* Another member has taken the name. */
	known.kept.node = "four";
	ck_assert(holding_lacks_data(&known, &with_data, "three"));
	/* The backup is older than the tie. */
	known = (struct holding){ .kept.node = "three", .wanted.placement = &on_two };
	ck_assert(holding_lacks_data(&known, &with_data, "three"));
}

TEST(an_empty_node_needs_no_flag_of_an_older_autoscaler)
{
	struct deploy_policy policy = { 0 };
	const struct deploy_revision revision = { .policy = &policy };
	struct deploy_deployment wanted = {
		.placement = &on_three, .stable = 1, .n_revisions = 1, .revisions = &revision
	};

	ck_assert(holding_lacks_data(NULL, &wanted, "three"));
	ck_assert(!holding_lacks_data(NULL, &wanted, "two"));
	wanted.is_tie_new = true;
	ck_assert(!holding_lacks_data(NULL, &wanted, "three"));
	wanted.is_tie_new = false;
	policy.is_stateless = true;
	ck_assert(!holding_lacks_data(NULL, &wanted, "three"));
}

TEST(a_node_lacks_the_data_until_the_deployment_moves_or_begins_again)
{
	const struct holding empty = { .kept = { .node = "three", .lacks_data = true },
				       .wanted = with_data };
	struct deploy_deployment wanted = with_data;

	wanted.has_local_data = false;
	ck_assert(holding_lacks_data(&empty, &wanted, "three"));
	ck_assert(holding_lacks_data(&empty, &wanted, "renamed"));
	wanted.placement = &on_two;
	ck_assert(!holding_lacks_data(&empty, &wanted, "three"));
	wanted = (struct deploy_deployment){ .placement = &on_three };
	ck_assert(!holding_lacks_data(&empty, &wanted, "three"));
}

TEST(reads_a_file_with_goals)
{
	const struct deploy_revision *revision;

	format_read("goals-1.deployment");
	revision = revision_wanted(&holding->wanted);
	ck_assert_str_eq(revision->policy->goals->spread_label, "region");
	ck_assert_uint_eq(holding_allowed(holding, revision->bundle)->goals->spread_count, 3);
	ck_assert_uint_eq(holding->wanted.base_count, 1);
}

TEST(reads_a_file_with_declarations)
{
	const struct ops_declarations *declared;

	format_read("release-1.deployment");
	declared = holding_allowed(holding, holding->slots[0].bundle)->declarations;
	ck_assert(schema_has_marks_of(declared->schema, "http"));
	ck_assert(schema_has_marks_of(declared->schema, "jobs"));
	ck_assert(
		release_needs(&(struct ops_release){ .n_versions = 1, .versions = declared },
			      "search"));
}

TEST(reads_a_file_with_an_application)
{
	const struct deploy_application *release;
	struct deploy_copies copies = { .n_deployments = 1 };
	uint64_t changed_ms;

	format_read("app-1.deployment");
	release = application_of(&holding->wanted);
	ck_assert_str_eq(release->name, "shop");
	ck_assert_str_eq(release->members[0].cell, "billing");
	ck_assert_str_eq(release->settings[2], "page-size=50");

	/* Without the deployment of billing, the application is not whole. */
	copies.deployments = &holding->wanted;
	changed_ms = holding->wanted.generation;
	ck_assert_ptr_null(
		application_trouble(&copies, &holding->wanted, changed_ms, &arena));
	ck_assert_str_eq(application_trouble(&copies, &holding->wanted,
					     changed_ms + APPLICATION_PAUSE_MS, &arena),
			 "billing is not as release 1 of shop says; deploy shop.app again");
}

/* The record inside the file is also what consensus has. */
TEST(reads_version_1_and_writes_it_again)
{
	struct cell_bytes file, again;
	const char *path =
		cell_arena_printf(&arena, "%s/tests/fuzz/corpus/deployment_fuzz/version-1",
				  getenv("CELL_TOP") ?: ".");
	char *bytes;

	ck_assert_int_eq(path_read(path, 4096, &arena, &bytes, &file.len, &err), 0);
	file.at = (const uint8_t *)bytes;
	ck_assert_int_eq(holding_decode(&agent, file, &holding, &err), 0);
	ck_assert_str_eq(holding->cell, "shop");
	ck_assert_uint_eq(holding->wanted.count, 3);
	ck_assert_uint_eq(deployment_share(&holding->wanted.revisions[0], "n1"), 3);
	ck_assert_ptr_nonnull(strstr(holding->slots[0].manifest, "/shop.cell"));
	ck_assert_ptr_null(holding_refusal(holding, &holding->slots[0]));
	again = holding_encode(holding, &arena);
	ck_assert_uint_eq(again.len, file.len);
	ck_assert_mem_eq(again.at, file.at, file.len);
	for (file.len = 0; file.len < 100; file.len++)
		ck_assert_int_lt(holding_decode(&agent, file, &holding, &err), 0);
}
