#include "stream/stranding.h"
#include "stream/record.h"

#include "test.h"

/* Two nodes with the topic orders. The first has messages, and the second a group. */
static struct stream_topic_info topics[2];
static struct stream_group_info groups[2];
static struct stream_topic_list topic_lists[2];
static struct stream_group_list group_lists[2];
static struct stream_node_view views[2];
static const struct stream_overview mesh = { .n_nodes = 2, .nodes = views };

static void mesh_make(void)
{
	for (size_t i = 0; i < 2; i++) {
		topics[i] = (struct stream_topic_info){ .name = "orders", .log = "embedded" };
		groups[i] = (struct stream_group_info){ .topic = "orders",
							.group = "billing",
							.state = "active" };
		topic_lists[i] =
			(struct stream_topic_list){ .n_topics = 1, .topics = &topics[i] };
		group_lists[i] =
			(struct stream_group_list){ .n_groups = i, .groups = &groups[i] };
		views[i] = (struct stream_node_view){ .node = i ? "two" : "one",
						      .topics = &topic_lists[i],
						      .groups = &group_lists[i] };
	}
	topics[0].messages = topics[0].end = 3;
}

static bool is_stranded(void)
{
	return stranding_find(&mesh, "orders", &(struct stranding){ 0 });
}

TEST(finds_messages_that_a_group_elsewhere_misses)
{
	struct stranding it;

	mesh_make();
	ck_assert(stranding_find(&mesh, "orders", &it));
	ck_assert_str_eq(it.holder, "one");
	ck_assert_str_eq(it.group_node, "two");
	ck_assert_uint_eq(it.messages, 3);
}

TEST(a_group_counts_only_where_its_cell_has_run)
{
	mesh_make();
	group_lists[0].n_groups = 1;
	ck_assert(!is_stranded());
	groups[0].is_only_built = true;
	ck_assert(is_stranded());
	groups[1].is_only_built = true;
	ck_assert(!is_stranded());
}

TEST(local_topics_and_silent_nodes_strand_nothing)
{
	mesh_make();
	topics[1].is_local = true;
	ck_assert(!is_stranded());
	mesh_make();
	views[1] = (struct stream_node_view){ .node = "two" };
	ck_assert(!is_stranded());
}

TEST(a_topic_is_new_until_some_node_has_had_a_message)
{
	mesh_make();
	topics[0].messages = 0;
	ck_assert(!overview_is_new(&mesh, "orders"));
	topics[0].end = 0;
	ck_assert(overview_is_new(&mesh, "orders"));
}

TEST(only_a_whole_name_has_handled_a_record)
{
	const struct stream_header header = { .name = HEADER_HANDLED,
					      .n_value = strlen("billing audit"),
					      .value = (const uint8_t *)"billing audit" };
	const struct stream_record record = { .n_headers = 1, .headers = &header };

	ck_assert(record_is_handled(&record, "billing"));
	ck_assert(record_is_handled(&record, "audit"));
	ck_assert(!record_is_handled(&record, "bill"));
	ck_assert(!record_is_handled(&(struct stream_record){ 0 }, "audit"));
}
