#include "nucleus/directory/exchange.h"
#include "nucleus/directory/place.h"

#include <cell/cell.h>
#include <stdio.h>
#include <string.h>

#include "test.h"

static struct directory *here, *there;
static struct cell_arena arena;
static struct cell_error err;

static struct directory *start(const char *node)
{
	struct directory *directory = directory_new(node, 1000, 1, 0);

	ck_assert_ptr_nonnull(directory);
	ck_assert_int_eq(directory_node_state(directory, "here", NUCLEUS_NODE_STATE_ALIVE, 0),
			 0);
	ck_assert_int_eq(directory_node_state(directory, "there", NUCLEUS_NODE_STATE_ALIVE,
					      0),
			 0);
	return directory;
}

static void setup(void)
{
	here = start("here");
	there = start("there");
	cell_arena_init(&arena, 0);
}

static void teardown(void)
{
	directory_free(here);
	directory_free(there);
	cell_arena_deinit(&arena);
}

/* ID 0: it knows the cell. */
static void put(struct directory *directory, uint64_t id, uint32_t connections,
		uint64_t started_ms)
{
	const struct directory_instance instance = {
		.cell = "greeter",
		.instance = id ? id : directory_offer_id("greeter"),
		.flags = id ? 0 : DIRECTORY_OFFER,
		.health = id ? NUCLEUS_HEALTH_PASSING : NUCLEUS_HEALTH_UNKNOWN,
		.connections = connections,
		.started_ms = started_ms,
		.reason = "",
	};

	ck_assert_int_eq(directory_put(directory, &instance), 0);
}

/* What THERE has is known here. */
static void tell(void)
{
	uint8_t rumour[4096];
	bool is_behind;
	size_t len;

	directory_refill_begin(there);
	put(there, 0, 0, 0);
	put(there, 1, 0, 100);
	put(there, 2, 5, 200);
	directory_refill_end(there);
	len = exchange_rumour(there, 10000, rumour, sizeof rumour);
	ck_assert_uint_ne(exchange_hear(here, rumour, len, &is_behind), 0);
}

static int nodes_for(struct nucleus_deploy_request request, struct place_node **nodes,
		     size_t *n)
{
	request.cell = request.cell ? request.cell : "greeter";
	request.node = request.node ? request.node : "";
	request.near = "";
	return place_nodes(here, &request, &arena, nodes, n, &err);
}

TEST_DEFAULTS(.before = setup, .after = teardown);

TEST(instances_are_spread)
{
	struct place_node *nodes, *next;
	size_t n;

	put(here, 0, 0, 0);
	tell();
	ck_assert_int_eq(nodes_for((struct nucleus_deploy_request){ 0 }, &nodes, &n), 0);
	ck_assert_uint_eq(n, 2);
	for (unsigned i = 0; i < 2; i++) {
		next = place_next(nodes, n, false);
		ck_assert_str_eq(next->name, "here");
		next->of_cell++;
		next->of_all++;
	}
	/* Two and two: nearer is better, and who refused is out. */
	next = place_next(nodes, n, false);
	ck_assert_str_eq(next->name, "here");
	next->is_refused = true;
	next = place_next(nodes, n, false);
	ck_assert_str_eq(next->name, "there");
	next->is_refused = true;
	ck_assert_ptr_null(place_next(nodes, n, false));
}

TEST(near_goes_before_empty)
{
	struct place_node nodes[] = { { .name = "far", .rtt_us = 9000 },
				      { .name = "near", .rtt_us = 100, .of_cell = 9 },
				      { .name = "unknown" } };

	ck_assert_str_eq(place_next(nodes, 3, true)->name, "near");
	ck_assert_str_eq(place_next(nodes, 3, false)->name, "far");
}

TEST(what_is_missing_is_said)
{
	const struct nucleus_label label = { "zone", "b" };
	struct place_node *nodes;
	size_t n;

	tell();
	ck_assert_int_eq(nodes_for((struct nucleus_deploy_request){ .cell = "bank" }, &nodes,
				   &n),
			 CELL_NOT_FOUND);
	ck_assert_ptr_nonnull(strstr(err.text, "knows a cell 'bank'"));
	ck_assert_int_eq(nodes_for((struct nucleus_deploy_request){ .node = "x" }, &nodes,
				   &n),
			 CELL_NOT_FOUND);
	ck_assert_ptr_nonnull(strstr(err.text, "no node 'x'"));
	ck_assert_int_eq(nodes_for((struct nucleus_deploy_request){ .node = "here" }, &nodes,
				   &n),
			 CELL_NOT_FOUND);
	ck_assert_ptr_nonnull(strstr(err.text, "here does not know greeter"));
	ck_assert_int_eq(directory_node_state(here, "there", NUCLEUS_NODE_STATE_DEAD, 1), 0);
	ck_assert_int_eq(nodes_for((struct nucleus_deploy_request){ .node = "there" }, &nodes,
				   &n),
			 CELL_UNAVAILABLE);
	ck_assert_ptr_nonnull(strstr(err.text, "there does not answer"));
	ck_assert_int_eq(directory_node_state(here, "there", NUCLEUS_NODE_STATE_ALIVE, 2), 0);
	ck_assert_int_eq(nodes_for((struct nucleus_deploy_request){ .n_labels = 1,
								    .labels = &label },
				   &nodes, &n),
			 CELL_FAILED_PRECONDITION);
	ck_assert_ptr_nonnull(strstr(err.text, "labels = zone=b"));
}

static const char *order_of(struct nucleus_withdraw_request request)
{
	struct place_instance *spare;
	static char order[64];
	size_t n;

	request.cell = "greeter";
	request.node = request.node ? request.node : "";
	order[0] = '\0';
	if (place_spare(here, &request, &arena, &spare, &n, &err))
		return cell_status_name(err.code);
	for (size_t i = 0; i < n; i++)
		(void)snprintf(order + strlen(order), sizeof order - strlen(order),
			       "%s%s/%" PRIu64, i ? " " : "", spare[i].node,
			       spare[i].instance);
	return order;
}

TEST(the_emptiest_go_first_then_the_youngest)
{
	ck_assert_str_eq(order_of((struct nucleus_withdraw_request){ 0 }), "NOT_FOUND");
	put(here, 0, 0, 0);
	put(here, 2, 0, 300);
	tell();
	ck_assert_str_eq(order_of((struct nucleus_withdraw_request){ 0 }),
			 "here/2 there/1 there/2");
	ck_assert_str_eq(order_of((struct nucleus_withdraw_request){ .count = 1 }), "here/2");
	ck_assert_str_eq(order_of((struct nucleus_withdraw_request){ .node = "there",
								     .count = 1 }),
			 "there/1");
	/* Each node counts for itself. */
	ck_assert_str_eq(order_of((struct nucleus_withdraw_request){ .instance = 2 }),
			 "INVALID_ARGUMENT");
	ck_assert_str_eq(order_of((struct nucleus_withdraw_request){ .node = "there",
								     .instance = 2 }),
			 "there/2");
	ck_assert_str_eq(order_of((struct nucleus_withdraw_request){ .node = "x" }),
			 "NOT_FOUND");
	ck_assert_ptr_nonnull(strstr(err.text, "no node 'x'"));
	ck_assert_int_eq(directory_node_state(here, "there", NUCLEUS_NODE_STATE_DEAD, 1), 0);
	ck_assert_str_eq(order_of((struct nucleus_withdraw_request){ .node = "there" }),
			 "UNAVAILABLE");
}
