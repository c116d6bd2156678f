#include "vivaldi/talk.h"

#include <stdio.h>

#include "test.h"

#define MEMBERS 40

static struct nodes nodes;

static void setup(void)
{
	nodes_init(&nodes, 1);
}

static void teardown(void)
{
	nodes_deinit(&nodes);
}

/* Node I is I + 1 ms away, and there is a link to it. */
static void add_members(void)
{
	char name[16];

	for (int i = 0; i < MEMBERS; i++) {
		struct node *node;

		(void)snprintf(name, sizeof name, "%02d", i);
		node = nodes_add(&nodes, name);
		node->is_linked = true;
		ck_assert_int_eq(nodes_measured(&nodes, node, i + 1, 0), 0);
	}
	(void)nodes_estimate(&nodes);
}

TEST_DEFAULTS(.before = setup, .after = teardown);

TEST(alone_it_says_nothing)
{
	ck_assert_uint_eq(talk_pause_ms(&nodes), UINT64_MAX);
	ck_assert_ptr_null(talk_next(&nodes, 0));
	(void)nodes_add(&nodes, "a");
	ck_assert_uint_lt(talk_pause_ms(&nodes), UINT64_MAX);
	nodes_doubt(&nodes);
	ck_assert_uint_eq(talk_pause_ms(&nodes), UINT64_MAX);
	ck_assert_ptr_null(talk_next(&nodes, 0));
}

TEST(who_looks_for_its_place_speaks_more_often)
{
	uint64_t first, second;

	(void)nodes_add(&nodes, "a");
	first = talk_pause_ms(&nodes);
	second = talk_pause_ms(&nodes);
	ck_assert_uint_ge(first, TALK_SOON_MS * 3 / 4);
	ck_assert_uint_le(first, TALK_SOON_MS * 5 / 4);
	ck_assert_uint_ne(first, second);
	nodes.place.samples = TALK_SETTLED;
	nodes.place.coord.error = 0.1;
	ck_assert_uint_ge(talk_pause_ms(&nodes), TALK_LATER_MS * 3 / 4);
	/* Everything is elsewhere now. */
	nodes.place.coord.error = 1;
	ck_assert_uint_le(talk_pause_ms(&nodes), TALK_SOON_MS * 5 / 4);
}

TEST(half_of_the_words_go_to_near_nodes_and_the_rest_to_all)
{
	unsigned met[MEMBERS] = { 0 }, near = 0;

	add_members();
	for (unsigned i = 1; i <= 4000; i++) {
		int which;

		ck_assert_int_eq(sscanf(talk_next(&nodes, i)->name, "%d", &which), 1);
		met[which]++;
	}
	for (int i = 0; i < MEMBERS; i++) {
		near += i < 8 ? met[i] : 0;
		ck_assert_uint_ge(met[i], 20);
	}
	/* Half of them, and a fifth of the other half. */
	ck_assert(near > 2200 && near < 2600);
}

TEST(nodes_without_a_link_are_tried_now_and_then)
{
	unsigned n = 0;

	add_members();
	(void)nodes_add(&nodes, "stranger");
	for (unsigned i = 1; i <= 8000; i++)
		n += !talk_next(&nodes, i)->is_linked;
	ck_assert(n > 5 && n < 80);
}

TEST(who_asks_all_the_time_is_answered_once_a_second)
{
	struct node *node = nodes_add(&nodes, "a");
	unsigned n = 0;

	for (uint64_t now = 5; now < 10005; now++)
		n += talk_answers(node, now);
	ck_assert_uint_eq(n, 10);
}
