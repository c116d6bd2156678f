#include "test.h"

#include "nucleus/merge.h"

#include <stdio.h>

/* The nodes of the merged list, with a space after each. */
static const char *merged(const struct nucleus_query *query, size_t skip_own)
{
	static const struct mesh_offer offers[] = {
		{ .cell = "tax", .node = "mesh:a:1", .ready = true, .rtt_us = 12000 },
		{ .cell = "tax", .node = "mesh:b:1", .ready = true, .rtt_us = 90000 },
		{ .cell = "tax", .node = "mesh:sick:1", .rtt_us = 11000 },
	};
	struct nucleus_entry own[] = {
		{ .node = "here", .health = NUCLEUS_HEALTH_PASSING },
		{ .node = "near", .health = NUCLEUS_HEALTH_PASSING, .rtt_us = 500 },
		{ .node = "far", .health = NUCLEUS_HEALTH_PASSING, .rtt_us = 40000 },
		{ .node = "silent", .health = NUCLEUS_HEALTH_SUSPECT, .rtt_us = 20000 },
	};
	struct nucleus_entry *entries = own + skip_own;
	size_t n = 4 - skip_own - query->passing, len = 0;
	struct cell_arena arena;
	static char text[256];

	cell_arena_init(&arena, 0);
	ck_assert_int_eq(merge_offers(&entries, &n,
				      &(struct mesh_offers){ .n_offers = 3,
							     .offers = offers },
				      query, "here", &arena),
			 0);
	for (size_t i = 0; i < n; i++)
		len += (size_t)snprintf(text + len, sizeof text - len, "%s ",
					entries[i].node);
	cell_arena_deinit(&arena);
	return text;
}

TEST(healthy_instances_come_first_and_then_the_nearest_of_any_mesh)
{
	ck_assert_str_eq(merged(&(struct nucleus_query){ 0 }, 0),
			 "here near mesh:a:1 far mesh:b:1 mesh:sick:1 silent ");
}

TEST(passing_and_limit_hold_for_other_meshes)
{
	ck_assert_str_eq(merged(&(struct nucleus_query){ .passing = true }, 0),
			 "here near mesh:a:1 far mesh:b:1 ");
	ck_assert_str_eq(merged(&(struct nucleus_query){ .limit = 3 }, 0),
			 "here near mesh:a:1 ");
}

TEST(nearby_is_within_reach_or_else_the_nearest)
{
	const char *tag = "gpu:nearby";
	const struct nucleus_query query = { .n_capabilities = 1, .capabilities = &tag };

	ck_assert_str_eq(merged(&query, 0), "here near ");
	ck_assert_str_eq(merged(&query, 2), "mesh:a:1 ");
}
