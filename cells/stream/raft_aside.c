/*
 * A copy that does not fit the cluster's log is set aside, in a folder of its own. When the
 * next copy has caught up, the two are compared. Mostly the cluster has all messages, and the
 * folder becomes `old_folder`. Else the health fails until the owner has removed it.
 */
#include "raft.h"

#include "stream.h"

#include <cell/extend.h>
#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <string.h>

#define LOST_PREFIX "raft.lost."
#define AGAIN_MS    1000

static int folders_list(const struct raft *raft, struct cell_arena *arena,
			const char ***ret_names, size_t *ret_n, struct cell_error *err)
{
	return folder_list(raft->self->folder, LOST_PREFIX "*", arena, ret_names, ret_n, err);
}

int aside_put(struct raft *raft, struct cell_call *call)
{
	struct cell_error *err = cell_error_slot(call);
	const char *folder = raft->old_folder;

	/* A damaged copy is not open, and cannot be compared. */
	if (raft->copy.store.map)
		folder = cell_arena_printf(cell_arena(call), "%s/" LOST_PREFIX "%" PRIu64,
					   raft->self->folder, clock_ms(CLOCK_REALTIME));
	if (!folder)
		return no_memory(err, "a folder's name");
	store_close(&raft->copy.store);
	cell_log(CELL_LOG_ERR, "raft", "copy_set_aside",
		 "folder=%s reason=\"it does not fit the cluster's log\"", folder);
	raft->aside.is_compared = raft->aside.is_empty = false;
	return path_remove(folder, err) ?: path_rename(raft->folder, folder, err);
}

/* ---- comparing ---- */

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

	if (store_bounds(old, call, topic, &ours) < 0 ||
	    store_bounds(next, call, topic, &theirs) < 0)
		return true;
	/* Retention may have dropped it. */
	if (ours.first == ours.end || theirs.first >= ours.end)
		return false;
	last = record_at(old, call, topic, ours.end - 1);
	other = record_at(next, call, topic, ours.end - 1);
	return !last || !other || other->time_ms != last->time_ms ||
	       other->n_value != last->n_value ||
	       (last->n_value && memcmp(other->value, last->value, last->n_value) != 0);
}

/* CELL_DATA_LOSS: the present copy lacks messages of the one in FOLDER. */
static int folder_compare(struct raft *raft, struct cell_call *call, const char *folder)
{
	cell_cleanup(store_close) struct store old = { 0 };
	struct store_topics topics = { 0 };
	int r = store_open(&old, folder, raft->self->max_bytes, cell_error_slot(call));

	if (r == 0)
		r = store_topics(&old, call, &topics);
	for (size_t i = 0; r == 0 && i < topics.n; i++) {
		const struct cell_arena_mark mark = cell_mark(call);

		if (topic_is_lost(&old, &raft->copy.store, call, topics.names[i]))
			r = cell_refuse(call, CELL_DATA_LOSS,
					"the cluster lacks messages of %s", topics.names[i]);
		cell_rewind(call, mark);
	}
	return r;
}

static int folder_review(struct raft *raft, struct cell_call *call, const char *name)
{
	const char *folder =
		cell_arena_printf(cell_arena(call), "%s/%s", raft->self->folder, name);
	struct cell_error *err = cell_error_slot(call);
	int r;

	if (!folder)
		return no_memory(err, "a folder's name");
	r = folder_compare(raft, call, folder);
	if (r < 0)
		return r;
	cell_log(CELL_LOG_INFO, "raft", "copy_not_needed", "folder=%s becomes=%s", folder,
		 raft->old_folder);
	return path_remove(raft->old_folder, err)
		       ?: path_rename(folder, raft->old_folder, err);
}

/* Never waits, so the present copy stays. */
static void folders_review(struct raft *raft, struct cell_call *call)
{
	const char **names;
	size_t n;

	if (folders_list(raft, cell_arena(call), &names, &n, cell_error_slot(call)) < 0)
		return;
	for (size_t i = 0; i < n; i++)
		if (folder_review(raft, call, names[i]) < 0)
			cell_log(CELL_LOG_ERR, "raft", "copy_kept", "folder=%s reason=\"%s\"",
				 names[i], cell_error(call)->text);
}

static void review_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct raft *raft = userdata;
	int r;

	cell_idle_begin(call);
	while ((r = raft->copy.catch_up(&raft->copy, call)) < 0 &&
	       cell_sleep_ms(call, AGAIN_MS) == 0)
		cell_rewind(call, mark);
	cell_idle_end(call);
	if (r == 0 && raft->is_ready) {
		folders_review(raft, call);
		raft->aside.is_compared = true;
	}
	raft->aside.is_comparing = false;
}

/* ---- the health ---- */

static int folders_check(struct raft *raft, struct cell_error *out)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const char **names;
	size_t n;

	if (raft->aside.is_empty)
		return 0;
	if (folders_list(raft, &arena, &names, &n, out) < 0)
		return out->code;
	raft->aside.is_empty = !n;
	if (!n)
		return 0;
	return cell_fail(out, CELL_DATA_LOSS,
			 "the cluster lacks messages that are in %s/%s; see cell-stream(8), "
			 "or remove that folder to lose them",
			 raft->self->folder, names[0]);
}

void aside_review(struct raft *raft)
{
	if (raft->aside.is_compared || raft->aside.is_comparing)
		return;
	if (folders_check(raft, &(struct cell_error){ 0 }) == 0)
		return;
	raft->aside.is_comparing = cell_spawn_task(raft->self->root, review_task, raft) == 0;
}

int aside_trouble(struct raft *raft, struct cell_error *out)
{
	if (!raft->aside.is_compared && !raft->is_guest)
		return 0;
	return folders_check(raft, out);
}
