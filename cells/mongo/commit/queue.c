/* Group commit: the commits that arrive during one transaction form the next one. */
#include "batch.h"

/* A batch takes no further commit once its rows have so many bytes. */
#define BATCH_BYTES (1u << 20)

struct waiter {
	struct list node; /* in the queue, until a batch takes it */
	struct driver_commit *commit;
	struct cell_event event;
	bool is_done;
	int result;
};

static size_t waiters_take(struct list *queue, struct waiter **waiters,
			   struct driver_commit **commits)
{
	size_t n = 0, bytes = 0;

	for (; n < BATCH_COMMITS && bytes < BATCH_BYTES && !list_is_empty(queue); n++) {
		waiters[n] = list_entry(queue->next, struct waiter, node);
		list_unlink(&waiters[n]->node);
		commits[n] = waiters[n]->commit;
		for (size_t i = 0; i < commits[n]->in->n_writes; i++)
			bytes += commits[n]->in->writes[i].n_row;
	}
	return n;
}

static void queue_step(struct batcher *batcher, struct cell_call *call)
{
	struct mongo *mongo = cell_container_of(batcher, struct mongo, commits);
	struct driver_commit *commits[BATCH_COMMITS];
	struct waiter *waiters[BATCH_COMMITS];
	int results[BATCH_COMMITS];
	struct link *link = NULL;
	int r = server_take(call, &mongo->server, false, &link);
	size_t n = waiters_take(&batcher->queue, waiters, commits);

	if (r)
		batch_fail(call, r, commits, results, n);
	else if (n)
		batch_run(mongo, link, commits, results, n);
	server_give(&mongo->server, link);
	for (size_t i = 0; i < n; i++) {
		waiters[i]->result = results[i];
		waiters[i]->is_done = true;
		cell_event_set(&waiters[i]->event);
	}
}

int queue_commit(struct driver_session *s, struct driver_commit *commit)
{
	struct waiter waiter = { .commit = commit };
	struct mongo *mongo = mongo_of(s);
	int r;

	/* The batch may need this link. */
	session_close(s);
	r = batcher_add(&mongo->commits, s->call, queue_step, &waiter.node);
	if (r)
		return r;
	r = cell_event_wait(s->call, &waiter.event);
	if (!list_is_empty(&waiter.node)) {
		list_unlink(&waiter.node);
		return r;
	}
	/* The batch uses this call's memory, so even a cancelled call waits for it. */
	if (!waiter.is_done)
		thread_wait_event(s->call, &waiter.event);
	return waiter.result;
}
