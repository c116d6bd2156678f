/*
 * A copy that does not fit the cluster's log is set aside. Mostly the cluster has all its
 * messages, and it replaces the last such copy. Else it gets a folder of its own, and the
 * health fails until the owner has removed that.
 */
#include "raft.h"

#include "stream.h"

#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <string.h>

#define LOST_PREFIX "raft.lost."

/* NULL if STORE has no such record, or cannot be read. */
static const struct stream_record *record_at(struct store *store, struct cell_call *call,
					     const char *topic, uint64_t offset)
{
	const struct log_range range = {
		.topic = topic, .from = offset, .max = 1, .max_bytes = 1
	};
	struct log_batch batch;

	if (store_read(store, call, &range, &batch) < 0 || !batch.n ||
	    batch.records->offset != offset)
		return NULL;
	return batch.records;
}

/* Two histories that have the same record also agree on all before it. */
static bool topic_is_lost(struct store *old, struct store *next, struct cell_call *call,
			  const char *topic)
{
	const struct stream_record *last, *other;
	struct log_bounds ours, theirs;

	if (store_bounds(old, call, topic, &ours) < 0 || ours.first == ours.end)
		return false;
	last = record_at(old, call, topic, ours.end - 1);
	if (!last)
		return false;
	if (store_bounds(next, call, topic, &theirs) < 0)
		return true;
	/* Retention has dropped it. */
	if (theirs.first >= ours.end)
		return false;
	other = record_at(next, call, topic, last->offset);
	return !other || other->time_ms != last->time_ms || other->n_value != last->n_value ||
	       (last->n_value && memcmp(other->value, last->value, last->n_value) != 0);
}

/* *RET_TOPIC: one that has messages only in the present copy, or NULL. */
static int lost_topic_find(struct raft *raft, struct cell_call *call, const char **ret_topic)
{
	cell_cleanup(store_close) struct store next = { 0 };
	struct store *old = &raft->copy.store;
	struct store_topics topics;
	int r = 0;

	*ret_topic = NULL;
	if (!old->map)
		return 0;
	r = store_topics(old, call, &topics);
	if (r < 0)
		return r == CELL_DATA_LOSS ? 0 : r;
	if (path_exists(raft->new_folder))
		r = store_open(&next, raft->new_folder, raft->self->max_bytes,
			       cell_error_slot(call));
	for (size_t i = 0; r == 0 && !*ret_topic && i < topics.n; i++) {
		const struct cell_arena_mark mark = cell_mark(call);

		if (topic_is_lost(old, &next, call, topics.names[i]))
			*ret_topic = topics.names[i];
		cell_rewind(call, mark);
	}
	return r;
}

int aside_put(struct raft *raft, struct cell_call *call)
{
	struct cell_error *err = cell_error_slot(call);
	const char *folder = raft->old_folder, *topic;
	int r = lost_topic_find(raft, call, &topic);

	if (r < 0)
		return r;
	if (topic)
		folder = cell_arena_printf(cell_arena(call), "%s/" LOST_PREFIX "%" PRIu64,
					   raft->self->folder, clock_ms(CLOCK_REALTIME));
	if (!folder)
		return no_memory(err, "a folder's name");
	store_close(&raft->copy.store);
	cell_log(CELL_LOG_ERR, "raft", "copy_set_aside",
		 "folder=%s lost_topic=%s reason=\"it does not fit the cluster's log\"",
		 folder, topic ?: "-");
	raft->has_no_lost_copy = false;
	return path_remove(folder, err) ?: path_rename(raft->folder, folder, err);
}

int aside_trouble(struct raft *raft, struct cell_error *out)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const char **names;
	size_t n;

	if (raft->has_no_lost_copy)
		return 0;
	if (folder_list(raft->self->folder, LOST_PREFIX "*", &arena, &names, &n, out) < 0)
		return out->code;
	raft->has_no_lost_copy = !n;
	if (!n)
		return 0;
	return cell_fail(out, CELL_DATA_LOSS,
			 "the cluster lacks messages that are in %s/%s; see cell-stream(8), "
			 "or remove that folder to lose them",
			 raft->self->folder, names[0]);
}
