/*
 * Group commit. Work waits in a queue, and one task takes it in batches. What comes during
 * one batch forms the next. The task runs only while the queue has work.
 */
#pragma once

#include <cell/internal/list.h>
#include <cell/server.h>

struct batcher;

/* Take some work off the queue, do it, and wake its callers. CALL is rewound afterwards. */
typedef void batcher_fn(struct batcher *batcher, struct cell_call *call);

/* A zeroed one is empty. */
struct batcher {
	struct list queue;
	batcher_fn *run; /* NULL while there is no task */
};

static inline void batcher_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct batcher *batcher = userdata;

	while (!list_is_empty(&batcher->queue)) {
		batcher->run(batcher, call);
		cell_rewind(call, mark);
	}
	batcher->run = NULL;
}

/*
 * Queue NODE. RUN is the same for all work of a batcher. Never waits. Returns as
 * cell_spawn_task(); after an error, NODE is not queued.
 */
static inline int batcher_add(struct batcher *batcher, struct cell_call *call,
			      batcher_fn *run, struct list *node)
{
	if (!batcher->run) {
		const int r = cell_spawn_task(call, batcher_task, batcher);

		if (r < 0)
			return r;
		batcher->run = run;
		list_init(&batcher->queue);
	}
	list_append(&batcher->queue, node);
	return 0;
}

/* The newest work that is still queued, or NULL. */
#define batcher_last(batcher, type, member)                                                  \
	(list_is_empty(&(batcher)->queue) ? NULL                                             \
					  : list_entry((batcher)->queue.prev, type, member))
