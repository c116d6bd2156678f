#include "vivaldi/nodes.h"

#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "test.h"

static struct nodes nodes;

static void setup(void)
{
	nodes_init(&nodes, 1);
}

static void teardown(void)
{
	nodes_deinit(&nodes);
}

static struct coordinate at(double x)
{
	return (struct coordinate){ .dimensions = COORDINATE_DIMENSIONS,
				    .position = { x },
				    .error = 0.1 };
}

/* A member that was measured often enough to go by that. */
static struct node *measured(const char *name, double rtt_ms)
{
	struct node *node = nodes_add(&nodes, name);

	for (int i = 0; i < TRIPS_MAX; i++)
		ck_assert_int_eq(nodes_measured(&nodes, node, rtt_ms, 0), 0);
	return node;
}

TEST_DEFAULTS(.before = setup, .after = teardown);

TEST(members_are_found_by_name)
{
	char name[NODE_NAME_MAX + 2];

	for (int i = 99; i >= 0; i -= 3) {
		(void)snprintf(name, sizeof name, "node%d", i);
		ck_assert_ptr_nonnull(nodes_add(&nodes, name));
		ck_assert_ptr_eq(nodes_add(&nodes, name), nodes_find(&nodes, name));
	}
	ck_assert_uint_eq(nodes.n, 34);
	ck_assert_uint_eq(nodes.n_members, 34);
	ck_assert_ptr_null(nodes_find(&nodes, "node4"));
	nodes_remove(&nodes, "node4");
	nodes_remove(&nodes, "node3");
	ck_assert_ptr_null(nodes_find(&nodes, "node3"));
	ck_assert_uint_eq(nodes.n_members, 33);
	for (size_t i = 1; i < nodes.n; i++)
		ck_assert_int_lt(strcmp(nodes.items[i - 1]->name, nodes.items[i]->name), 0);
	memset(name, 'n', sizeof name);
	name[sizeof name - 1] = 0;
	ck_assert_ptr_null(nodes_add(&nodes, name));
	ck_assert_ptr_null(nodes_add(&nodes, ""));
}

TEST(there_are_no_more_than_so_many)
{
	char name[16];

	for (int i = 0; i < NODES_MAX; i++) {
		(void)snprintf(name, sizeof name, "%05d", i);
		ck_assert_ptr_nonnull(nodes_add(&nodes, name));
	}
	ck_assert_ptr_null(nodes_add(&nodes, "one more"));
	nodes_remove(&nodes, "00007");
	ck_assert_ptr_nonnull(nodes_add(&nodes, "one more"));
}

TEST(members_that_are_not_confirmed_are_none)
{
	struct node *node = measured("a", 10);

	nodes_doubt(&nodes);
	ck_assert_uint_eq(nodes.n_members, 0);
	ck_assert_ptr_eq(nodes_add(&nodes, "a"), node);
	ck_assert_uint_eq(nodes.n_members, 1);
	/* And what was known of it still is. */
	ck_assert_uint_eq(node->trips.n, TRIPS_MAX);
}

TEST(an_estimate_stands_until_it_is_off_by_a_tenth)
{
	struct node *node = measured("a", 100);
	uint64_t changes;

	ck_assert(nodes_estimate(&nodes));
	ck_assert_double_eq_tol(node->way.rtt_ms, 100, 0.01);
	changes = node->changed;
	(void)measured("a", 109);
	ck_assert(!nodes_estimate(&nodes));
	ck_assert_double_eq_tol(node->way.rtt_ms, 100, 0.01);
	(void)measured("a", 111);
	ck_assert(nodes_estimate(&nodes));
	ck_assert_double_eq_tol(node->way.rtt_ms, 111, 0.1);
	ck_assert_uint_gt(node->changed, changes);
	/* On one machine a tenth is nothing. */
	(void)measured("b", 0.1);
	(void)nodes_estimate(&nodes);
	(void)measured("b", 0.14);
	ck_assert(!nodes_estimate(&nodes));
}

TEST(the_nearest_comes_first_and_the_unknown_last)
{
	struct choice choices[] = { { .name = "x" },      { .name = "far" },
				    { .name = "silent" }, { .name = "near" },
				    { .name = "here" },   { .name = "a" } };
	static const char *const order[] = { "here", "near", "far", "x", "silent", "a" };

	(void)measured("near", 5);
	(void)measured("far", 50);
	(void)nodes_add(&nodes, "silent");
	(void)nodes_estimate(&nodes);
	nodes_order(&nodes, "here", choices, 6);
	for (int i = 0; i < 6; i++)
		ck_assert_str_eq(choices[i].name, order[i]);
	ck_assert_double_eq_tol(choices[1].way.rtt_ms, 5, 0.01);
	ck_assert_double_eq(choices[5].way.rtt_ms, 0);
}

TEST(each_word_of_a_node_is_learnt_from_once)
{
	struct node *node = nodes_add(&nodes, "a");
	struct coordinate coord = at(20);

	/* Heard before it was measured: then it waits for that, but not for long. */
	ck_assert_int_eq(nodes_heard(&nodes, node, &coord, true, 1000, 1000), 0);
	ck_assert_uint_eq(nodes.place.samples, 0);
	ck_assert_int_eq(nodes_measured(&nodes, node, 20, 1500), 0);
	ck_assert_uint_eq(nodes.place.samples, 1);
	ck_assert_int_eq(nodes_measured(&nodes, node, 20, 2000), 0);
	ck_assert_uint_eq(nodes.place.samples, 1);
	ck_assert_int_eq(nodes_heard(&nodes, node, &coord, true, 3000, 3000), 0);
	ck_assert_uint_eq(nodes.place.samples, 2);
	ck_assert_uint_eq(nodes.place.rejected, 0);
}

TEST(one_that_never_stops_talking_has_no_more_weight)
{
	struct node *node = measured("a", 20);
	struct coordinate coord = at(20);

	for (uint64_t now = 5; now < 10005; now++)
		ck_assert_int_eq(nodes_heard(&nodes, node, &coord, true, now, now), 0);
	ck_assert_uint_eq(nodes.place.samples, 10);
}

TEST(what_makes_no_sense_changes_nothing)
{
	struct node *node = nodes_add(&nodes, "a");
	struct coordinate nowhere = at(NAN);

	ck_assert_int_eq(nodes_measured(&nodes, node, 4294967, 0), -EINVAL);
	ck_assert_int_eq(nodes_heard(&nodes, node, &nowhere, true, 0, 0), -EINVAL);
	ck_assert_uint_eq(nodes.place.rejected, 2);
	ck_assert(!node->has_coord && !node->trips.n);
	ck_assert(!nodes_estimate(&nodes));
}

TEST(who_speaks_for_himself_is_believed_rather_than_others)
{
	struct node *node = nodes_add(&nodes, "a");
	struct coordinate own = at(20), said = at(90), later = at(91);

	ck_assert_int_eq(nodes_heard(&nodes, node, &said, false, 500, 1000), 0);
	ck_assert_double_eq(node->coord.position[0], 90);
	/* Older news are none. */
	ck_assert_int_eq(nodes_heard(&nodes, node, &later, false, 400, 1000), 0);
	ck_assert_double_eq(node->coord.position[0], 90);
	ck_assert_int_eq(nodes_heard(&nodes, node, &own, true, 2000, 2000), 0);
	ck_assert_int_eq(nodes_heard(&nodes, node, &said, false, 3000, 3000), 0);
	ck_assert_double_eq(node->coord.position[0], 20);
	/* Unless it has been silent for long. */
	ck_assert_int_eq(nodes_heard(&nodes, node, &said, false, 900000, 900000), 0);
	ck_assert_double_eq(node->coord.position[0], 90);
	/* Nothing is learnt from hearsay. */
	ck_assert_int_eq(nodes_measured(&nodes, node, 20, 900000), 0);
	ck_assert_uint_eq(nodes.place.samples, 0);
}
