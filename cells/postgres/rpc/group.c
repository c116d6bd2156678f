#include "group.h"

#include "attempt.h"
#include "batch.h"

#include <cell/cell.h>
#include <cell/defaults.h>
#include <cell/internal/clock.h>
#include <cell/internal/fnv.h>
#include <cell/internal/thread.h>
#include <stdlib.h>
#include <sys/param.h>

/* So few commits are faster side by side, above all with a server that is far away. */
#define ALONE_MAX 4
/*
 * Batches of one table at a time. Only one of them reads and writes its rows, or SERIALIZABLE
 * would fail the other. The rest log their changes, and wait for the disk.
 */
#define BATCHES_MAX 2
/* A batch of at most so many is not split for the sake of a second one. */
#define SPLIT_MIN 16
/* A batch looks at so many members of the queue. */
#define LOOK_MAX (4 * BATCH_MAX)
/* A member whose batches lose so many races runs alone. */
#define RACES_MAX 3
#define UNFIT_MS  60000

struct group {
	struct group *next;
	struct postgres *postgres;
	struct driver_view *view; /* a reference */
	struct list queue, running;
	size_t n_members;
	size_t n_batched; /* members that are in batches */
	unsigned n_batches;
	bool is_writing;
};

static uint64_t *unfit_until(struct postgres *postgres, const struct driver_view *view,
			     enum table_write_kind kind)
{
	return &postgres->groups
			.unfit_until_ms[(fnv32_text(view->relation) + (uint32_t)kind) %
					GROUP_UNFIT_SLOTS];
}

/* NULL without memory. */
static struct group *group_get(struct postgres *postgres, struct driver_view *view)
{
	struct group *group = postgres->groups.all;

	while (group && group->view != view)
		group = group->next;
	if (group)
		return group;
	group = malloc(sizeof *group);
	if (!group)
		return NULL;
	*group = (struct group){ .next = postgres->groups.all,
				 .postgres = postgres,
				 .view = driver_view_ref(view) };
	list_init(&group->queue);
	list_init(&group->running);
	postgres->groups.all = group;
	return group;
}

static void group_free(struct group *group)
{
	struct group **link = &group->postgres->groups.all;

	while (*link != group)
		link = &(*link)->next;
	*link = group->next;
	driver_view_unref(group->view);
	free(group);
}

static bool is_row_busy(const struct group *group, const struct group_member *member)
{
	const struct group_member *other;

	list_walk(other, &group->running, const struct group_member, node)
		if (other->key == member->key)
			return true;
	return false;
}

static void member_finish(struct group_member *member)
{
	list_unlink(&member->node);
	member->is_queued = false;
	member->is_done = true;
	cell_event_set(&member->event);
}

/* To the front of the queue. One whose call has ended meanwhile finishes instead. */
static void member_requeue(struct group_member *member)
{
	if (member->has_given_up) {
		member_finish(member);
		return;
	}
	list_move(member->group->queue.next, &member->node);
	member->is_queued = true;
}

/* ---- batches ---- */

/* Half of the members: then the server writes for one half while the disk syncs the other. */
static size_t batch_size(const struct group *group)
{
	return MIN(batch_capacity(group->view), MAX(SPLIT_MIN, (group->n_members + 1) / 2));
}

/* Move members from the queue into BATCH, and list them in TAKEN. */
static void batch_fill(struct group *group, struct batch *batch, struct group_member **taken)
{
	const size_t capacity = batch_size(group);
	struct group_member *member;
	size_t n_seen = 0;

	list_walk(member, &group->queue, struct group_member, node) {
		if (batch->n == capacity || n_seen++ == LOOK_MAX)
			return;
		if ((batch->n && batch_kind(member->commit) != batch->kind) ||
		    is_row_busy(group, member))
			continue;
		list_move(&group->running, &member->node);
		member->is_queued = false;
		batch->kind = batch_kind(member->commit);
		member->commit->n_changes = 0;
		taken[batch->n] = member;
		batch->items[batch->n++] = (struct batch_item){ .commit = member->commit,
								.result = &member->result };
	}
}

static void group_advance(struct group *group);

static void batch_task(struct cell_call *call, void *userdata)
{
	struct group *group = userdata;
	struct driver_session s = { .call = cell_within_ms(call, CELL_CALL_TIMEOUT_MS),
				    .driver = &group->postgres->driver };
	struct group_member *taken[BATCH_MAX];
	struct batch batch = { .call = s.call,
			       .postgres = group->postgres,
			       .view = group->view };
	int r = driver_open(&s);
	size_t n_taken;
	bool has_lost;

	batch_fill(group, &batch, taken);
	n_taken = batch.n;
	group->n_batched += n_taken;
	batch.session = s.connection;
	if (!r)
		r = batch_write(&batch);
	if (r == BATCH_UNFIT)
		*unfit_until(group->postgres, group->view, batch.kind) =
			clock_ms(CLOCK_MONOTONIC) + UNFIT_MS;
	group->is_writing = false;
	group_advance(group);
	if (!r)
		batch_commit(&batch);
	has_lost = s.is_open && pg_fault_is_race(s.connection);
	driver_close(&s);
	group->n_batched -= n_taken;
	while (n_taken--) {
		if (has_lost && taken[n_taken]->result == BATCH_ALONE &&
		    ++taken[n_taken]->n_races < RACES_MAX)
			member_requeue(taken[n_taken]);
		else
			member_finish(taken[n_taken]);
	}
	group->n_batches--;
	group_advance(group);
}

/*
 * Whether enough members are ready. A batch beside another must be almost as large:
 * a small one would cost a whole sync, and keep the next large one waiting.
 */
static bool has_work(const struct group *group)
{
	const struct group_member *member;
	size_t n_seen = 0, n_ready = 0;

	list_walk(member, &group->queue, const struct group_member, node) {
		if (n_seen++ == LOOK_MAX)
			return false;
		if (!is_row_busy(group, member) && ++n_ready > group->n_batched * 3 / 4)
			return true;
	}
	return false;
}

/* Start a batch if one can run. Free GROUP if it is empty. */
static void group_advance(struct group *group)
{
	struct group_member *member;

	if (!group->n_members && !group->n_batches) {
		group_free(group);
		return;
	}
	if (group->is_writing || group->n_batches == BATCHES_MAX || !has_work(group))
		return;
	if (cell_spawn_task(group->postgres->driver.call, batch_task, group) == 0) {
		group->is_writing = true;
		group->n_batches++;
		return;
	}
	list_walk(member, &group->queue, struct group_member, node)
		member_finish(member);
}

/* ---- members ---- */

static int member_wait(struct group_member *member, struct driver_session *s)
{
	struct driver_commit *commit = member->commit;
	int r;

	/* The batch may need this connection. */
	driver_close(s);
	member->is_queued = true;
	list_append(&member->group->queue, &member->node);
	group_advance(member->group);
	r = cell_event_wait(s->call, &member->event);
	if (member->is_queued)
		return r;
	/* The batch uses this call's memory, so even a cancelled call waits for it. */
	member->has_given_up = !member->is_done;
	if (member->has_given_up)
		thread_wait_event(s->call, &member->event);
	if (member->result != BATCH_ALONE)
		return member->result;
	commit->n_changes = 0;
	return driver_open(s) ?: BATCH_ALONE;
}

int group_join(struct group_member *member, struct driver_session *s,
	       struct driver_commit *commit)
{
	struct postgres *postgres = postgres_of(s);
	struct driver_view *view;

	if (!batch_may_take(commit))
		return BATCH_ALONE;
	view = commit->writes->view->now;
	if (*unfit_until(postgres, view, batch_kind(commit)) > clock_ms(CLOCK_MONOTONIC))
		return BATCH_ALONE;
	if (attempt_key_hash(0, view, commit->writes->values, &member->key, commit->env.err))
		return BATCH_ALONE;
	member->group = group_get(postgres, view);
	if (!member->group)
		return BATCH_ALONE;
	member->commit = commit;
	member->result = BATCH_ALONE;
	if (member->group->n_members++ >= ALONE_MAX || is_row_busy(member->group, member))
		return member_wait(member, s);
	list_append(&member->group->running, &member->node);
	return BATCH_ALONE;
}

void group_leave(struct group_member *member)
{
	if (!member->group)
		return;
	list_unlink(&member->node);
	member->group->n_members--;
	group_advance(member->group);
}
