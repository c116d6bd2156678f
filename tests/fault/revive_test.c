/* Cells come back for their callers: after a request that kills them, and after a retirement.
 */
#include "scene_fixture.h"
#include "test.h"

#include <cell/pool.h>

#define must(r) ck_assert_msg((r) == 0, "%s", cell_error(scene.call)->text)

static const struct trial_blob empty,
	poison = { .n_data = 5, .data = (const uint8_t *)"crash" };
static struct trial_blob reply;

static void start(void)
{
	scene_init(&scene);
	scene_cell(&scene, "trial", "trial", "");
	scene_start(&scene);
	scene_join(&scene);
}

static struct cell_pool *pool_open(void)
{
	struct cell_pool *pool = cell_pool_open(scene.call, "trial", CELL_POOL_ROUND_ROBIN);

	ck_assert_msg(pool, "%s", cell_error(scene.call)->text);
	return pool;
}

static struct cell_call *next_of(struct cell_pool *pool)
{
	struct cell_call *call = cell_pool_next(pool, scene.call);

	ck_assert_msg(call, "%s", cell_error(scene.call)->text);
	return call;
}

TEST(a_bad_request_kills_two_instances_and_no_more, .times = 3, .before = start,
     .after = scene_teardown)
{
	struct cell_pool *pool = _i == 2 ? pool_open() : NULL;
	struct trial_echo_future future;

	if (_i == 1) {
		future = trial_echo_start(scene.call, &poison);
		ck_assert_int_eq(trial_echo_wait(&future, &reply), CELL_UNAVAILABLE);
	} else {
		ck_assert_int_eq(trial_echo(pool ? next_of(pool) : scene.call, &poison,
					    &reply),
				 CELL_UNAVAILABLE);
	}
	must(trial_echo(scene.call, &empty, &reply));
	ck_assert_uint_eq(scene_instance(&scene, "trial").instance, 3);
	cell_pool_close(pool);
}

TEST(a_cell_serves_again_after_many_bad_requests, .before = start, .after = scene_teardown)
{
	for (int i = 0; i < 5; i++)
		ck_assert_int_lt(trial_crash(scene.call), 0);
	must(trial_echo(scene.call, &empty, &reply));
}

static void retire(struct cell_pool *pool)
{
	const struct core_retire_request all = { .cell = "trial" };
	struct core_instance_info info;

	must(core_retire(scene.call, &all, &info));
	while (cell_pool_size(pool) > 0)
		must(cell_sleep_ms(scene.call, 5));
}

TEST(a_pool_starts_its_retired_cell_again, .before = start, .after = scene_teardown)
{
	struct cell_pool *pool = pool_open();
	struct cell_call *early = next_of(pool);
	struct cell_pool_result *results;

	retire(pool);
	must(trial_once(next_of(pool), &empty, &reply));
	retire(pool);
	must(trial_once(early, &empty, &reply));
	retire(pool);
	ck_assert_int_eq(cell_pool_broadcast(pool, scene.call, &trial_service.methods[0],
					     &empty, &results),
			 1);
	ck_assert_msg(results[0].err == 0, "%s", results[0].text);
	cell_pool_close(pool);
}
