/*
 * A copy that does not fit the cluster's log is set aside, in a folder of its own. When the
 * next copy has caught up, the two are compared. Mostly the cluster has all messages, and the
 * folder becomes `old_folder`. Else the health fails until the owner has removed it.
 *
 * A former member gets no next copy. It asks the leader, and leaves its copy in place: it may
 * become a member again, and begin a new log with it.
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

static struct log_range range_of_one(const char *topic, uint64_t offset)
{
	return (struct log_range){ .topic = topic, .from = offset, .max = 1, .max_bytes = 1 };
}

/* *RET is NULL if the topic is empty. The record lives in CALL. */
static int last_record_read(struct store *store, struct cell_call *call, const char *topic,
			    const struct stream_record **ret)
{
	struct log_bounds bounds;
	struct log_range range;
	struct log_batch batch;
	int r = store_bounds(store, call, topic, &bounds);

	*ret = NULL;
	if (r < 0 || bounds.first == bounds.end)
		return r;
	range = range_of_one(topic, bounds.end - 1);
	r = store_read(store, call, &range, &batch);
	if (r < 0)
		return r;
	if (!batch.n)
		return cell_refuse(call, CELL_DATA_LOSS, "%s lacks its last message", topic);
	*ret = batch.records;
	return 0;
}

static bool record_is_same(const struct stream_record *a, const struct stream_record *b)
{
	return a->offset == b->offset && a->time_ms == b->time_ms &&
	       a->n_value == b->n_value &&
	       (!a->n_value || memcmp(a->value, b->value, a->n_value) == 0);
}

/*
 * CELL_DATA_LOSS unless the cluster has LAST. Two histories that have the same record also
 * agree on all before it. It waits only on a guest.
 */
static int record_find(struct raft *raft, struct cell_call *call, const char *topic,
		       const struct stream_record *last)
{
	const struct log_range range = range_of_one(topic, last->offset);
	const bool is_guest = raft->is_guest;
	struct log_bounds bounds;
	struct log_batch batch;
	int r = is_guest ? guest_bounds(raft, call, topic, &bounds)
			 : store_bounds(&raft->copy.store, call, topic, &bounds);

	/* Retention may have dropped it. */
	if (r < 0 || bounds.first > last->offset)
		return r;
	r = is_guest ? guest_read(raft, call, &range, &batch)
		     : store_read(&raft->copy.store, call, &range, &batch);
	if (r < 0 || (batch.n && record_is_same(batch.records, last)))
		return r;
	return cell_refuse(call, CELL_DATA_LOSS, "the cluster lacks messages of %s", topic);
}

/* CELL_DATA_LOSS: the cluster lacks messages of OLD, or OLD is damaged. */
static int store_compare(struct raft *raft, struct cell_call *call, struct store *old)
{
	struct store_topics topics = { 0 };
	int r = store_topics(old, call, &topics);

	/* A guest may become a member meanwhile, which closes its copy. */
	for (size_t i = 0; r == 0 && i < topics.n && old->map; i++) {
		const struct cell_arena_mark mark = cell_mark(call);
		const struct stream_record *last;

		r = last_record_read(old, call, topics.names[i], &last);
		if (r == 0 && last)
			r = record_find(raft, call, topics.names[i], last);
		cell_rewind(call, mark);
	}
	return r;
}

static int folder_compare(struct raft *raft, struct cell_call *call, const char *folder)
{
	cell_cleanup(store_close) struct store old = { 0 };

	return store_open(&old, folder, raft->self->max_bytes, cell_error_slot(call))
		       ?: store_compare(raft, call, &old);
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

int aside_review_own(struct raft *raft, struct cell_call *call)
{
	int r;

	if (!raft->is_guest || raft->aside.own != OWN_NOT_COMPARED)
		return 0;
	/* A copy that cannot be opened may have anything. */
	r = copy_peek(raft, call);
	if (r == 0 && raft->copy.store.map) {
		r = store_compare(raft, call, &raft->copy.store);
		if (r < 0 && r != CELL_DATA_LOSS)
			return r;
	}
	if (!raft->is_guest)
		return 0;
	if (r < 0)
		cell_log(CELL_LOG_ERR, "raft", "copy_kept", "folder=%s reason=\"%s\"",
			 raft->folder, cell_error(call)->text);
	raft->aside.own = r < 0 ? OWN_HAS_MORE : OWN_NOT_NEEDED;
	return 0;
}

/* ---- the health ---- */

static int loss_report(struct cell_error *out, const char *parent, const char *name)
{
	return cell_fail(out, CELL_DATA_LOSS,
			 "the cluster lacks messages that are in %s/%s; see cell-stream(8), "
			 "or remove that folder to lose them",
			 parent, name);
}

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
	return loss_report(out, raft->self->folder, names[0]);
}

void aside_review(struct raft *raft)
{
	raft->aside.own = OWN_NOT_COMPARED;
	if (raft->aside.is_compared || raft->aside.is_comparing)
		return;
	if (folders_check(raft, &(struct cell_error){ 0 }) == 0)
		return;
	raft->aside.is_comparing = cell_spawn_task(raft->self->root, review_task, raft) == 0;
}

int aside_trouble(struct raft *raft, struct cell_error *out)
{
	if (raft->is_guest && raft->aside.own == OWN_HAS_MORE && path_exists(raft->folder))
		return loss_report(out, raft->self->folder, strrchr(raft->folder, '/') + 1);
	if (!raft->aside.is_compared && !raft->is_guest)
		return 0;
	return folders_check(raft, out);
}
