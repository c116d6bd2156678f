/* What people's orders do to a deployment, and who may give them. Pure. */
#pragma once

#include "decide.h"

#include <cell/internal/encode.h>
#include <string.h>

#include "gateway.cell.h"

/* The circumstances of an order. */
struct order_scene {
	const char *sender; /* the node whose owner gives it */
	const struct mesh *mesh;
	const struct tracker *tracker;
	uint64_t wall_ms;
	struct cell_arena *arena;
	struct gateway_member_list members; /* empty if this node has no gateway */
};

/*
 * Apply ORDER, whose verb is about a cell, to RECORD. A cell that was never deployed has a
 * record that has ended. RECORD then points into ORDER. After an error it must not be used.
 */
int order_apply(struct record *record, const struct deploy_order *order,
		const struct order_scene *scene, struct cell_error *err);

/* 0, or CELL_PERMISSION_DENIED with the line that NODE's node.conf lacks. */
int order_check_sender(const struct node *node, const char *sender, struct cell_error *err);

/* 0, or CELL_INVALID_ARGUMENT: SCALING makes no sense, or not for RECORD. */
int order_check_scaling(const struct record *record, const struct deploy_scaling *scaling,
			struct cell_error *err);

/* Either may be NULL. */
static inline bool is_same_scaling(const struct deploy_scaling *a,
				   const struct deploy_scaling *b, struct cell_arena *arena)
{
	struct cell_bytes x, y;

	if (!a || !b)
		return a == b;
	x = message_encode(arena, &deploy_scaling_type, a);
	y = message_encode(arena, &deploy_scaling_type, b);
	return x.at && y.at && x.len == y.len && memcmp(x.at, y.at, x.len) == 0;
}
