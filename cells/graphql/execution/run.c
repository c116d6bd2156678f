#include "run.h"

#include <cell/internal/array.h>

const struct gql_failure gql_broken_reply = { .status = CELL_INTERNAL,
					      .message = "a resolver's reply is broken" };

struct gql_run *gql_run_new(const struct gql_request *request, struct cell_arena *arena)
{
	struct gql_run *run = cell_arena_alloc(arena, sizeof *run);

	if (!run)
		return NULL;
	*run = (struct gql_run){
		.request = request,
		.arena = arena,
		.slots = cell_arena_alloc(arena, request->plan->n_slots * sizeof *run->slots),
		.queues = cell_arena_calloc(arena, request->plan->n_resolvers,
					    sizeof *run->queues),
		.calls_left = GQL_CALLS_MAX,
		.results_left = GQL_RESOLVED_MAX,
		.traffic_left_bytes = GQL_TRAFFIC_MAX_BYTES,
	};
	return run->slots && run->queues ? run : NULL;
}

/* ---- limits ---- */

void gql_run_abort(struct gql_run *run)
{
	if (!run->abort_reason)
		run->abort_reason = "the operation needs too much memory";
}

void gql_run_exceed(struct gql_run *run, int limit, const char *things)
{
	if (!run->abort_reason)
		run->abort_reason =
			cell_arena_printf(run->arena,
					  "the operation needs more than %d %s; ask for less",
					  limit, things);
	gql_run_abort(run);
}

bool gql_run_charge(struct gql_run *run, size_t size_bytes)
{
	if (size_bytes > run->traffic_left_bytes) {
		gql_run_exceed(run, GQL_TRAFFIC_MAX_BYTES, "bytes of requests and replies");
		return false;
	}
	run->traffic_left_bytes -= size_bytes;
	return true;
}

/* ---- the parents of the next level ---- */

struct gql_piece gql_run_message(struct gql_run *run, const struct schema_field *field,
				 struct gql_piece slot)
{
	struct gql_piece piece = { .at = slot.at };
	struct gql_items items;
	uint8_t *merged;
	size_t len = 0;

	gql_items_init(&items, field, slot);
	if (!gql_items_next(&items, &piece) || items.at == items.end ||
	    !gql_run_charge(run, slot.bits))
		return piece;
	merged = cell_arena_alloc(run->arena, slot.bits);
	if (!merged) {
		gql_run_abort(run);
		return piece;
	}
	do {
		memcpy(merged + len, piece.at, piece.bits);
		len += piece.bits;
	} while (gql_items_next(&items, &piece));
	return (struct gql_piece){ .at = merged, .bits = len };
}

const struct gql_node *gql_run_variant(const struct gql_node *node,
				       const struct gql_piece *slots)
{
	for (size_t i = 0; i < node->n_children; i++)
		if (slots[node->children[i].member->slot].at)
			return &node->children[i];
	return NULL;
}

static void parent_add(struct gql_run *run, const struct gql_node *node,
		       struct gql_piece parent)
{
	struct gql_queue *queue = &run->queues[node->index];
	struct gql_result *result;

	if (!run->results_left) {
		gql_run_exceed(run, GQL_RESOLVED_MAX, "values from resolvers");
		return;
	}
	run->results_left--;
	result = array_push(run->arena, queue->results, queue->n_results);
	if (!result) {
		gql_run_abort(run);
		return;
	}
	result->value = parent;
	if (queue->node)
		return;
	queue->node = node;
	*run->level_end = queue;
	run->level_end = &queue->next_in_level;
}

static void member_visit(struct gql_run *run, const struct gql_node *node,
			 struct gql_piece slot, struct gql_piece *slots);

/* SLOTS are free for this object and for those inside it. */
static void object_visit(struct gql_run *run, const struct gql_node *node,
			 struct gql_piece object, struct gql_piece *slots)
{
	const struct gql_node *variant;

	if (!gql_wire_scan(node->shape, object, slots))
		return;
	variant = node->shape->abstract ? gql_run_variant(node, slots) : NULL;
	for (size_t i = 0; i < node->n_children; i++) {
		const struct gql_node *child = &node->children[i];

		if (variant && child != variant)
			continue;
		if (child->source == GQL_FROM_RESOLVER)
			parent_add(run, child, object);
		else if (child->has_resolvers_below)
			member_visit(run, child, slots[child->member->slot],
				     slots + node->shape->n_members);
	}
}

static void member_visit(struct gql_run *run, const struct gql_node *node,
			 struct gql_piece slot, struct gql_piece *slots)
{
	const struct schema_field *field = node->member->field;
	struct gql_items items;
	struct gql_piece item;

	if (!slot.at)
		return;
	if (!field->is_repeated) {
		object_visit(run, node, gql_run_message(run, field, slot), slots);
		return;
	}
	gql_items_init(&items, field, slot);
	while (!run->abort_reason && gql_items_next(&items, &item))
		object_visit(run, node, item, slots);
}

static void results_visit(struct gql_run *run, const struct gql_queue *queue)
{
	const struct gql_shape *wrapper = queue->node->field->binding->wrapper;

	for (size_t i = 0; !run->abort_reason && i < queue->n_results; i++) {
		const struct gql_result *result = &queue->results[i];

		if (result->failure)
			continue;
		if (!wrapper)
			object_visit(run, queue->node, result->value, run->slots);
		else if (gql_wire_scan(wrapper, result->value, run->slots))
			member_visit(run, queue->node, run->slots[0], run->slots);
	}
}

/* A mutation starts only when all fields below the one before it are resolved. */
static void roots_start(struct gql_run *run)
{
	const struct gql_node *root = &run->request->plan->root;
	const bool is_serial = gql_request_kind(run->request) == GQL_MUTATION;

	while (run->n_roots_started < root->n_children && !(is_serial && run->level)) {
		const struct gql_node *node = &root->children[run->n_roots_started++];

		if (node->source == GQL_FROM_RESOLVER)
			parent_add(run, node, (struct gql_piece){ 0 });
	}
}

static void level_advance(struct gql_run *run)
{
	const struct gql_queue *queue = run->level;

	run->level = NULL;
	run->level_end = &run->level;
	for (; queue; queue = queue->next_in_level)
		if (queue->node->has_resolvers_below)
			results_visit(run, queue);
	roots_start(run);
}

size_t gql_run_next(struct gql_run *run, struct gql_call **ret_calls)
{
	/* A level has no calls if all its arguments are bad. */
	do {
		gql_calls_take(run);
		level_advance(run);
		gql_calls_make(run);
		if (run->abort_reason)
			return 0;
	} while (run->level && !run->n_calls);
	*ret_calls = run->calls;
	return run->n_calls;
}
