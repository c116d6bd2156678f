/*
 * Messages that contain themselves, and those of proto2: as they go out they come back, and
 * what nests too deep is neither written nor read.
 */
#include <math.h>

#include "codec_help.h"
#include "nested.cell.h"
#include "older.cell.h"
#include "test.h"

/* N nodes, each the child of the one before it. */
static const struct nested_node *chain(size_t n)
{
	struct nested_node *nodes = (void *)buffer_new(n * sizeof *nodes);

	for (size_t i = 0; i + 1 < n; i++)
		nodes[i].child = &nodes[i + 1];
	return nodes;
}

TEST_DEFAULTS(.before = help_setup, .after = help_teardown);

TEST(comes_back_as_it_was)
{
	const struct nested_node leaves[] = {
		{ .name = "a", .child = &(struct nested_node){ .name = "b" } },
		{ .leaf = &(struct nested_leaf){ .weight = 7 } },
	};
	const struct nested_node_named_entry named[] = { { .key = "k",
							   .value = &leaves[0] } };
	const struct nested_node root = { .name = "root",
					  .child = &leaves[1],
					  .n_children = 2,
					  .children = leaves,
					  .n_named = 1,
					  .named = named,
					  .left = &leaves[0] };
	const struct nested_value values[] = { { .has_text = true, .text = "x" },
					       { .list = &(struct nested_list){
							 .n_values = 0 } } };
	const struct nested_value value = { .list = &(struct nested_list){
						    .n_values = 2, .values = values } };
	struct packed packed = pack(&nested_node_type, &root);
	struct nested_node got;

	round_trips(&nested_node_type, packed.bytes, packed.len);
	unpack(&nested_node_type, &got, packed, 0);
	ck_assert_str_eq(got.children[0].child->name, "b");
	ck_assert_str_eq(got.named[0].value->child->name, "b");
	ck_assert_uint_eq(got.children[1].leaf->weight, 7);
	packed = pack(&nested_value_type, &value);
	round_trips(&nested_value_type, packed.bytes, packed.len);
}

TEST(nests_a_hundred_deep_and_no_deeper)
{
	struct packed packed = pack(&nested_node_type, chain(CELL_NESTING_MAX + 1)), deeper;
	struct nested_node got;

	unpack(&nested_node_type, &got, packed, 0);
	/* One around it: the tag of `child`, a length of two bytes. */
	ck_assert_uint_gt(packed.len, 127);
	deeper = (struct packed){ buffer_new(packed.len + 3), packed.len + 3 };
	deeper.bytes[0] = 2 << 3 | 2;
	deeper.bytes[1] = (uint8_t)(packed.len | 0x80);
	deeper.bytes[2] = (uint8_t)(packed.len >> 7);
	memcpy(deeper.bytes + 3, packed.bytes, packed.len);
	for (size_t i = 0; i < N_DECODE_WAYS; i++) {
		ck_assert_int_eq(unpack_with(&nested_node_type, &got, deeper.bytes,
					     deeper.len, decode_ways[i]),
				 CELL_INVALID_ARGUMENT);
		ck_assert_str_eq(
			err.text,
			"cell.nested.v1.Node.child: messages nest more than 100 deep");
	}
}

TEST(what_is_too_deep_has_no_size)
{
	struct nested_node knot = { .name = "knot" };
	const struct nested_node twice[] = { { .child = &knot }, { .left = &knot } };

	ck_assert_uint_eq(nested_node_type.bound(chain(CELL_NESTING_MAX + 2)), SIZE_MAX);
	/* Four ways back to itself at each of a hundred levels: none but the first is gone.
	 */
	knot.child = knot.left = &knot;
	knot.children = twice;
	knot.n_children = 2;
	ck_assert_uint_eq(nested_node_type.bound(&knot), SIZE_MAX);
	ck_assert_uint_eq(nested_node_type.bound_around(&knot), SIZE_MAX);
	/* Nothing is left of it for the next message. */
	(void)pack(&nested_node_type, chain(CELL_NESTING_MAX + 1));
}

TEST(defaults_of_proto2_are_there)
{
	struct older_order got;

	ck_assert_int_eq(unpack_with(&older_order_type, &got, "\x0a\x01x", 3, 0), 0);
	ck_assert_str_eq(got.item, "x");
	ck_assert(!got.has_note && !got.has_mark && !got.has_size && !got.has_far);
	ck_assert_str_eq(got.note, "a \"note\"\n");
	ck_assert_uint_eq(got.n_mark, 4);
	ck_assert_mem_eq(got.mark, "\303\\q", 4);
	ck_assert_int_eq(got.size, OLDER_SIZE_SMALL);
	ck_assert_int_eq(got.box, OLDER_SIZE_LARGE);
	ck_assert_int_eq(got.low, INT32_MIN);
	ck_assert_int_eq(got.lowest, INT64_MIN);
	ck_assert_uint_eq(got.highest, UINT64_MAX);
	ck_assert(isinf(got.far) && got.far < 0 && got.half == 0.5f && got.is_paid);
}

TEST(required_fields_are_always_written)
{
	static const int32_t numbers[] = { 1, 2 };
	const struct older_order order = {
		.n_numbers = 2, .numbers = numbers, .n_packed = 2, .packed = numbers
	};

	same_bytes(pack(&older_order_type, &order),
		   "\x0a\x00\x10\x00\x68\x01\x68\x02\x72\x02\x01\x02", 12);
}
