#include "writer.h"

#include <cell/cell.h>
#include <cell/internal/thread.h>

#define GROUP_MAX       128
#define GROUP_BYTES_MAX (1u << 20) /* its last commit may pass this */
#define GROUP_ROWS_MAX  4096

struct waiter {
	struct list node;
	const struct commit *commit;
	struct cell_error *error;
	int status;
	struct cell_event done;
};

static void group_commit(struct batcher *waiters, struct cell_call *call)
{
	struct writer *writer = cell_container_of(waiters, struct writer, waiters);
	struct commit commits[GROUP_MAX] = { 0 };
	size_t n = 0, size_bytes = 0, n_rows = 0;
	struct waiter *waiter;
	int err;

	list_walk(waiter, &waiters->queue, struct waiter, node) {
		commits[n++] = *waiter->commit;
		size_bytes += waiter->commit->record.len;
		n_rows += waiter->commit->after.first - waiter->commit->before.first;
		if (n == GROUP_MAX || size_bytes > GROUP_BYTES_MAX || n_rows > GROUP_ROWS_MAX)
			break;
	}
	err = store_commit(call, commits, n);
	writer->n_commits++;
	for (size_t i = 0; i < n; i++) {
		waiter = list_entry(waiters->queue.next, struct waiter, node);
		waiter->status = err;
		if (err == CELL_ABORTED && n > 1)
			waiter->status = store_commit(call, &commits[i], 1);
		if (waiter->status)
			*waiter->error = *cell_error(call);
		list_unlink(&waiter->node);
		cell_event_set(&waiter->done);
	}
}

int writer_commit(struct writer *writer, struct cell_call *call, const struct commit *commit)
{
	struct waiter waiter = { .commit = commit, .error = cell_error_slot(call) };
	const int err = batcher_add(&writer->waiters, call, group_commit, &waiter.node);

	if (err)
		return err;
	while (!list_is_empty(&waiter.node))
		thread_wait_event(call, &waiter.done);
	return waiter.status;
}
