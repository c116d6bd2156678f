/* The encoded items of one signal that wait for the receiver. Pure, and of bounded size. */
#pragma once

#include "otlp.cell.h"

#include <cell/internal/list.h>

/* Items count with their bookkeeping: about 200 bytes for a span. */
#define QUEUE_BYTES (8 << 20)
/* With its resources, a request stays below the 4 MiB that most receivers take. */
#define BATCH_BYTES (1 << 20)

/* The source of an item. The node's metrics have the cell "". */
struct origin {
	const char *cell;
	uint64_t instance;
};

/* Zero it, and call queue_init(). */
struct queue {
	struct list items;
	size_t bytes;
	uint64_t count, dropped; /* spans, data points or lines */
};

void queue_init(struct queue *queue);
void queue_deinit(struct queue *queue);

/* Keep a copy of MESSAGE, which stands for COUNT things. The oldest items make room. */
void queue_add(struct queue *queue, struct origin origin,
	       const struct cell_message_type *type, const void *message, uint64_t count);

/*
 * Remove the oldest items, up to BATCH_BYTES, and return them as one request of NODE, in
 * ARENA. *ret_count is how many things it has. Without memory `at` is NULL, and they are
 * dropped.
 */
struct cell_bytes queue_take(struct queue *queue, const char *node, struct cell_arena *arena,
			     uint64_t *ret_count);
