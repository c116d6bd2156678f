/* The list of the schemas that the door has loaded. */
#include "graphql/graph.h"

#include "test.h"

static struct list graphs;

static struct cell_bytes id_of(const char *text)
{
	return (struct cell_bytes){ .at = (const uint8_t *)text, .len = strlen(text) };
}

static void graph_add(const char *id)
{
	struct gql_graph *graph = gql_graph_new(id_of(id));

	gql_graphs_add(&graphs, graph);
	gql_graph_unref(graph);
}

TEST(drops_the_graph_that_was_used_longest_ago)
{
	list_init(&graphs);
	graph_add("a");
	graph_add("b");
	graph_add("c");
	ck_assert_ptr_nonnull(gql_graphs_find(&graphs, id_of("a")));
	gql_graphs_shrink(&graphs, 2);
	ck_assert_ptr_null(gql_graphs_find(&graphs, id_of("b")));
	ck_assert_ptr_nonnull(gql_graphs_find(&graphs, id_of("a")));
	ck_assert_ptr_nonnull(gql_graphs_find(&graphs, id_of("c")));
	gql_graphs_shrink(&graphs, 0);
	ck_assert(list_is_empty(&graphs));
}

TEST(a_second_load_keeps_the_first_graph)
{
	struct gql_graph *first;

	list_init(&graphs);
	graph_add("a");
	first = gql_graphs_find(&graphs, id_of("a"));
	graph_add("a");
	ck_assert_ptr_eq(gql_graphs_find(&graphs, id_of("a")), first);
	gql_graphs_shrink(&graphs, 0);
}

TEST(refuses_a_part_whose_schema_is_damaged)
{
	const struct graphql_graph_part part = { .cell = "shop",
						 .descriptors = (const uint8_t *)"\x0a\x7f",
						 .n_descriptors = 2 };
	struct gql_graph *graph = gql_graph_new(id_of("a"));
	struct cell_error err;

	ck_assert_int_eq(gql_graph_add(graph, &part, &err), CELL_INVALID_ARGUMENT);
	ck_assert_ptr_nonnull(strstr(err.text, "the schema of shop"));
	gql_graph_unref(graph);
}
