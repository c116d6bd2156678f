/* Further threads of a cell make calls of their own. */
#include "scene_fixture.h"
#include "test.h"

#include <string.h>

#define must(r) ck_assert_msg((r) == 0, "%s", cell_error(scene.call)->text)

/* The threads of "front" call "trial". MORE is for front's manifest, CONF for node.conf. */
static void start(bool is_sandboxed, const char *more, const char *conf)
{
	scene_init(&scene);
	scene.node.is_sandboxed = is_sandboxed;
	scene_cell(&scene, "trial", "trial", "");
	scene_cell(&scene, "front", "trial", more);
	test_node_conf(&scene.node, conf);
	scene_start(&scene);
	scene_join(&scene);
}

static int tell(const char *text)
{
	struct trial_blob in = { .n_data = strlen(text), .data = (const uint8_t *)text }, out;

	return trial_echo(cell_to(scene.call, "front", 0), &in, &out);
}

TEST(threads_come_and_go_while_the_main_one_is_blocked, .times = 2, .after = scene_teardown)
{
	/* Each thread gives its part of the quota back. */
	start(_i, "[uses]\ntrial = app\n", "[quota front]\nconnections = 16\n");
	for (int i = 0; i < 40; i++)
		must(tell("thread"));
	ck_assert_uint_eq(scene_instance(&scene, "front").restarts, 0);
}

TEST(a_thread_has_only_the_rights_of_its_cell, .after = scene_teardown)
{
	start(false, "", "");
	ck_assert_int_eq(tell("thread"), CELL_PERMISSION_DENIED);
	ck_assert_has(cell_error(scene.call)->text, "front.cell has no [uses] trial");
}

TEST(a_thread_counts_in_the_quota, .after = scene_teardown)
{
	start(false, "[uses]\ntrial = app\n", "[quota front]\nconnections = 1\n");
	ck_assert_int_eq(tell("thread"), CELL_RESOURCE_EXHAUSTED);
}

TEST(a_thread_outlasts_an_upgrade_and_gets_no_orders, .after = scene_teardown)
{
	const struct core_retire_request front = { .cell = "front" };
	const struct core_upgrade_request same = { .path = "" };
	struct core_instance_info info;
	struct core_node_status status;

	start(false, "[uses]\ntrial = app\n", "");
	must(tell("same thread"));
	must(core_upgrade(scene.call, &same, &status));
	must(tell("same thread"));
	/* The thread does not read, and would leave the drain to its timeout. */
	must(core_retire(cell_within_ms(scene.call, SCENE_PATIENCE_MS), &front, &info));
	must(tell("thread"));
}
