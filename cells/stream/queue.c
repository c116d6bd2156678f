#include "queue.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/condition.h>
#include <cell/internal/memory.h>

/* An entry of a named log has at most 2 MiB. */
#define BATCH_BYTES ((size_t)2000 << 10)

/* Encoded entries that follow each other are one entry. */
struct batch {
	struct list node;
	struct condition written;
	uint8_t *bytes;
	uint64_t *results;
	size_t len, room, n, results_room;
	unsigned refs;
	struct cell_error error;
	bool is_done;
};

void queue_init(struct queue *queue, queue_write_fn *write, void *userdata)
{
	*queue = (struct queue){ .write = write, .userdata = userdata };
}

static void batch_unref(struct batch *batch)
{
	if (--batch->refs)
		return;
	free(batch->bytes);
	free(batch->results);
	free(batch);
}

static void batch_write(struct batcher *batches, struct cell_call *call)
{
	struct queue *queue = cell_container_of(batches, struct queue, batches);
	struct batch *batch = list_entry(batches->queue.next, struct batch, node);
	const struct cell_bytes entry = { .len = batch->len, .at = batch->bytes };
	int r;

	list_unlink(&batch->node);
	r = queue->write(queue->userdata, call, entry, batch->n, batch->results);
	if (r < 0)
		(void)cell_fail(&batch->error, r, "%s", cell_error(call)->text);
	batch->is_done = true;
	condition_wake(&batch->written);
	batch_unref(batch);
}

/* The batch that has taken ENTRY, with a reference. NULL: no memory. */
static struct batch *batch_join(struct queue *queue, struct cell_call *call,
				const struct topics_entry *entry, size_t bound)
{
	struct batch *batch = batcher_last(&queue->batches, struct batch, node);

	if (!batch || batch->len + bound > BATCH_BYTES) {
		batch = calloc(1, sizeof *batch);
		if (!batch ||
		    batcher_add(&queue->batches, call, batch_write, &batch->node) < 0) {
			free(batch);
			return NULL;
		}
		batch->refs = 1;
	}
	if (!array_reserve(batch->bytes, batch->room, batch->len + bound) ||
	    !array_reserve(batch->results, batch->results_room, batch->n + entry->n_changes))
		return NULL;
	batch->len = (size_t)(topics_entry_type.encode(entry, batch->bytes + batch->len) -
			      batch->bytes);
	batch->n += entry->n_changes;
	batch->refs++;
	return batch;
}

static int entry_submit(struct queue *queue, struct cell_call *call,
			const struct topics_entry *entry, size_t bound, uint64_t *results)
{
	struct batch *batch = batch_join(queue, call, entry, bound);
	size_t first;
	int r = 0;

	if (!batch)
		return cell_refuse(call, CELL_UNAVAILABLE, "no memory to queue a write");
	first = batch->n - entry->n_changes;
	while (r == 0 && !batch->is_done)
		r = condition_wait(&batch->written, call);
	if (r == 0 && batch->error.code)
		r = cell_refuse(call, batch->error.code, "%s", batch->error.text);
	if (r == 0 && results)
		memcpy(results, batch->results + first, entry->n_changes * sizeof *results);
	batch_unref(batch);
	return r;
}

/*
 * A part that is too large for one batch waits for the one before, so a failure leaves no
 * gap.
 */
int queue_submit(struct queue *queue, struct cell_call *call,
		 const struct topics_change *changes, size_t n, uint64_t *results)
{
	int r = 0;

	for (size_t done = 0; r == 0 && done < n;) {
		struct topics_entry entry = { .changes = changes + done };
		size_t bound = 0;

		while (done + entry.n_changes < n) {
			size_t more =
				topics_change_type.bound(&entry.changes[entry.n_changes]) +
				16;

			if (entry.n_changes && bound + more > BATCH_BYTES)
				break;
			bound += more;
			entry.n_changes++;
		}
		r = entry_submit(queue, call, &entry, topics_entry_type.bound(&entry),
				 results ? results + done : NULL);
		done += entry.n_changes;
	}
	return r;
}
