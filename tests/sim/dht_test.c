/*
 * The scenes of dht-sim on a small DHT, with the same bounds. Those that measure time or need
 * many values to mean anything are left to that program.
 */
#include "dht/kad/node.h"
#include "tests/dht/scenes.h"

#include "test.h"

static struct latency *latency;
static struct stage stage = { .n_values = 40, .n_gets = 600, .hours = 2, .is_quiet = true };

/* The nodes join once. Each test is a fork, and so has its own copy of them. */
__attribute__((constructor)) static void nodes_join(void)
{
	latency = latency_internet(100, 1);
	stage.net = net_new(1, latency);
	stage_set(&stage, 250);
}

static void play(const char *name)
{
	const struct scene *scene = scenes;

	while (strcmp(scene->name, name) != 0)
		scene++;
	scene->run(&stage);
	ck_assert_uint_eq(stage.n_missed, 0);
}

#define SCENE(claim, name)                                                                   \
	TEST(claim, .timeout_s = 100)                                                        \
	{                                                                                    \
		play(name);                                                                  \
	}

SCENE(gets_are_short_and_lookups_find_the_closest, "lookup")
SCENE(caches_spare_the_holders_of_a_hot_key, "hot")
SCENE(a_missing_key_is_not_found_within_two_seconds, "missing")
SCENE(a_value_ends_with_its_ttl, "expiry")
SCENE(one_of_a_hundred_writers_wins, "cas")
SCENE(half_of_the_nodes_may_die, "death-50")
SCENE(the_newest_version_wins_after_a_partition, "partition")
SCENE(a_fifth_of_the_nodes_may_mislead, "adversaries")
SCENE(a_crowd_cannot_hide_a_key, "sybil")
SCENE(values_outlive_their_holders, "churn")
