/* Several directories that tell each other what they know, over a network that loses parcels.
 */
#include "nucleus/directory/exchange.h"

#include <cell/cell.h>
#include <cell/internal/label.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "chance.h"
#include "test.h"

#define NODES 4

static const char *const names[NODES] = { "a", "b", "c", "d" };
static struct directory *nodes[NODES];
static struct cell_arena arena;
static uint64_t now_ms;
static size_t bytes_sent, largest;
static unsigned loss; /* of 100 */

struct parcel {
	struct parcel *next;
	unsigned from, to;
	size_t len;
	uint8_t bytes[];
};
static struct parcel *first, **last = &first;

static unsigned number_of(const char *name)
{
	return (unsigned)(name[0] - 'a');
}

static void send(void *userdata, const char *to, const uint8_t *bytes, size_t len)
{
	struct parcel *parcel = malloc(sizeof *parcel + len);

	ck_assert_uint_le(len, EXCHANGE_PARCEL_MAX);
	*parcel = (struct parcel){ .from = number_of(userdata),
				   .to = number_of(to),
				   .len = len };
	memcpy(parcel->bytes, bytes, len);
	*last = parcel;
	last = &parcel->next;
	bytes_sent += len;
	largest = len > largest ? len : largest;
}

static struct exchange_out out_of(unsigned i)
{
	return (struct exchange_out){ send, (void *)(uintptr_t)names[i] };
}

static void deliver(void)
{
	for (struct parcel *parcel; (parcel = first);) {
		struct exchange_out out = out_of(parcel->to);
		struct cell_error err = { 0 };

		first = parcel->next;
		last = first ? last : &first;
		if (draw(100) >= loss)
			ck_assert_ok(exchange_take(nodes[parcel->to], names[parcel->from],
						   parcel->bytes, parcel->len, &out, &err),
				     &err);
		free(parcel);
	}
}

static void node_start(unsigned i, uint64_t incarnation)
{
	directory_free(nodes[i]);
	nodes[i] = directory_new(names[i], incarnation, incarnation * 1000, now_ms);
	for (unsigned k = 0; k < NODES; k++)
		ck_assert_int_eq(directory_node_state(nodes[i], names[k],
						      NUCLEUS_NODE_STATE_ALIVE, now_ms),
				 0);
	directory_refill_begin(nodes[i]);
	directory_refill_end(nodes[i]);
}

static void setup(void)
{
	draw_state = 1;
	loss = 0;
	bytes_sent = largest = 0;
	now_ms = 10000;
	cell_arena_init(&arena, 0);
	for (unsigned i = 0; i < NODES; i++)
		node_start(i, 1000);
}

static void teardown(void)
{
	for (unsigned i = 0; i < NODES; i++) {
		directory_free(nodes[i]);
		nodes[i] = NULL;
	}
	cell_arena_deinit(&arena);
}

static void put(unsigned i, uint64_t id, uint32_t connections)
{
	char cell[32];

	(void)snprintf(cell, sizeof cell, "cell%u", (unsigned)(id % 7));
	ck_assert_int_eq(directory_put(nodes[i],
				       &(struct directory_instance){
					       .cell = cell,
					       .instance = id,
					       .health = NUCLEUS_HEALTH_PASSING,
					       .connections = connections,
					       .reason = "" }),
			 0);
}

/* Each tells one other what changed, and all hear of it but for what gets lost. */
static void gossip(void)
{
	for (unsigned i = 0; i < NODES; i++) {
		uint8_t rumour[8192];
		size_t len = exchange_rumour(nodes[i], now_ms, rumour, sizeof rumour);
		bool is_behind;

		for (unsigned k = 0; len && k < NODES; k++)
			if (k != i && draw(100) >= loss)
				(void)exchange_hear(nodes[k], rumour, len, &is_behind);
	}
}

static void compare_all(void)
{
	for (unsigned i = 0; i < NODES; i++)
		for (unsigned k = 0; k < NODES; k++) {
			struct exchange_out out = out_of(i);

			if (k != i)
				exchange_compare(nodes[i], names[k], &out);
			deliver();
		}
}

static int by_place(const void *a, const void *b)
{
	const struct nucleus_entry *x = a, *y = b;
	int node = strcmp(x->node, y->node);

	return node ? node : x->instance < y->instance ? -1 : x->instance > y->instance;
}

/* All that NODE knows, as text. */
static char *all_of(unsigned i)
{
	struct nucleus_entry *entries;
	size_t n, size;
	char *text;
	FILE *file = open_memstream(&text, &size);

	ck_assert_int_eq(directory_find(nodes[i],
					&(struct nucleus_query){ .cell = "", .node = "" },
					&arena, &entries, &n),
			 0);
	qsort(entries, n, sizeof entries[0], by_place);
	for (size_t k = 0; k < n; k++)
		fprintf(file, "%s/%s/%" PRIu64 " %d %u\n", entries[k].node, entries[k].cell,
			entries[k].instance, (int)entries[k].health, entries[k].connections);
	ck_assert_int_eq(fclose(file), 0);
	return text;
}

static void assert_equal(void)
{
	char *all = all_of(0);

	for (unsigned i = 1; i < NODES; i++) {
		char *other = all_of(i);

		ck_assert_msg(strcmp(all, other) == 0, "%s knows something else than %s",
			      names[i], names[0]);
		free(other);
	}
	free(all);
}

static size_t count(unsigned i)
{
	struct nucleus_entry *entries;
	size_t n;

	ck_assert_int_eq(directory_find(nodes[i],
					&(struct nucleus_query){ .cell = "", .node = "" },
					&arena, &entries, &n),
			 0);
	return n;
}

/* ----
 * -----------------------------------------------------------------------------------------
 */

TEST_DEFAULTS(.before = setup, .after = teardown, .timeout_s = 30);

TEST(a_rumour_is_enough_for_who_missed_none)
{
	put(0, 1, 0);
	gossip();
	put(0, 2, 0);
	directory_remove(nodes[0], 1);
	gossip();
	ck_assert_uint_eq(bytes_sent, 0);
	ck_assert_uint_eq(count(3), 1);
	assert_equal();
	/* Nothing changed: nothing is said but the sums. */
	compare_all();
	ck_assert_uint_eq(bytes_sent, NODES * (NODES - 1) * 9);
}

TEST(whoever_missed_much_gets_only_that)
{
	for (uint64_t id = 1; id <= 10000; id++)
		put(0, id, 0);
	compare_all();
	assert_equal();
	ck_assert_uint_eq(count(2), 10000);
	bytes_sent = largest = 0;
	put(0, 5000, 7);
	directory_remove(nodes[0], 6000);
	compare_all();
	assert_equal();
	ck_assert_uint_eq(count(2), 9999);
	ck_assert_uint_lt(largest, 400);
}

TEST(removals_that_are_not_remembered_are_found_all_the_same)
{
	for (uint64_t id = 1; id <= 3000; id++)
		put(0, id, 0);
	compare_all();
	for (uint64_t id = 1; id <= 2000; id++)
		directory_remove(nodes[0], id);
	/* These push the removals out of the log. */
	for (uint64_t i = 0; i <= DIRECTORY_LOG; i++)
		put(0, 3000, (uint32_t)(1 + i % 2 * 8));
	ck_assert_uint_eq(count(1), 3000);
	compare_all();
	ck_assert_uint_eq(count(1), 1000);
	assert_equal();
}

/* Nothing that still runs is away for a moment. */
TEST(a_nucleus_that_starts_again_takes_nothing_away)
{
	struct nucleus_entry entry;
	const struct nucleus_query all = { .cell = "", .node = "" };
	uint64_t index;
	unsigned n_gone = 0;

	for (uint64_t id = 1; id <= 2000; id++)
		put(0, id, 0);
	compare_all();
	index = directory_index(nodes[1]);
	node_start(0, 2000);
	for (uint64_t id = 2; id <= 2000; id++)
		put(0, id, 0);
	gossip();
	compare_all();
	assert_equal();
	ck_assert_uint_eq(count(1), 1999);
	while (directory_next(nodes[1], &all, &index, &arena, &entry) == DIRECTORY_CHANGE)
		if (entry.kind == NUCLEUS_ENTRY_KIND_GONE) {
			ck_assert_uint_eq(entry.instance, 1);
			n_gone++;
		}
	ck_assert_uint_eq(n_gone, 1);
}

TEST(a_nucleus_whose_clock_went_back_is_believed)
{
	put(0, 1, 0);
	compare_all();
	node_start(0, 500);
	put(0, 2, 0);
	compare_all();
	compare_all();
	assert_equal();
	ck_assert_uint_eq(count(3), 1);
}

/* What somebody says who has INCARNATION as the start of the node "a", which has nothing. */
static void lie(uint64_t incarnation)
{
	struct directory *liar = directory_new("a", incarnation, 1, now_ms);
	uint8_t rumour[8192];
	bool is_behind;
	size_t len;

	directory_refill_begin(liar);
	ck_assert_int_eq(directory_put(liar, &(struct directory_instance){ .cell = "none",
									   .instance = 9,
									   .reason = "" }),
			 0);
	directory_refill_end(liar);
	len = exchange_rumour(liar, now_ms, rumour, sizeof rumour);
	ck_assert_uint_gt(len, 0);
	for (unsigned i = 1; i < NODES; i++)
		(void)exchange_hear(nodes[i], rumour, len, &is_behind);
	directory_free(liar);
}

static void pass(uint64_t ms)
{
	now_ms += ms;
	for (unsigned i = 0; i < NODES; i++)
		(void)directory_tick(nodes[i], now_ms, false);
}

TEST(the_last_word_on_a_table_is_its_owners)
{
	const uint64_t highest = 1000 + UINT64_C(24) * 3600 * 1000;

	put(0, 1, 0);
	gossip();
	/* Beyond what any clock shows it is not even looked at; this would be for ever. */
	lie(UINT64_MAX);
	lie(highest + 1000);
	ck_assert_uint_eq(count(3), 1);
	/* What is just possible counts until the owner hears of it. */
	lie(highest);
	pass(10);
	compare_all();
	compare_all();
	ck_assert_uint_eq(count(3), 1);
	put(0, 2, 0);
	compare_all();
	ck_assert_uint_eq(count(3), 2);
	assert_equal();
}

TEST(whatever_gets_lost_all_are_equal_in_the_end)
{
	for (unsigned seed = 1; seed <= 30; seed++) {
		draw_state = seed;
		loss = 40;
		for (unsigned step = 0; step < 300; step++) {
			unsigned i = draw(NODES);

			now_ms += 200;
			if (draw(3))
				put(i, 1 + draw(40), draw(50));
			else
				directory_remove(nodes[i], 1 + draw(40));
			if (draw(4) == 0)
				gossip();
			if (draw(20) == 0) {
				struct exchange_out out = out_of(i);

				exchange_repair(nodes[i], &out);
				exchange_compare(nodes[i],
						 names[(i + 1 + draw(NODES - 1)) % NODES],
						 &out);
				deliver();
			}
			if (draw(150) == 0)
				node_start(i, 1000 + now_ms);
		}
		loss = 0;
		compare_all();
		compare_all();
		assert_equal();
	}
}

/* ---- nodes that vanish ----------------------------------------------------- */

/* Of what runs on NODE, as node I sees it. */
static enum nucleus_health health(unsigned i, const char *node)
{
	const struct nucleus_query query = { .cell = "", .node = node };
	struct nucleus_entry *entries;
	size_t n;

	ck_assert_int_eq(directory_find(nodes[i], &query, &arena, &entries, &n), 0);
	ck_assert_uint_eq(n, 1);
	return entries[0].health;
}

TEST(the_instances_of_a_dead_node_are_suspected_then_gone)
{
	const char *node;
	struct cell_error err;

	put(0, 7, 0);
	put(1, 7, 0);
	compare_all();
	ck_assert_int_eq(directory_resolve(nodes[2], "cell0", &node, &err), 0);
	directory_node_rtt(nodes[2], "b", 1000);
	directory_node_rtt(nodes[2], "a", 10000);
	ck_assert_int_eq(directory_resolve(nodes[2], "cell0", &node, &err), 0);
	ck_assert_str_eq(node, "b");
	/* Before anybody suspects it, the link to it is gone. */
	directory_node_linked(nodes[2], "b", false);
	ck_assert_int_eq(directory_resolve(nodes[2], "cell0", &node, &err), 0);
	ck_assert_str_eq(node, "a");
	ck_assert_int_eq(health(2, "b"), NUCLEUS_HEALTH_SUSPECT);
	directory_node_linked(nodes[2], "b", true);
	ck_assert_int_eq(health(2, "b"), NUCLEUS_HEALTH_PASSING);
	ck_assert_int_eq(directory_resolve(nodes[2], "cell0", &node, &err), 0);
	ck_assert_str_eq(node, "b");
	ck_assert_int_eq(directory_node_state(nodes[2], "b", NUCLEUS_NODE_STATE_DEAD, now_ms),
			 0);
	ck_assert_int_eq(directory_resolve(nodes[2], "cell0", &node, &err), 0);
	ck_assert_str_eq(node, "a");
	ck_assert_uint_eq(count(2), 2);
	/* Not before the lease is over, and not at all when most vanished together. */
	ck_assert_uint_eq(directory_tick(nodes[2], now_ms + 14999, false), now_ms + 15000);
	ck_assert_uint_eq(count(2), 2);
	ck_assert_uint_eq(directory_tick(nodes[2], now_ms + 15000, true), UINT64_MAX);
	ck_assert_uint_eq(count(2), 2);
	ck_assert_uint_eq(directory_tick(nodes[2], now_ms + 15000, false), UINT64_MAX);
	ck_assert_uint_eq(count(2), 1);
	/* Others still know its table, and it is dead: nobody brings it back. */
	compare_all();
	ck_assert_uint_eq(count(2), 1);
	ck_assert_int_eq(directory_node_state(nodes[2], "b", NUCLEUS_NODE_STATE_ALIVE,
					      now_ms),
			 0);
	compare_all();
	ck_assert_uint_eq(count(2), 2);
	assert_equal();
	directory_node_drop(nodes[2], "b");
	ck_assert_uint_eq(count(2), 1);
}

static enum nucleus_node_state listed_state(unsigned of, unsigned i)
{
	struct nucleus_node *listed;
	size_t n;

	ck_assert_int_eq(directory_nodes(nodes[of], now_ms, &arena, &listed, &n), 0);
	ck_assert_uint_gt(n, i);
	return listed[i].state;
}

TEST(when_most_vanish_nobody_waits_for_them_and_nothing_is_forgotten)
{
	struct cell_error err;
	const char *node;

	put(0, 7, 0);
	compare_all();
	ck_assert_int_eq(directory_node_state(nodes[2], "a", NUCLEUS_NODE_STATE_SUSPECTED,
					      now_ms),
			 0);
	(void)directory_tick(nodes[2], now_ms, false);
	ck_assert_int_eq(directory_resolve(nodes[2], "cell0", &node, &err), 0);
	ck_assert_int_eq(listed_state(2, 1), NUCLEUS_NODE_STATE_SUSPECTED);
	(void)directory_tick(nodes[2], now_ms + 60000, true);
	ck_assert_int_eq(directory_resolve(nodes[2], "cell0", &node, &err), CELL_UNAVAILABLE);
	ck_assert_str_eq(err.text, "cell0 is on a, which does not answer");
	ck_assert_int_eq(listed_state(2, 1), NUCLEUS_NODE_STATE_DEAD);
	ck_assert_uint_eq(count(2), 1);
	ck_assert_int_eq(directory_node_state(nodes[2], "a", NUCLEUS_NODE_STATE_ALIVE,
					      now_ms),
			 0);
	ck_assert_int_eq(directory_resolve(nodes[2], "cell0", &node, &err), 0);
}

TEST(routes_do_not_change_for_a_tenth)
{
	const char *node;
	unsigned n_changes = 0, is_b = 0;

	put(0, 7, 0);
	put(1, 7, 0);
	compare_all();
	for (unsigned i = 0; i < 1000; i++) {
		directory_node_rtt(nodes[2], "a", 10000 + draw(900));
		directory_node_rtt(nodes[2], "b", 10000 + draw(900));
		ck_assert_int_eq(directory_resolve(nodes[2], "cell0", &node, NULL), 0);
		n_changes += i && (node[0] == 'b') != is_b;
		is_b = node[0] == 'b';
	}
	ck_assert_uint_eq(n_changes, 0);
	/* One that was late for once is not far away. */
	directory_node_rtt(nodes[2], is_b ? "b" : "a", 10000);
	directory_node_measured(nodes[2], is_b ? "b" : "a", 15000);
	ck_assert_int_eq(directory_resolve(nodes[2], "cell0", &node, NULL), 0);
	ck_assert_uint_eq(node[0] == 'b', is_b);
	directory_node_rtt(nodes[2], "a", 5000);
	ck_assert_int_eq(directory_resolve(nodes[2], "cell0", &node, NULL), 0);
	ck_assert_str_eq(node, "a");
	directory_node_rtt(nodes[2], "b", 2000);
	ck_assert_int_eq(directory_resolve(nodes[2], "cell0", &node, NULL), 0);
	ck_assert_str_eq(node, "b");
}

/* ---- singletons ------------------------------------------------------------ */

static void put_singleton(unsigned i, uint64_t id, unsigned flags, uint64_t started_ms)
{
	ck_assert_int_eq(directory_put(nodes[i],
				       &(struct directory_instance){
					       .cell = "one",
					       .instance = id,
					       .flags = flags | DIRECTORY_SINGLETON,
					       .started_ms = started_ms,
					       .reason = "" }),
			 0);
}

TEST(who_has_not_heard_all_does_not_say_that_a_cell_is_nowhere)
{
	struct cell_error err = { 0 };
	const char *node;

	put(1, 7, 0);
	directory_partial(nodes[0], true);
	ck_assert_str_eq(directory_unheard(nodes[0], false), "");
	ck_assert_int_eq(directory_resolve(nodes[0], "cell0", &node, &err), CELL_UNAVAILABLE);
	directory_partial(nodes[0], false);
	ck_assert_int_eq(directory_resolve(nodes[0], "cell0", &node, &err), CELL_UNAVAILABLE);
	for (unsigned i = 1; i < NODES; i++)
		directory_node_linked(nodes[0], names[i], i == 2);
	ck_assert_str_eq(directory_unheard(nodes[0], true), "c");
	ck_assert_ptr_nonnull(strstr(err.text, "has not reported yet"));
	compare_all();
	ck_assert_ptr_null(directory_unheard(nodes[0], false));
	ck_assert_int_eq(directory_resolve(nodes[0], "cell0", &node, &err), 0);
	ck_assert_int_eq(directory_resolve(nodes[0], "else", &node, &err), CELL_NOT_FOUND);
}

TEST(a_node_that_says_nothing_is_waited_for_so_long_and_no_longer)
{
	struct cell_error err = { 0 };
	const char *node;

	/* A gateway that never says who belongs, and then who never says what it has. */
	directory_partial(nodes[0], true);
	ck_assert_uint_eq(directory_tick(nodes[0], now_ms, false),
			  now_ms + DIRECTORY_PARTIAL_MS);
	(void)directory_tick(nodes[0], now_ms + DIRECTORY_PARTIAL_MS, false);
	ck_assert_str_ne(directory_unheard(nodes[0], false), "");
	(void)directory_tick(nodes[0], now_ms + DIRECTORY_UNHEARD_MS, false);
	ck_assert_ptr_null(directory_unheard(nodes[0], false));
	/* All others may be there, and this node cut off. What it has itself it may start. */
	ck_assert_int_eq(directory_resolve(nodes[0], "cell0", &node, &err), CELL_UNAVAILABLE);
	ck_assert_ptr_nonnull(strstr(err.text, "no other node"));
	put(0, 7, 0);
	ck_assert_int_eq(directory_resolve(nodes[0], "cell0", &node, &err), CELL_NOT_FOUND);
}

TEST(a_users_singleton_ignores_the_shipped_cell_of_its_name)
{
	const uint64_t offer = directory_offer_id("one");
	const char *node, *cell;

	put_singleton(1, offer, DIRECTORY_OFFER | DIRECTORY_SHIPPED, 0);
	put_singleton(1, 9, DIRECTORY_YIELDS, 500);
	compare_all();
	ck_assert_int_eq(directory_resolve_namesake(nodes[0], "one", &node, NULL),
			 CELL_NOT_FOUND);

	put_singleton(2, offer, DIRECTORY_OFFER, 0);
	put_singleton(3, offer, DIRECTORY_OFFER, 0);
	compare_all();
	ck_assert_int_eq(directory_resolve_namesake(nodes[0], "one", &node, NULL), 0);
	ck_assert_str_eq(node, "c");
	ck_assert_int_eq(directory_resolve_namesake(nodes[2], "one", &node, NULL),
			 CELL_NOT_FOUND);
	ck_assert_ptr_null(directory_elsewhere(nodes[2], "one"));

	put_singleton(2, 4, 0, 600);
	compare_all();
	ck_assert_uint_eq(directory_surplus(nodes[2], &cell, &node), 0);
}

TEST(a_singleton_has_one_place_for_all)
{
	const char *node, *cell;

	for (unsigned i = 1; i < NODES; i++)
		put_singleton(i, directory_offer_id("one"), DIRECTORY_OFFER, 0);
	compare_all();
	/* Nobody runs it yet. */
	ck_assert_int_eq(directory_resolve(nodes[0], "one", &node, NULL), 0);
	ck_assert_str_eq(node, "b");
	ck_assert_int_eq(directory_resolve(nodes[1], "one", &node, NULL), CELL_NOT_FOUND);
	ck_assert_int_eq(directory_resolve(nodes[2], "one", &node, NULL), 0);
	ck_assert_str_eq(node, "b");
	put_singleton(3, 9, 0, 500);
	compare_all();
	ck_assert_int_eq(directory_resolve(nodes[1], "one", &node, NULL), 0);
	ck_assert_str_eq(node, "d");
	/* Two of them, after a partition: the younger one has to go. */
	put_singleton(2, 4, 0, 600);
	compare_all();
	ck_assert_uint_eq(directory_surplus(nodes[3], &cell, &node), 0);
	ck_assert_uint_eq(directory_surplus(nodes[2], &cell, &node), 4);
	ck_assert_str_eq(cell, "one");
	ck_assert_str_eq(node, "d");
}

/* ---- bytes that nobody wrote like that ------------------------------------- */

static size_t count_of(unsigned i, const char *node)
{
	struct nucleus_entry *entries;
	size_t n;

	ck_assert_int_eq(directory_find(nodes[i],
					&(struct nucleus_query){ .cell = "", .node = node },
					&arena, &entries, &n),
			 0);
	return n;
}

static void a_second_passes(void)
{
	now_ms += 1000;
	for (unsigned i = 0; i < NODES; i++)
		(void)directory_tick(nodes[i], now_ms, false);
}

/* COUNT instances that say of themselves as much as they may. */
static void put_large(unsigned i, unsigned count)
{
	struct nucleus_label labels[TAGS_MAX - 1];
	char keys[TAGS_MAX][3], value[LABEL_WORD_MAX + 1];
	struct cell_error err;
	struct tags *tags;

	(void)snprintf(value, sizeof value, "%0120d", 0);
	for (int k = 0; k < TAGS_MAX - 1; k++) {
		(void)snprintf(keys[k], sizeof keys[k], "%c", 'a' + k);
		labels[k] = (struct nucleus_label){ .key = keys[k], .value = value };
	}
	ck_assert_ok(tags_new(&tags, labels, TAGS_MAX - 1, NULL, 0, &err), &err);
	for (unsigned id = 1; id <= count; id++)
		ck_assert_int_eq(directory_put(nodes[i],
					       &(struct directory_instance){ .cell = "large",
									     .instance = id,
									     .reason = "",
									     .tags = tags }),
				 0);
	free(tags);
}

TEST(who_claims_too_much_takes_no_room_from_others)
{
	const size_t large = 120 * (TAGS_MAX - 1);
	unsigned count = (unsigned)(DIRECTORY_BYTES_MAX / 4 * 3 / large);

	put_large(1, count);
	for (size_t known = 1, before = 0; known > before; known = count_of(0, "b")) {
		struct exchange_out out = out_of(0);

		before = known;
		a_second_passes();
		exchange_compare(nodes[0], "b", &out);
		deliver();
	}
	ck_assert_uint_gt(count_of(0, "b"), 1000);
	ck_assert_uint_lt(count_of(0, "b") * large,
			  DIRECTORY_BYTES_MAX / 2 + DIRECTORY_BYTES_MAX / 2 / NODES);

	for (unsigned id = 1; id <= 1000; id++)
		put(2, id, 0);
	compare_all();
	ck_assert_uint_eq(count_of(0, "c"), 1000);

	/* What is gone makes room. */
	for (unsigned id = 1; id <= count; id++)
		directory_remove(nodes[1], id);
	a_second_passes();
	compare_all();
	ck_assert_uint_eq(count_of(0, "b"), 0);
}

TEST(who_asks_without_end_is_answered_within_limits)
{
	/* All of b's table, from the start. */
	static const uint8_t want[] = { 0x57, 1, 'b', 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0,
					0,    0, 0,   0, 0, 0, 0, 0, 0, 0, 0, 0, 0 };
	struct exchange_out out = out_of(1);
	struct cell_error err;

	put_large(1, 100);
	for (int i = 0; i < 1000; i++) {
		ck_assert_int_eq(exchange_take(nodes[1], "a", want, sizeof want, &out, &err),
				 0);
		deliver();
	}
	ck_assert_uint_le(bytes_sent, EXCHANGE_ANSWERS_PER_S + EXCHANGE_ANSWER_MAX);
	bytes_sent = 0;
	ck_assert_int_eq(exchange_take(nodes[1], "c", want, sizeof want, &out, &err), 0);
	ck_assert_uint_gt(bytes_sent, 0);
	a_second_passes();
	bytes_sent = 0;
	ck_assert_int_eq(exchange_take(nodes[1], "a", want, sizeof want, &out, &err), 0);
	ck_assert_uint_gt(bytes_sent, 0);
	deliver();
}

TEST(damaged_parcels_change_nothing_that_is_ones_own)
{
	uint8_t rumour[8192], damaged[sizeof rumour];
	size_t len;
	bool is_behind;

	put(0, 1, 0);
	put(0, 2, 5);
	put(1, 9, 0);
	len = exchange_rumour(nodes[0], now_ms, rumour, sizeof rumour);
	ck_assert_uint_gt(len, 0);
	for (size_t cut = 0; cut < len; cut++)
		ck_assert_uint_eq(exchange_hear(nodes[1], rumour, cut, &is_behind), 0);
	for (unsigned i = 0; i < 20000; i++) {
		memcpy(damaged, rumour, len);
		for (unsigned k = 0; k < 1 + i % 3; k++)
			damaged[draw((unsigned)len)] = (uint8_t)draw(256);
		(void)exchange_hear(nodes[1], damaged, len, &is_behind);
	}
	ck_assert(directory_has(nodes[1], 9));
	ck_assert(!directory_has(nodes[1], 1));
}
