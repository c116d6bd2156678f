/*
 * Changes wait here while a write is under way. Then one write, and one sync, takes them all.
 */
#pragma once

#include "topics.cell.h"

#include <cell/codec.h>
#include <cell/internal/batcher.h>

/* Store ENTRY, an encoded Entry with N changes, and write N RESULTS. May wait. */
typedef int queue_write_fn(void *userdata, struct cell_call *call, struct cell_bytes entry,
			   size_t n, uint64_t *results);

struct queue {
	struct batcher batches;
	queue_write_fn *write;
	void *userdata;
};

void queue_init(struct queue *queue, queue_write_fn *write, void *userdata);

/*
 * Wait until the N CHANGES are stored, in their order and behind those of earlier calls.
 * RESULTS may be NULL. If CALL ends first, they may still be stored.
 */
int queue_submit(struct queue *queue, struct cell_call *call,
		 const struct topics_change *changes, size_t n, uint64_t *results);
