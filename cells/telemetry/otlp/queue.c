#include "queue.h"

#include "items.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

struct item {
	struct list node;
	struct origin origin; /* the name is behind the bytes */
	uint64_t count;
	size_t len, size;
	uint8_t bytes[];
};

void queue_init(struct queue *queue)
{
	list_init(&queue->items);
}

static void drop_oldest(struct queue *queue, bool is_lost)
{
	struct item *item = list_entry(queue->items.next, struct item, node);

	queue->bytes -= item->size;
	queue->count -= item->count;
	queue->dropped += is_lost ? item->count : 0;
	list_unlink(&item->node);
	free(item);
}

void queue_deinit(struct queue *queue)
{
	while (queue->bytes)
		drop_oldest(queue, true);
}

void queue_add(struct queue *queue, struct origin origin,
	       const struct cell_message_type *type, const void *message, uint64_t count)
{
	size_t bound = type->bound(message);
	size_t size = sizeof(struct item) + bound + strlen(origin.cell) + 1;
	struct item *item = bound < BATCH_BYTES && size <= BATCH_BYTES ? malloc(size) : NULL;

	if (!item) {
		queue->dropped += count;
		return;
	}
	while (queue->bytes + size > QUEUE_BYTES)
		drop_oldest(queue, true);
	*item = (struct item){ .origin = origin, .count = count, .size = size };
	item->len = (size_t)(type->encode(message, item->bytes) - item->bytes);
	item->origin.cell = strcpy((char *)item->bytes + bound, origin.cell);
	list_append(&queue->items, &item->node);
	queue->bytes += size;
	queue->count += count;
}

struct placed {
	const struct item *item;
	size_t place;
};

static int origin_compare(const struct origin *a, const struct origin *b)
{
	return (a->instance > b->instance) - (a->instance < b->instance)
		       ?: strcmp(a->cell, b->cell);
}

static int by_origin(const void *left, const void *right)
{
	const struct placed *a = left, *b = right;

	return origin_compare(&a->item->origin, &b->item->origin)
		       ?: (a->place > b->place) - (a->place < b->place);
}

struct group {
	struct otlp_resource resource;
	struct otlp_scoped scoped;
	struct pairs pairs;
	char id[96]; /* NODE/INSTANCE */
};

/* Prometheus makes `job` and `instance` of the first two attributes. */
static void group_describe(struct group *group, const char *node, const struct origin *origin)
{
	if (origin->instance)
		(void)snprintf(group->id, sizeof group->id, "%s/%" PRIu64, node,
			       origin->instance);
	pairs_add_text(&group->pairs, "service.name", *origin->cell ? origin->cell : "cell");
	pairs_add_text(&group->pairs, "service.instance.id", *group->id ? group->id : node);
	pairs_add_text(&group->pairs, "cell.node", node);
	group->resource = (struct otlp_resource){ group->pairs.n, group->pairs.list };
}

/* The request names each origin once, and keeps the order of its items. */
static struct cell_bytes request_encode(struct placed *placed, size_t n, const char *node,
					struct cell_arena *arena)
{
	const struct otlp_scope scope = { "cell", cell_version() };
	struct cell_bytes *items = cell_arena_calloc(arena, n, sizeof *items);
	struct otlp_origin *origins = cell_arena_calloc(arena, n, sizeof *origins);
	struct otlp_request request = { .origins = origins };
	struct group *group = NULL;

	if (!items || !origins)
		return (struct cell_bytes){ 0 };
	qsort(placed, n, sizeof *placed, by_origin);
	for (size_t i = 0; i < n; i++) {
		const struct item *item = placed[i].item;

		if (!i || origin_compare(&placed[i - 1].item->origin, &item->origin)) {
			group = cell_arena_calloc(arena, 1, sizeof *group);
			if (!group)
				return (struct cell_bytes){ 0 };
			group_describe(group, node, &item->origin);
			group->scoped = (struct otlp_scoped){ &scope, .items = &items[i] };
			origins[request.n_origins++] =
				(struct otlp_origin){ &group->resource, &group->scoped };
		}
		items[i] = (struct cell_bytes){ .at = item->bytes, .len = item->len };
		group->scoped.n_items++;
	}
	return message_encode(arena, &otlp_request_type, &request);
}

struct cell_bytes queue_take(struct queue *queue, const char *node, struct cell_arena *arena,
			     uint64_t *ret_count)
{
	size_t most = queue->bytes < BATCH_BYTES ? queue->bytes : BATCH_BYTES, n = 0,
	       bytes = 0;
	struct placed *placed =
		cell_arena_calloc(arena, most / sizeof(struct item), sizeof *placed);
	struct cell_bytes body = { 0 };
	const struct item *item;

	*ret_count = 0;
	list_walk(item, &queue->items, struct item, node) {
		if ((bytes += item->size) > most)
			break;
		if (placed)
			placed[n] = (struct placed){ item, n };
		*ret_count += item->count;
		n++;
	}
	if (placed)
		body = request_encode(placed, n, node, arena);
	while (n--)
		drop_oldest(queue, !body.at);
	return body;
}
